#include "sequencer/leader/retention_handler.h"

#include <algorithm>
#include <utility>

#include "cluster/state_machine.h"
#include "cluster_log/log_store.h"
#include "cluster_member/health/health_watch.h"
#include "cluster_member/snapshot_keeper.h"
#include "raft/node.h"
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {
namespace {

/// After this time the replica hears why its registration waits, and repeats the request.
constexpr Duration kRegistrationTimeout = seconds(1);

}  // namespace

RetentionHandler::RetentionHandler(const LeaderOptions& options, const cluster::LayerPorts& member,
    const MemberOrder& state, Leader& leader, const Places& places)
    : member_(member),
      claims_(state.claims()),
      leader_(leader),
      places_(places),
      retention_(*this, state.order(), state.claims(), options.retention, member.seed),
      snapshots_(member, *this) {
    retention_.set_recovery_time(options.recovery_time);
}

int RetentionHandler::poll(Instant now) {
    now_ = now;
    switches_.poll(now);
    // Registrations come first. Otherwise a busy leader would always have another entry on its way.
    std::erase_if(waiting_, [this](Waiting& request) { return answer(request); });
    retention_.poll(now);
    leader_.limit_inputs(retention_.pressure(), retention_.filled_by(), now);
    return snapshots_.poll(now);
}

void RetentionHandler::set_slicing(bool is_slicing) {
    is_slicing_ = is_slicing;
    while (!is_slicing && !heard_.empty()) {
        answer_next_heard();
    }
}

bool RetentionHandler::take_slice(Instant now) {
    if (!heard_.empty()) {
        answer_next_heard();
        return true;
    }
    // While a registration waits, only poll() plans, because the registration comes first.
    if (!waiting_.empty() || !retention_.is_plan_near(now)) {
        return false;
    }
    now_ = now;
    switches_.poll(now);
    retention_.plan_ahead(now);
    return true;
}

void RetentionHandler::on_visit(cluster::Visit& visit) {
    if (const auto canary = sbe::Decoder<CanaryRequest>::decode(visit.request())) {
        return visit.require(cluster::Right::kReplica) ? answer_canary(canary_of(*canary), visit) : void();
    }
    std::optional<ReplicaHeartbeat> heartbeat = decode_heartbeat(visit.request());
    if (!heartbeat && sbe::Decoder<AttendRequest>::decode(visit.request())) {
        return visit.refuse(cluster::VisitFault::kRefused,
            "the replica's heartbeat lacks parts that every release since 0.5.0 sends: link it with this release");
    }
    if (!heartbeat || !visit.require(cluster::Right::kReplica)) {
        return;
    }
    const Principal principal = principal_of(visit);
    Waiting request{*std::move(heartbeat), {principal.begin(), principal.end()}, visit.defer(),
        waiting_.size() < kWaitingMax ? now_ + kRegistrationTimeout : now_};
    if (is_slicing_ && waiting_.size() + heard_.size() < kWaitingMax) {
        heard_.push_back(std::move(request));
    } else {
        answer_or_keep(std::move(request));
    }
}

void RetentionHandler::answer_or_keep(Waiting&& request) {
    if (!answer(request)) {
        waiting_.push_back(std::move(request));
    }
}

void RetentionHandler::answer_next_heard() {
    answer_or_keep(std::move(heard_.front()));
    heard_.pop_front();
}

/// Without an authenticator all clients are alike.
Principal RetentionHandler::principal_of(const cluster::Visit& visit) const {
    return member_.options.authenticator != nullptr ? visit.principal() : Principal();
}

void RetentionHandler::answer_canary(const CanaryReport& report, cluster::Visit& visit) {
    if (!leading_term()) {
        return refer_to_leader(visit.defer());
    }
    const Result<HeartbeatAnswer> told =
        retention_.inform({.name = report.name, .replica = report.replica, .application = report.application},
            principal_of(visit));
    if (!told) {
        return visit.refuse(cluster::VisitFault::kRefused, told.error().message);
    }
    if (told->standing != Standing::kRetired) {
        canaries_.take(report, now_);
    }
    // A canary begins only after the last switch.
    if (const ClaimedApplication* application = claims_.find(report.name);
        application != nullptr && report.applied == 0) {
        retention_.want_snapshot(*application);
    }
    visit.answer(encode_heartbeat_answer(*told));
}

void RetentionHandler::refer_to_leader(cluster::VisitReply reply) const {
    const bool is_elected = member_.leadership.leader == member_.options.id;
    reply.refuse(is_elected ? cluster::VisitFault::kAgain : cluster::VisitFault::kNotLeader,
        is_elected ? "the leader does not serve yet" : "only the leader registers replicas");
}

bool RetentionHandler::answer(Waiting& request) {
    if (!leading_term()) {
        refer_to_leader(std::move(request.reply));
        return true;
    }
    if (request.heartbeat.application == 0 && request.heartbeat.role != ReplicaRole::kObserver) {
        if (const Status listed = leader_.check_listed(request.heartbeat.name); !listed) {
            request.reply.refuse(cluster::VisitFault::kRefused, listed.error().message);
            return true;
        }
    }
    const Result<HeartbeatAnswer> answer = switches_.on_heartbeat(request.heartbeat, request.principal);
    if (answer) {
        request.reply.answer(encode_heartbeat_answer(*answer));
    } else if (answer.error().code != ErrorCode::kResourceTemporarilyUnavailable) {
        request.reply.refuse(cluster::VisitFault::kRefused, answer.error().message);
    } else if (now_ >= request.deadline) {
        request.reply.refuse(cluster::VisitFault::kAgain, answer.error().message);
    } else {
        return false;
    }
    return true;
}

std::int64_t RetentionHandler::log_needed_from() const {
    const std::int64_t released = claims_.released().position;
    return std::min(released, snapshots_.needed_from(released));
}

const cluster::History& RetentionHandler::history() const {
    return member_.state.history();
}

std::span<const cluster::BackupClaim> RetentionHandler::backups() const {
    return member_.state.backups();
}

RetentionHost::Positions RetentionHandler::positions() const {
    return {member_.log.begin_position(), member_.state.position(), member_.snapshots.newest()};
}

LogLimits RetentionHandler::limits() const {
    std::vector<MemberRoom> rooms;
    for (const LogAllowance& each : snapshots_.allowances()) {
        // Another member's `log-max` is known only where its disk allows that much.
        const std::int64_t log_max = each.is_limited_by_disk() ? member_.options.layer.log_max : each.bytes;
        rooms.push_back({each.member, log_max, each.disk_bytes, each.is_at_reserve});
    }
    return limits_of(rooms, member_.consensus.membership().quorum(), member_.options.segment_length);
}

const ApplicationLogins* RetentionHandler::logins() const {
    return &member_.options.layer.logins;
}

std::string_view RetentionHandler::member_addresses() const {
    return member_.health.health().addresses;
}

void RetentionHandler::warn(const std::string& line) {
    if (member_.options.on_error) {
        member_.options.on_error({ErrorCode::kGeneric, line});
    }
}

std::optional<std::int64_t> RetentionHandler::leading_term() const {
    return member_.leadership.is_ours && leader_.is_leading() ? std::optional(member_.leadership.term)
                                                              : std::nullopt;
}

EntryStamp RetentionHandler::stamp() const {
    return {member_.appender.term(), member_.appender.time_ns()};
}

std::optional<std::int64_t> RetentionHandler::append(std::span<const std::byte> entry) {
    return leading_term() && leader_.append_unindexed(entry) ? std::optional(member_.appender.position())
                                                             : std::nullopt;
}

bool RetentionHandler::ask_members_for_snapshot() {
    return member_.appender.append_action(cluster::ClusterAction::kSnapshot);
}

}  // namespace fulmar::sequencer
