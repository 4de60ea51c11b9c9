#include "perf/e2e/own_core/real_clients.h"

#include <fmt/format.h>

#include "fulmar/sequencer.h"
#include "perf/e2e/sequencer_ping.h"

namespace fulmar::perf::own_core {
namespace {

SequencerOptions lone_member() {
    SequencerOptions options;
    options.members = fmt::format("0={}:{}", member_host(0), kIngressPort);
    return options;
}

class RealGateway final : public Party {
  public:
    RealGateway(const Run& run, Link& link, std::unique_ptr<Gateway> gateway)
        : run_(run),
          link_(link),
          gateway_(std::move(gateway)),
          body_(static_cast<std::size_t>(run.settings.size)) {}

    int poll(Instant now) override {
        constexpr int kSendsInTurn = 256;
        int work = 0;
        for (; work < kSendsInTurn && sent_ - done_ < open_max_ && run_.phase < Phase::kDraining &&
               gateway_->send(body_).is_ok();
             ++work, ++sent_) {
            if (run_.settings.gateways > 0) {
                gateway_->flush();
                (void)link_.flush();
            }
        }
        work += gateway_->poll(now, on_message_);
        return work + link_.flush();
    }
    [[nodiscard]] std::uint64_t index() const override { return index_; }
    [[nodiscard]] std::string failure() const override {
        return gateway_->error() ? gateway_->error()->message : "";
    }
    [[nodiscard]] std::string lack() const override {
        return done_ == sent_ ? "" : fmt::format("{} of {} requests are complete", done_, sent_);
    }

  private:
    const Run& run_;
    Link& link_;
    const std::unique_ptr<Gateway> gateway_;
    const std::vector<std::byte> body_;
    const std::uint64_t open_max_ = open_requests(run_.settings);
    const Gateway::Handler on_message_ = [this](const Sequenced& message) {
        index_ = message.index;
        done_ +=
            !message.is_refused && (run_.settings.omits_answers || message.from != gateway_->id()) ? 1 : 0;
    };
    std::uint64_t sent_ = 0;
    std::uint64_t done_ = 0;
    std::uint64_t index_ = 0;
};

class RealReplica final : public Party {
  public:
    RealReplica(Link& link, std::unique_ptr<Follower> follower)
        : link_(link), follower_(std::move(follower)) {
        follower_->add(kApplicationName, 1, echo_);
    }

    int poll(Instant now) override {
        const int work = follower_->poll(now);
        return work + link_.flush();
    }
    [[nodiscard]] std::uint64_t index() const override { return follower_->index(); }
    [[nodiscard]] std::string failure() const override {
        return follower_->error() ? follower_->error()->message : "";
    }
    [[nodiscard]] bool is_live() const { return follower_->is_live(); }

  private:
    Link& link_;
    EchoApplication echo_;
    const std::unique_ptr<Follower> follower_;
};

}  // namespace

Status add_real_gateway(Run& run, Core& core, Link& link) {
    FULMAR_TRY(gateway,
        Gateway::open(link.client(), {.sequencer = lone_member(),
                                         .name = "gateway",
                                         .application = run.settings.omits_answers ? "" : kApplicationName,
                                         .reads = Reads::kInbox}));
    core.add(std::make_unique<RealGateway>(run, link, std::move(gateway)));
    return Done{};
}

Status add_real_replica(Run& run, Core& core, Link& link) {
    SequencerOptions options = lone_member();
    if (run.settings.subject != "replica") {
        options.channel = "aeron:udp?endpoint=" + member_host(0) + ":0";  // It runs beside the member.
    }
    FULMAR_TRY(
        follower, Follower::join(link.client(),
                      {.sequencer = options, .replica = "a", .snapshots = "", .checks_snapshots = false}));
    const RealReplica& replica = core.add(std::make_unique<RealReplica>(link, std::move(follower)));
    return core.await("the replica was live", [&replica] { return replica.is_live(); });
}

}  // namespace fulmar::perf::own_core
