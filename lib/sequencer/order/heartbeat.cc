#include "sequencer/order/heartbeat.h"

#include <algorithm>
#include <string_view>

#include "base/printable.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/encoded.h"

namespace fulmar::sequencer {

namespace {

/// A value of AttendFault's hasDied. A released leader reads it as any other death.
constexpr std::uint8_t kDiedForMemory = 2;

void append_build(const BuildReport& build, std::vector<std::byte>& message) {
    const auto failure = std::string_view(build.failure).substr(0, kSnapshotReasonMax);
    const auto tail = encoded<AttendBuild>(failure.size(), [&](sbe::Encoder<AttendBuild>& to) {
        to.set<"threwAt">(build.threw_at)
            .set<"outputsBefore">(build.outputs_before)
            .set<"failedHandOver">(build.failed_hand_over)
            .set<"oldest">(build.versions.oldest)
            .set<"newest">(build.versions.newest)
            .set<"awaitsSwitch">(build.awaits_switch ? 1 : 0)
            .set<"lacksSnapshot">(build.lacks_snapshot ? 1 : 0)
            .set<"isOptional">(build.is_optional ? 1 : 0)
            .data<"failure">(failure);
    });
    message.insert(message.end(), tail.begin(), tail.end());
}

void append_trace(const ReplicaHeartbeat& heartbeat, std::vector<std::byte>& message) {
    const auto tail = encoded<AttendTrace>(0, [&](sbe::Encoder<AttendTrace>& to) {
        to.set<"historyHigh">(heartbeat.history_high)
            .set<"historyLow">(heartbeat.history_low)
            .set<"position">(heartbeat.read_until);
    });
    message.insert(message.end(), tail.begin(), tail.end());
}

void append_repairs(const BuildReport& build, std::vector<std::byte>& message) {
    const Place parked = build.parked.value_or(Place{.position = -1});
    const auto tail = encoded<AttendRepairs>(0, [&](sbe::Encoder<AttendRepairs>& to) {
        to.set<"parkedPosition">(parked.position)
            .set<"parkedIndex">(parked.index)
            .set<"parkedTime">(parked.time_ns)
            .set<"checksSnapshots">(build.checks_snapshots ? 1 : 0)
            .set<"isOverruled">(build.is_overruled ? 1 : 0)
            .set<"begunAt">(build.begun_at)
            .set<"doubtedFrom">(build.doubted_from)
            .set<"lastKept">(build.last_kept);
    });
    message.insert(message.end(), tail.begin(), tail.end());
}

void append_fault(const BuildReport& build, std::vector<std::byte>& message) {
    const Fault& fault = build.fault;
    if (!fault) {
        return;
    }
    const auto text = std::string_view(fault.text).substr(0, kSnapshotReasonMax);
    const auto tail = encoded<AttendFault>(text.size(), [&](sbe::Encoder<AttendFault>& to) {
        to.set<"index">(fault.index)
            .set<"timer">(fault.timer)
            .set<"outputsBefore">(fault.outputs_before)
            .set<"process">(fault.process)
            .set<"callback">(static_cast<std::uint8_t>(fault.callback))
            .set<"hasDied">(fault.failure == Failure::kExhausts ? kDiedForMemory
                            : fault.failure == Failure::kDies   ? std::uint8_t{1}
                                                                : std::uint8_t{0})
            .set<"wasRetried">(fault.was_retried ? 1 : 0)
            .set<"canRetry">(build.can_retry ? 1 : 0)
            .data<"text">(text);
    });
    message.insert(message.end(), tail.begin(), tail.end());
}

void take_fault(std::span<const std::byte> tail, BuildReport& build) {
    const auto from = sbe::Decoder<AttendFault>::decode(tail);
    if (!from || name_of(static_cast<Callback>(from->get<"callback">())).empty()) {
        return;
    }
    build.can_retry = from->get<"canRetry">() != 0;
    build.fault = {.callback = static_cast<Callback>(from->get<"callback">()),
        .failure = from->get<"hasDied">() == kDiedForMemory ? Failure::kExhausts
                   : from->get<"hasDied">() != 0            ? Failure::kDies
                                                            : Failure::kThrows,
        .index = from->get<"index">(),
        .timer = from->get<"timer">(),
        .was_retried = from->get<"wasRetried">() != 0,
        .outputs_before = from->get<"outputsBefore">(),
        .process = from->get<"process">(),
        .text = base::printable(from->data<"text">().substr(0, kSnapshotReasonMax))};
    // An exception may quote a gateway's message, which must not pass for a command in a remedy.
    std::ranges::replace(build.fault.text, '`', '\'');
    std::ranges::replace_if(
        build.fault.text, [](char each) { return each < ' ' || each > '~'; }, '?');
}

template <class Group>
void put_doubts(Group group, std::span<const Doubt> doubts) {
    for (const Doubt& doubt : doubts) {
        group.add()
            .template set<"index">(doubt.index)
            .template set<"stateHash">(doubt.state_hash)
            .template set<"shownAt">(doubt.shown_at)
            .template set<"isOutvoted">(doubt.is_outvoted ? 1 : 0);
    }
}

template <class Group>
std::vector<Doubt> doubts_in(const Group& group) {
    std::vector<Doubt> doubts;
    for (const auto each : group) {
        if (doubts.size() < kDoubtsMax) {
            doubts.push_back({each.template get<"index">(), each.template get<"stateHash">(),
                each.template get<"shownAt">(), each.template get<"isOutvoted">() != 0});
        }
    }
    return doubts;
}

void append_states(const std::optional<StateVote>& vote, std::uint64_t tie, std::span<const Doubt> doubts,
    std::span<const Doubt> unagreed, std::vector<std::byte>& message) {
    doubts = doubts.last(std::min(doubts.size(), kDoubtsMax));
    unagreed = unagreed.last(std::min(unagreed.size(), kDoubtsMax));
    const std::size_t length =
        (doubts.size() + unagreed.size()) * sbe::element_length<AttendStates, "doubts">;
    const auto tail = encoded<AttendStates>(length, [&](sbe::Encoder<AttendStates>& to) {
        to.set<"handOver">(vote ? vote->hand_over : -1).set<"votedHash">(vote ? vote->state_hash : 0);
        to.set<"tie">(tie);
        put_doubts(to.group<"doubts">(), doubts);
        put_doubts(to.group<"unagreed">(), unagreed);
    });
    message.insert(message.end(), tail.begin(), tail.end());
}

void append_member(std::optional<std::int32_t> member, std::vector<std::byte>& message) {
    if (member) {
        const auto tail =
            encoded<AttendMember>(0, [&](sbe::Encoder<AttendMember>& to) { to.set<"member">(*member); });
        message.insert(message.end(), tail.begin(), tail.end());
    }
}

void append_restart(const RestartReport& restart, std::vector<std::byte>& message) {
    const auto tail = encoded<AttendRestart>(0, [&](sbe::Encoder<AttendRestart>& to) {
        to.set<"work">(restart.work.ns)
            .set<"pause">(restart.pause.ns)
            .set<"quickSnapshots">(static_cast<std::uint8_t>(restart.quick));
    });
    message.insert(message.end(), tail.begin(), tail.end());
}

void append_snapshots(const ReplicaHeartbeat& heartbeat, std::vector<std::byte>& message) {
    if (heartbeat.quick_start != 0 || heartbeat.names_its_hash) {
        message.append_range(encoded<AttendSnapshots>(0, [&](sbe::Encoder<AttendSnapshots>& to) {
            to.set<"quickStart">(heartbeat.quick_start).set<"namesItsHash">(heartbeat.names_its_hash ? 1 : 0);
        }));
    }
}

void append_program(const ProgramReport& program, std::vector<std::byte>& message) {
    message.append_range(encoded<AttendProgram>(0, [&](sbe::Encoder<AttendProgram>& to) {
        to.set<"program">(program.digest).set<"needsFirst">(program.needs_first ? 1 : 0);
    }));
}

RestartReport restart_in(const sbe::Decoder<AttendRestart>& from) {
    const auto bounded = [](std::int64_t ns) {
        return nanoseconds(std::clamp<std::int64_t>(ns, 0, INT64_MAX / 4));
    };
    return {bounded(from.get<"work">()), bounded(from.get<"pause">()),
        static_cast<QuickSnapshots>(from.get<"quickSnapshots">())};
}

std::optional<StateVote> vote_in(const sbe::Decoder<AttendStates>& from) {
    const StateVote vote{from.get<"handOver">(), from.get<"votedHash">()};
    return vote.hand_over < 0 ? std::nullopt : std::optional(vote);
}

/// Takes an M from the front of the tail, if one is there.
template <class M>
auto take(std::span<const std::byte>& tail) {
    const auto message = sbe::Decoder<M>::decode(tail);
    tail = tail.subspan(message ? message->encoded_length() : 0);
    return message;
}

std::optional<ReplicaHeartbeat> decode_hang(std::span<const std::byte> message) {
    const auto from = sbe::Decoder<HangReport>::decode(message);
    if (!from) {
        return std::nullopt;
    }
    ReplicaHeartbeat heartbeat{.name = std::string(from->data<"name">()),
        .replica = std::string(from->data<"replica">()),
        .instance = from->get<"instance">()};
    take_fault(message.subspan(from->encoded_length()), heartbeat.build);
    heartbeat.build.fault.failure = Failure::kHangs;
    return heartbeat.build.fault ? std::optional(heartbeat) : std::nullopt;
}

/// Returns false if a part is missing that every replica sends.
bool take_tail(std::span<const std::byte> tail, ReplicaHeartbeat& heartbeat) {
    const auto told = take<AttendBuild>(tail);
    const auto trace = take<AttendTrace>(tail);
    const auto repairs = take<AttendRepairs>(tail);
    BuildReport& build = heartbeat.build;
    take_fault(tail, build);
    (void)take<AttendFault>(tail);
    const auto states = take<AttendStates>(tail);
    if (!told || !trace || !repairs || !states) {
        return false;
    }
    build.versions = {told->get<"oldest">(), told->get<"newest">()};
    build.awaits_switch = told->get<"awaitsSwitch">() != 0;
    build.lacks_snapshot = told->get<"lacksSnapshot">() != 0;
    build.is_optional = told->get<"isOptional">() != 0;
    build.threw_at = told->get<"threwAt">();
    build.outputs_before = told->get<"outputsBefore">();
    build.failed_hand_over = told->get<"failedHandOver">();
    build.failure = told->data<"failure">().substr(0, kSnapshotReasonMax);
    heartbeat.history_high = trace->get<"historyHigh">();
    heartbeat.history_low = trace->get<"historyLow">();
    heartbeat.read_until = trace->get<"position">();
    build.checks_snapshots = repairs->get<"checksSnapshots">() != 0;
    build.is_overruled = repairs->get<"isOverruled">() != 0;
    build.begun_at = repairs->get<"begunAt">();
    build.doubted_from = repairs->get<"doubtedFrom">();
    build.last_kept = repairs->get<"lastKept">();
    if (repairs->get<"parkedPosition">() >= 0) {
        build.parked = Place{.position = repairs->get<"parkedPosition">(),
            .index = repairs->get<"parkedIndex">(),
            .time_ns = repairs->get<"parkedTime">()};
    }
    build.vote = vote_in(*states);
    build.tied_at = states->get<"tie">();
    build.doubts = doubts_in(states->group<"doubts">());
    build.unagreed = doubts_in(states->group<"unagreed">());
    if (const auto own = take<AttendMember>(tail)) {
        heartbeat.member = own->get<"member">();
    }
    if (const auto restart = take<AttendRestart>(tail)) {
        heartbeat.restart = restart_in(*restart);
    }
    if (const auto snapshots = take<AttendSnapshots>(tail)) {
        heartbeat.quick_start = snapshots->get<"quickStart">();
        heartbeat.names_its_hash = snapshots->get<"namesItsHash">() != 0;
    }
    if (const auto program = take<AttendProgram>(tail)) {
        heartbeat.program = {program->get<"program">(), program->get<"needsFirst">() != 0};
    }
    return true;
}

void append_rules(std::uint32_t active, const Rules& rules, std::vector<std::byte>& message) {
    const std::size_t length = rules.changes().size() * sbe::element_length<AttendRules, "changes">;
    const auto tail = encoded<AttendRules>(length, [&](sbe::Encoder<AttendRules>& to) {
        to.set<"version">(active);
        auto changes = to.group<"changes">();
        for (const RuleChange& change : rules.changes()) {
            put_change(changes.add(), change);
        }
    });
    message.insert(message.end(), tail.begin(), tail.end());
}

}  // namespace

std::vector<std::byte> encode_heartbeat(const ReplicaHeartbeat& heartbeat) {
    const auto name = std::string_view(heartbeat.name).substr(0, kHeartbeatNameMax + 1);
    const auto replica = std::string_view(heartbeat.replica).substr(0, kHeartbeatNameMax + 1);
    const auto failure = std::string_view(heartbeat.failure).substr(0, kSnapshotReasonMax);
    const std::size_t length = name.size() + replica.size() + failure.size();
    if (heartbeat.build.fault.failure == Failure::kHangs) {
        auto report = encoded<HangReport>(name.size() + replica.size(), [&](sbe::Encoder<HangReport>& to) {
            to.set<"instance">(heartbeat.instance).data<"name">(name).data<"replica">(replica);
        });
        append_fault(heartbeat.build, report);
        return report;
    }
    auto message = encoded<AttendRequest>(length, [&](sbe::Encoder<AttendRequest>& to) {
        to.set<"instance">(heartbeat.instance)
            .set<"applied">(heartbeat.applied)
            .set<"needsFrom">(heartbeat.needs_from)
            .set<"divergedAt">(heartbeat.diverged_at)
            .set<"finishedAsk">(heartbeat.finished_ask)
            .set<"application">(heartbeat.application)
            .set<"version">(heartbeat.version)
            .set<"role">(heartbeat.role)
            .set<"startsNow">(heartbeat.starts_now ? 1 : 0)
            .set<"fromStart">(heartbeat.from_start ? 1 : 0)
            .set<"hasBegun">(heartbeat.has_begun ? 1 : 0)
            .set<"isLive">(heartbeat.is_live ? 1 : 0)
            .set<"isTaking">(heartbeat.is_taking ? 1 : 0)
            .set<"isStub">(heartbeat.is_stub ? 1 : 0)
            .data<"name">(name)
            .data<"replica">(replica)
            .data<"failure">(failure);
    });
    const BuildReport& build = heartbeat.build;
    append_build(build, message);
    append_trace(heartbeat, message);
    append_repairs(build, message);
    append_fault(build, message);
    append_states(build.vote, build.tied_at, build.doubts, build.unagreed, message);
    append_member(heartbeat.member, message);
    if (heartbeat.restart) {
        append_restart(*heartbeat.restart, message);
        append_snapshots(heartbeat, message);
    }
    if (heartbeat.program != ProgramReport{}) {
        append_program(heartbeat.program, message);
    }
    return message;
}

std::optional<ReplicaHeartbeat> decode_heartbeat(std::span<const std::byte> message) {
    const auto from = sbe::Decoder<AttendRequest>::decode(message);
    if (!from || !sbe::known<ReplicaRoleType>(from->get<"role">())) {
        return decode_hang(message);
    }
    ReplicaHeartbeat heartbeat{.name = std::string(from->data<"name">()),
        .replica = std::string(from->data<"replica">()),
        .instance = from->get<"instance">(),
        .application = from->get<"application">(),
        .version = from->get<"version">(),
        .role = from->get<"role">(),
        .starts_now = from->get<"startsNow">() != 0,
        .has_begun = from->get<"hasBegun">() != 0,
        .from_start = from->get<"fromStart">() != 0,
        .applied = from->get<"applied">(),
        .needs_from = from->get<"needsFrom">(),
        .is_live = from->get<"isLive">() != 0,
        .diverged_at = from->get<"divergedAt">(),
        .is_taking = from->get<"isTaking">() != 0,
        .finished_ask = from->get<"finishedAsk">(),
        .failure = std::string(from->data<"failure">().substr(0, kSnapshotReasonMax)),
        .is_stub = from->get<"isStub">() != 0};
    return take_tail(message.subspan(from->encoded_length()), heartbeat) ? std::optional(std::move(heartbeat))
                                                                         : std::nullopt;
}

std::vector<std::byte> encode_heartbeat_answer(const HeartbeatAnswer& answer) {
    const auto listed =
        std::span(answer.snapshots).first(std::min(answer.snapshots.size(), HeartbeatAnswer::kSnapshotsMax));
    const std::size_t length = listed.size() * sbe::element_length<AttendResponse, "snapshots">;
    auto message = encoded<AttendResponse>(length, [&](sbe::Encoder<AttendResponse>& to) {
        to.set<"firstPosition">(answer.first.position)
            .set<"firstIndex">(answer.first.index)
            .set<"firstTime">(answer.first.time_ns)
            .set<"presentHigh">(answer.history_high)
            .set<"presentLow">(answer.history_low)
            .set<"ask">(answer.ask)
            .set<"askIndex">(answer.ask_index)
            .set<"withdrawnAt">(answer.withdrawn_at)
            .set<"logBegin">(answer.log_begin)
            .set<"applicationId">(answer.application)
            .set<"standing">(answer.standing)
            .set<"isForbidden">(answer.is_forbidden ? 1 : 0);
        auto snapshots = to.group<"snapshots">();
        for (const KeptSnapshot& snapshot : listed) {
            put_snapshot(snapshots.add(), snapshot);
        }
    });
    if (answer.active) {
        constexpr std::size_t kUsualTails = 256;
        message.reserve(message.size() + kUsualTails);
        append_rules(*answer.active, answer.rules, message);
    }
    if (answer.active && answer.parking) {
        const auto tail =
            encoded<AttendParking>(0, [orders = *answer.parking](sbe::Encoder<AttendParking>& to) {
                to.set<"triesAgain">(orders.tries_again ? 1 : 0)
                    .set<"isHalted">(orders.is_halted ? 1 : 0)
                    .set<"isStopped">(orders.is_stopped ? 1 : 0);
            });
        message.insert(message.end(), tail.begin(), tail.end());
        const auto level =
            encoded<AttendLevel>(0, [&](sbe::Encoder<AttendLevel>& to) { to.set<"level">(answer.level); });
        message.insert(message.end(), level.begin(), level.end());
        append_states(
            answer.majority, static_cast<std::uint64_t>(answer.tied_in), answer.doubts, {}, message);
        if (answer.asks_quick_snapshot) {
            const auto ask = encoded<AttendQuickSnapshot>(
                0, [](sbe::Encoder<AttendQuickSnapshot>& to) { to.set<"isAsked">(1); });
            message.insert(message.end(), ask.begin(), ask.end());
        }
    }
    return message;
}

std::optional<HeartbeatAnswer> decode_heartbeat_answer(std::span<const std::byte> message) {
    const auto from = sbe::Decoder<AttendResponse>::decode(message);
    if (!from || !sbe::known<StandingType>(from->get<"standing">())) {
        return std::nullopt;
    }
    HeartbeatAnswer answer{.standing = from->get<"standing">(),
        .application = from->get<"applicationId">(),
        .first = {from->get<"firstPosition">(), from->get<"firstIndex">(), from->get<"firstTime">()},
        .history_high = from->get<"presentHigh">(),
        .history_low = from->get<"presentLow">(),
        .log_begin = from->get<"logBegin">(),
        .withdrawn_at = from->get<"withdrawnAt">(),
        .ask = from->get<"ask">(),
        .ask_index = from->get<"askIndex">(),
        .is_forbidden = from->get<"isForbidden">() != 0};
    for (const auto snapshot : from->group<"snapshots">()) {
        answer.snapshots.push_back(snapshot_of(snapshot));
    }
    std::span<const std::byte> tail = message.subspan(from->encoded_length());
    if (const auto rules = take<AttendRules>(tail)) {
        answer.active = rules->get<"version">();
        for (const auto change : rules->group<"changes">()) {
            answer.rules.apply(change_of(change));
        }
    }
    if (const auto orders = take<AttendParking>(tail)) {
        answer.parking = {orders->get<"triesAgain">() != 0, orders->get<"isHalted">() != 0,
            orders->get<"isStopped">() != 0};
    }
    if (const auto level = take<AttendLevel>(tail)) {
        answer.level = level->get<"level">();
    }
    if (const auto states = take<AttendStates>(tail)) {
        answer.majority = vote_in(*states);
        answer.tied_in = static_cast<std::int64_t>(states->get<"tie">());
        answer.doubts = doubts_in(states->group<"doubts">());
    }
    const auto ask = take<AttendQuickSnapshot>(tail);
    answer.asks_quick_snapshot = ask && ask->get<"isAsked">() != 0;
    return answer;
}

}  // namespace fulmar::sequencer
