// Puts the sequencer on top of a cluster's member. Every member publishes the committed log as a feed, and
// replays it to readers. The member that leads takes writers' messages and operators' commands, and sends
// gateways their inboxes.
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/digest.h"
#include "base/plant.h"
#include "client/pending_counter.h"
#include "cluster_member/health/health_watch.h"
#include "cluster_member/operators/operator_handler.h"
#include "cluster_member/sealing.h"
#include "cluster_member/snapshot_keeper.h"
#include "sequencer/leader/application_listing.h"
#include "sequencer/leader/control/control_requests.h"
#include "sequencer/leader/control/operator_commands.h"
#include "sequencer/leader/control/operator_wire.h"
#include "sequencer/leader/feed_publisher.h"
#include "sequencer/leader/feed_replays.h"
#include "sequencer/leader/inbox_router.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/options.h"
#include "sequencer/leader/order_layer.h"
#include "sequencer/leader/retention_handler.h"
#include "sequencer/leader/status/feed_counter.h"
#include "sequencer/leader/status/latency_status.h"
#include "sequencer/leader/status/monitor.h"
#include "sequencer/leader/status/placements.h"
#include "sequencer/leader/status/replica_places.h"
#include "sequencer/leader/status/retention_status.h"
#include "sequencer/leader/status/service_troubles.h"
#include "sequencer/leader/status/status.h"
#include "sequencer/leader/status/switch_status.h"
#include "sequencer/leader/status/unchecked.h"
#include "sequencer/order/place_schema.h"
#include "sequencer/order/transfer_schema.h"

namespace fulmar::sequencer {
namespace {

/// A writer's frames are full batches, so one turn takes fewer of them than of a plain cluster's commands.
constexpr int kBatchesInTurnMax = 64;

/// Leader::admit() judges a tenant's messages of these kinds, and execute() tells it that it may give no
/// command. All others are dropped.
bool is_for_tenants(std::uint16_t kind) {
    return kind == BatchRequest::kId || kind == Opened::kId || kind == WantInbox::kId ||
           kind == Recipient::kId || kind == ControlRequest::kId ||
           (kind == ReplayRequest::kId && FULMAR_PLANTED(kTenantReplays));
}

class SequencerLayer final : public OrderLayer {
  public:
    SequencerLayer(const LeaderOptions& options, const cluster::LayerPorts& member)
        : options_(options),
          member_(member),
          leader_(options_, member.sessions, member.appender, applied()),
          feed_(member.options, member.client, member.storage, member.log),
          replays_(member.options, member.client, member.storage, member.log, member.tickets),
          places_(member_, applied(), claims()),
          inboxes_(member_, applied(), places_),
          retention_handler_(options_, member_, state(), leader_, places_),
          commands_(member_, leader_, retention_handler_.retention(), retention_handler_.switches()),
          acceptances_(member_, leader_, retention_handler_.retention(), retention_handler_.switches()),
          monitor_(member.options, member.client, applied(), leader_) {
        route_with(inboxes_);
        leader_.set_history(member.state.history());
        leader_.set_claims(claims());
        leader_.set_inboxes(inboxes_);
        leader_.eager().enable(member.client, member.state);
        leader_.instructions().set_acceptances(acceptances_);
        leader_.instructions().set_retention(retention_handler_.retention());
        leader_.set_switches(retention_handler_.switches());
    }

    [[nodiscard]] bool owns(std::uint16_t schema) const override {
        return OrderLayer::owns(schema) || schema == ApplicationSnapshots::kMemberSchemaId;
    }
    [[nodiscard]] bool limits_own_log() const override { return retention_handler_.retention().is_active(); }
    [[nodiscard]] std::int64_t log_needed_from() const override {
        return limits_own_log() ? retention_handler_.log_needed_from() : OrderLayer::log_needed_from();
    }
    [[nodiscard]] cluster::Starts starts() const override {
        return retention_handler_.snapshots().starts(claims().released().position);
    }
    [[nodiscard]] Status check_dismissal(raft::MemberId member) const override {
        return retention_handler_.snapshots().check_dismissal(member, claims().released().position);
    }
    [[nodiscard]] bool is_complete(raft::MemberId member) const override {
        return retention_handler_.snapshots().is_complete(member);
    }

    [[nodiscard]] std::optional<std::uint64_t> applied_index() const override { return applied().index(); }
    [[nodiscard]] std::vector<std::string> required_applications() const override {
        std::vector<std::string> names;
        for (const SourceState& source : applied().applications()) {
            const ClaimedApplication* claimed = claims().find(source.name);
            if (!source.is_halted && (claimed == nullptr || !claimed->rules.is_optional())) {
                names.push_back(source.name);
            }
        }
        return names;
    }
    [[nodiscard]] std::vector<cluster::ZoneReplica> replicas_beside_members() const override {
        const Retention& retention = retention_handler_.retention();
        std::vector<cluster::ZoneReplica> replicas;
        for (PlacedReplica& each :
            placed_replicas(applied(), leader_, retention.is_active() ? &retention : nullptr)) {
            replicas.push_back({std::move(each.application), std::move(each.name), each.member,
                each.is_standby, each.is_behind});
        }
        return replicas;
    }

    int read_log(Instant now, Image* source) override {
        const std::int64_t limit = feed_limit();
        if (limit != feed_.read_until()) {
            feed_.set_leader(member_.consensus.leader(), member_.consensus.do_followers_commit());
        }
        return feed_.poll(now, limit, source);
    }
    [[nodiscard]] std::int64_t read_until() const override { return feed_.read_until(); }

    int poll(Instant now) override { return inboxes_.poll(now) + leader_.poll(now, member_.leadership); }
    [[nodiscard]] Instant next_due(Instant now) const override {
        return earlier(leader_.next_due(now), inboxes_.next_due(now));
    }

    std::optional<ControlledAction> on_ingress(
        std::span<const std::byte> message, const LinkPeer* peer, Instant now) override {
        const auto kind = base::load_le<std::uint16_t>(message.data(), cluster::kTemplateIdAt);
        if (cluster::is_tenant(peer) && !is_for_tenants(kind)) [[unlikely]] {
            return std::nullopt;
        }
        switch (kind) {
            case ReplayRequest::kId:
            case ReplayStop::kId: return on_replay(message, cluster::peer_name(peer));
            case ControlRequest::kId:
                return sequencer::execute(
                    message, {member_.options, member_.sessions, leader_, now, &commands_, peer});
            case Opened::kId: message = leader_.with_picked_name(message); break;
            case Standby::kId:
                if (!has_logged_in(message)) {
                    return ControlledAction::kContinue;
                }
                break;
            default: break;
        }
        if (peer != nullptr && !leader_.admit(message, *peer)) {
            return std::nullopt;
        }
        switch (kind) {
            case BatchRequest::kId:
                if (FULMAR_PLANTED(kDeliveredAtAppend)) {
                    return append_and_deliver(message, now);
                }
                return inboxes_.holds(message)
                           ? ControlledAction::kAbort
                           : leader_.on_batch(message, member_.state.is_suspended() && leads(), now);
            case WantInbox::kId:
                leader_.hasten_progress();
                return inboxes_.on_request(message, now) ? std::optional(ControlledAction::kContinue)
                                                         : std::nullopt;
            case EagerBatch::kId:
                return leader_.on_eager_batch(message, member_.state.is_suspended() && leads(), now);
            default: return leader_.on_message(message, now);
        }
    }

    bool on_visit(cluster::Visit& visit) override {
        if (visit.is_tenants() && visit.schema_id() != PlaceSchema::kId) {
            return false;
        }
        switch (visit.schema_id()) {
            case AttendSchema::kId: retention_handler_.on_visit(visit); break;
            case PlaceSchema::kId: places_.on_visit(visit); break;
            case TransferSchema::kId: retention_handler_.snapshots().on_visit(visit); break;
            default: return list_applications(visit, member_, claims());
        }
        return visit.is_taken();
    }

    bool on_member_message(const cluster::Direction& way, std::span<const std::byte> message) override {
        return retention_handler_.snapshots().on_member_message(way, message);
    }

    void on_reload() override { options_.applications = member_.options.layer.writers; }

    Result<int> do_chores(Instant now) override {
        if (feed_.error()) {
            return Unexpected{*feed_.error()};
        }
        commands_.poll(now);
        show_open_feed();
        int work = replays_.poll(now, feed_limit());
        work += places_.poll(now);
        work += retention_handler_.poll(now);
        leader_.set_suspended(member_.state.is_suspended());
        return work;
    }

    void update_counters(Instant now) override {
        if (monitor_.is_due(now, leads())) {
            monitor_.update(now, prepare_monitor(now));
        }
    }

    void set_slicing(bool is_slicing) override { retention_handler_.set_slicing(is_slicing); }

    bool take_slice(Instant now) override {
        if (retention_handler_.take_slice(now)) {
            return true;
        }
        if (!monitor_.is_due(now, leads())) {
            return false;
        }
        monitor_.take_step(now, prepare_monitor(now));
        return true;
    }

    [[nodiscard]] health::Troubles troubles() const override {
        health::Troubles all;
        for (const ClaimedApplication& application : claims().applications()) {
            std::ranges::move(
                retention_handler_.switches().troubles_of(application), std::back_inserter(all));
            const SourceState* source = applied().find(application.name);
            if (source != nullptr && leader_.admission().holds(*source)) {
                if (auto held = explain_hold(retention_handler_.retention().current_inputs(), application)) {
                    all.push_back(*std::move(held));
                }
            }
        }
        std::ranges::transform(
            retention_handler_.retention().view().alarms, std::back_inserter(all), &RetentionAlarm::trouble);
        std::ranges::copy(monitor_.troubles(), std::back_inserter(all));
        std::ranges::move(leader_.troubles(), std::back_inserter(all));
        if (is_feed_open()) {
            all.push_back(health::Trouble{health::Kind::kFeedOpen}.when(
                "sealed", cluster::requires_sealing(member_.options)));
        }
        return all;
    }

    [[nodiscard]] health::Troubles derived_troubles(Instant now) const override {
        return service_troubles(applied(), claims(), leader_, log_extent(), now);
    }

    [[nodiscard]] std::uint8_t state_for_peers() const override {
        return leads() ? static_cast<std::uint8_t>(leader_.admission().verdict()) : std::uint8_t{0};
    }

    Result<std::span<const std::byte>> answer(
        const cluster::OperatorQuestion& asked, Instant now, std::span<std::byte> buffer) override {
        const StatusQuestion question = decode_question(asked);
        switch (can_answer(question.topic) ? question.topic : kTopicWhenDeclined) {
            case StatusTopic::kRetention:
                return encode_retention(retention_handler_.retention().view(), question, buffer);
            case StatusTopic::kStandbys: return encode_standbys(status_view(now), question, buffer);
            case StatusTopic::kCanaries:
                return encode_canaries(retention_handler_.canaries(), question, buffer);
            case StatusTopic::kVersions:
                return encode_versions(claims(), retention_handler_.switches(), question, buffer);
            case StatusTopic::kUnchecked:
                return encode_unchecked(claims(), retention_handler_.switches(), question, buffer);
            case StatusTopic::kPlacements: return encode_placements(leader_, question, buffer);
            case StatusTopic::kLatency: return encode_latency(leader_, now, question, buffer);
            case StatusTopic::kMember:  // The member answers these three itself.
            case StatusTopic::kZones:
            case StatusTopic::kMembers:
            case StatusTopic::kSources: break;
        }
        return encode_status(status_view(now), question, buffer);
    }

    void execute(
        std::span<const std::byte> command, raft::MemberId from, Instant now, CommandDone done) override {
        commands_.execute(command, from, now, std::move(done));
    }

  private:
    std::int64_t on_mark(std::int64_t position) override { return places_.mark(position); }
    void before_opened(const sbe::Decoder<Opened>& entry, std::int64_t position) override {
        places_.before_opening(entry, position);
    }
    void on_opened(
        const sbe::Decoder<Opened>& entry, const SourceState* source, std::int64_t position) override {
        leader_.on_opened(entry.get<"clusterSessionId">(), entry.get<"openId">(), source, position);
    }

    [[nodiscard]] Monitor::Facts prepare_monitor(Instant now) {
        leader_.set_superseded(member_.health.health().is_superseded);
        retention_handler_.canaries().forget_silent(now);
        return {leads(), member_.state.is_suspended(), log_extent(), &claims(),
            retention_handler_.canaries().all(), has_rules() ? &retention_handler_.switches() : nullptr,
            inboxes_.gateways(), inboxes_.backlogs_dropped(), places_.gaps()};
    }

    /// Only a planted bug uses this.
    ControlledAction append_and_deliver(std::span<const std::byte> message, Instant now) {
        const std::uint64_t index = leader_.last_index() + 1;
        const ControlledAction action =
            leader_.on_batch(message, member_.state.is_suspended() && leads(), now);
        if (leader_.last_index() >= index) {
            constexpr std::size_t kBlock = sbe::header_length<Batch>;
            std::vector<std::byte> entry(message.begin(), message.end());
            base::store_le(
                entry.data(), kBlock + sbe::offset_of<Batch, "leadershipTerm">, member_.leadership.term);
            base::store_le(entry.data(), kBlock + sbe::offset_of<Batch, "index">, index);
            base::store_le(entry.data(), kBlock + sbe::offset_of<Batch, "time">, member_.appender.time_ns());
            inboxes_.on_batch(*sbe::Decoder<Batch>::decode(entry), entry);
        }
        return action;
    }

    [[nodiscard]] bool is_feed_open() const {
        return member_.options.authenticator != nullptr && leads() && !member_.state.history().has_cautions();
    }

    void show_open_feed() {
        if (!is_feed_open()) {
            feed_open_.reset();
            return;
        }
        if (!feed_open_) {
            feed_open_.emplace(member_.client,
                CounterSpec{.type_id = counter_type::kFeedOpen, .key = {}, .label = "Sequencer feed open"});
        }
        if (feed_open_->poll()) {
            feed_open_->set(cluster::requires_sealing(member_.options) ? 2 : 1);
        }
    }

    /// A standby's announcement has no login, so it counts only beside that standby's heartbeats.
    [[nodiscard]] bool has_logged_in(std::span<const std::byte> message) const {
        const auto standby = sbe::Decoder<Standby>::decode(message);
        const Retention& retention = retention_handler_.retention();
        if (!standby || member_.options.authenticator == nullptr) {
            return true;
        }
        const ClaimedApplication* application = claims().find(standby->data<"application">());
        return application != nullptr &&
               retention.replicas().find(application->id, standby->data<"replica">()) != nullptr;
    }

    /// Every member replays its log, whoever leads.
    std::optional<ControlledAction> on_replay(std::span<const std::byte> message, std::string_view peer) {
        if (const auto request = sbe::Decoder<ReplayRequest>::decode(message)) {
            replays_.on_request(*request, message, peer);
        } else if (const auto stop = sbe::Decoder<ReplayStop>::decode(message)) {
            replays_.on_stop(*stop, peer);
        } else {
            return std::nullopt;
        }
        return ControlledAction::kContinue;
    }

    [[nodiscard]] bool can_answer(StatusTopic topic) const {
        switch (topic) {
            case StatusTopic::kVersions: return has_rules();
            case StatusTopic::kUnchecked: return has_rules() && leader_.is_leading();
            case StatusTopic::kPlacements:
            case StatusTopic::kLatency: return leader_.is_leading();
            default: return true;
        }
    }

    [[nodiscard]] StatusView status_view(Instant now) const {
        return {.applied = applied(),
            .leader = leader_,
            .log = log_extent(),
            .member_id = member_.options.id,
            .leader_id = cluster::present_leader(member_.consensus),
            .consensus_end = member_.consensus.log_end(),
            .clock_ns = member_.health.clock_ns(now),
            .leads = leads(),
            .is_suspended = member_.state.is_suspended(),
            .claims = &claims(),
            .leaders_inputs = static_cast<InputVerdict>(
                member_.health.health().peer(member_.consensus.leader()).layer_state)};
    }

    [[nodiscard]] bool leads() const { return member_.leadership.is_ours; }
    [[nodiscard]] bool has_rules() const { return member_.state.history().level >= cluster::Level::kFast; }
    /// Readers get the log as far as this member knows it to be committed.
    [[nodiscard]] std::int64_t feed_limit() const {
        return FULMAR_PLANTED(kFeedBeyondCommit) ? member_.log.end() : member_.consensus.commit();
    }
    [[nodiscard]] LogExtent log_extent() const {
        const RetentionView& view = retention_handler_.retention().view();
        return {member_.log.begin_position(), member_.log.end(),
            view.is_active ? view.limit : member_.snapshots.log_allowed(), member_.snapshots.newest() >= 0,
            view.is_active ? &view : nullptr, &retention_handler_.retention()};
    }

    LeaderOptions options_;
    const cluster::LayerPorts member_;
    Leader leader_;
    FeedPublisher feed_;
    FeedReplays replays_;
    Places places_;
    InboxRouter inboxes_;
    RetentionHandler retention_handler_;
    OperatorCommands commands_;
    Acceptances acceptances_;
    Monitor monitor_;
    std::optional<client::PendingCounter> feed_open_;
};

}  // namespace

void install(cluster::MemberOptions& member, const LeaderOptions& options) {
    const auto make = [options](const cluster::LayerPorts& ports) {
        return std::make_unique<SequencerLayer>(options, ports);
    };
    member.layer = {.make = make,
        .reads_log = true,
        .log_max = options.log_max,
        .writers = options.applications,
        .logins = options.logins};
    for (const std::string& name : std::set(options.applications.begin(), options.applications.end())) {
        member.layer.writers_digest =
            base::digest(std::as_bytes(std::span(name)), member.layer.writers_digest);
    }
    for (const auto& [application, login] : options.logins) {
        for (const std::string* word : {&application, &login}) {
            member.layer.writers_digest =
                base::digest(std::as_bytes(std::span(*word)), member.layer.writers_digest);
        }
    }
    member.ingress_turn_max = kBatchesInTurnMax;
}

}  // namespace fulmar::sequencer
