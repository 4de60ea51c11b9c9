/// A visitor, and three members that answer it as a test tells them to. Member 0 leads. threads: one.
#pragma once

#include "cluster_client/visitor.h"
#include "tests/unit/cluster_client/scripted_cluster.h"

namespace fulmar::cluster_client::test {

class ScriptedVisits {
  public:
    /// Returns the answer to a request that fits into one frame. An empty answer stands for `refusal`.
    using Script = std::function<std::vector<std::byte>(const Heard& request)>;

    explicit ScriptedVisits(Script script) : script_(std::move(script)) {
        for (std::size_t member = 0; member < kMembers; ++member) {
            const std::string channel = "aeron:udp?endpoint=10.77.0.1:" + std::to_string(9000 + member);
            requests_[member] =
                stage_.client->add_subscription(channel, cluster::kVisitRequestStream).value();
        }
        const std::int32_t stream = cluster::visit_streams(false).answer_stream_id;
        answers_ = stage_.client->add_exclusive_publication(kVisitorChannel, stream).value();
    }

    [[nodiscard]] Visitor& visitor() { return visitor_; }
    /// These two make a further visitor, which the members answer too.
    [[nodiscard]] fulmar::Client& client() { return *stage_.client; }
    [[nodiscard]] static Visitor::Options options() {
        return {.members = kEndpoints, .channel = kVisitorChannel};
    }

    /// Lets time pass until `poll` returns true.
    void run_until(const std::function<bool(Instant now)>& poll) {
        REQUIRE(stage_.run_until(
            [&] {
                for (std::size_t member = 0; member < kMembers && answers_->is_connected(); ++member) {
                    requests_[member]->poll(
                        [&](std::span<const std::byte> bytes, const Header&) { answer(member, bytes); }, 1);
                }
                visitor_.poll(stage_.now());
                return poll(stage_.now());
            },
            seconds(20)));
    }

    VisitFault refusal = VisitFault::kGone;

  private:
    static constexpr const char* kVisitorChannel = "aeron:udp?endpoint=10.77.0.1:9100";

    void answer(std::size_t member, std::span<const std::byte> message) {
        using cluster::VisitAnswer;
        const auto visit = sbe::Decoder<cluster::VisitRequest>::decode(message).value();
        const auto request = visit.data<"request">();
        const std::vector<std::byte> bytes = script_({member, {request.begin(), request.end()}});
        const auto fill = [&](sbe::Encoder<VisitAnswer>& to) {
            to.set<"visitorId">(visit.get<"visitorId">()).set<"requestId">(visit.get<"requestId">());
            to.set<"fault">(static_cast<std::uint8_t>(bytes.empty() ? refusal : VisitFault::kNone));
            to.data<"leader">("");
            to.data<"bytes">(bytes);
        };
        REQUIRE(answers_->offer(encode_visit<VisitAnswer>(fill)).is_ok());
    }

    const Script script_;
    Stage stage_;
    std::array<std::unique_ptr<Subscription>, kMembers> requests_;
    std::unique_ptr<ExclusivePublication> answers_;
    Visitor visitor_{client(), options()};
};

}  // namespace fulmar::cluster_client::test
