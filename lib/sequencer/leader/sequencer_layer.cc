// Puts the sequencer on top of a cluster's member. Every member publishes the committed log as a feed, and
// replays it to readers. The member that leads takes writers' messages and operators' commands.
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/plant.h"
#include "cluster_member/health_watch.h"
#include "cluster_member/operator_handler.h"
#include "cluster_member/snapshot_keeper.h"
#include "sequencer/leader/control_requests.h"
#include "sequencer/leader/feed_publisher.h"
#include "sequencer/leader/feed_replays.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/monitor.h"
#include "sequencer/leader/operator_commands.h"
#include "sequencer/leader/options.h"
#include "sequencer/leader/order_layer.h"
#include "sequencer/leader/status.h"

namespace fulmar::sequencer {
namespace {

/// A writer's frames are full batches, so one turn takes fewer of them than of a plain cluster's commands.
constexpr int kBatchesInTurnMax = 64;

class SequencerLayer final : public OrderLayer {
  public:
    SequencerLayer(const LeaderOptions& options, const cluster::LayerPorts& member)
        : options_(options),
          member_(member),
          leader_(options_, member.sessions, member.appender, applied()),
          feed_(member.options, member.client, member.storage, member.log),
          replays_(member.options, member.client, member.storage, member.log, member.tickets),
          commands_(member_, leader_),
          monitor_(member.options, member.client, applied(), leader_) {}

    int read_log(Instant now, Image* source) override {
        feed_.set_leader(member_.consensus.leader());
        return feed_.poll(now, feed_limit(), source);
    }
    [[nodiscard]] std::int64_t read_until() const override { return feed_.read_until(); }

    int poll(Instant now) override { return leader_.poll(now, member_.leadership); }

    std::optional<ControlledAction> on_ingress(std::span<const std::byte> message, Instant now) override {
        switch (base::load_le<std::uint16_t>(message.data(), cluster::kTemplateIdAt)) {
            case BatchRequest::kId:
                return leader_.on_batch(message, member_.state.is_suspended() && leads(), now);
            case ReplayRequest::kId:
            case ReplayStop::kId: return on_replay(message);
            case ControlRequest::kId:
                return sequencer::obey(message, {member_.options, member_.sessions, leader_, now});
            default: return leader_.on_message(message, now);
        }
    }

    Result<int> do_chores(Instant now) override {
        if (feed_.error()) {
            return Unexpected{*feed_.error()};
        }
        const int work = replays_.poll(now, feed_limit());
        commands_.poll(now);
        return work;
    }

    void update_counters(Instant now) override {
        if (monitor_.is_due(now, leads())) {
            monitor_.update(now, {leads(), member_.state.is_suspended(), log_extent()});
        }
    }

    Result<std::span<const std::byte>> answer(
        const cluster::OperatorQuestion& question, Instant now, std::span<std::byte> buffer) override {
        const StatusView view{.applied = applied(),
            .leader = leader_,
            .log = log_extent(),
            .member_id = member_.options.id,
            .leader_id = cluster::present_leader(member_.consensus),
            .consensus_end = member_.consensus.log_end(),
            .clock_ns = member_.health.clock_ns(now),
            .leads = leads(),
            .is_suspended = member_.state.is_suspended()};
        return question.verb == cluster::OperatorVerb::kStandbys ? encode_standbys(view, question, buffer)
                                                                 : encode_status(view, question, buffer);
    }

    void obey(std::span<const std::byte> command, Instant now, CommandDone done) override {
        commands_.obey(command, now, std::move(done));
    }

  private:
    void on_opened(
        const sbe::Decoder<Opened>& entry, const SourceState* source, std::int64_t position) override {
        leader_.on_opened(entry.get<"clusterSessionId">(), entry.get<"openId">(), source, position);
    }

    /// Every member replays its log, whoever leads.
    std::optional<ControlledAction> on_replay(std::span<const std::byte> message) {
        if (const auto request = sbe::Decoder<ReplayRequest>::decode(message)) {
            replays_.on_request(*request, message.subspan(request->encoded_length()));
        } else if (const auto stop = sbe::Decoder<ReplayStop>::decode(message)) {
            replays_.on_stop(*stop);
        } else {
            return std::nullopt;
        }
        return ControlledAction::kContinue;
    }

    [[nodiscard]] bool leads() const { return member_.leadership.is_ours; }
    /// Readers get the log as far as this member knows it to be committed.
    [[nodiscard]] std::int64_t feed_limit() const {
        return FULMAR_PLANTED(kFeedBeyondCommit) ? member_.log.end() : member_.consensus.commit();
    }
    [[nodiscard]] LogExtent log_extent() const {
        return {member_.log.begin_position(), member_.log.end(), member_.snapshots.log_allowed(),
            member_.snapshots.newest() >= 0};
    }

    const LeaderOptions options_;
    const cluster::LayerPorts member_;
    Leader leader_;
    FeedPublisher feed_;
    FeedReplays replays_;
    OperatorCommands commands_;
    Monitor monitor_;
};

}  // namespace

void install(cluster::MemberOptions& member, const LeaderOptions& options) {
    const auto make = [options](const cluster::LayerPorts& ports) {
        return std::make_unique<SequencerLayer>(options, ports);
    };
    member.layer = {.make = make, .reads_log = true, .log_max = options.log_max};
    member.ingress_turn_max = kBatchesInTurnMax;
}

}  // namespace fulmar::sequencer
