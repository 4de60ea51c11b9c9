#include "sequencer/leader/status/status.h"

#include <algorithm>

#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/retention.h"

namespace fulmar::sequencer {
namespace {

// encode_status() casts one to the other.
static_assert(static_cast<InputVerdict>(AdmissionControl::Verdict::kTake) == InputVerdict::kTaken);
static_assert(static_cast<InputVerdict>(AdmissionControl::Verdict::kHold) == InputVerdict::kHeld);
static_assert(static_cast<InputVerdict>(AdmissionControl::Verdict::kRefuse) == InputVerdict::kRefused);

/// An application's further replicas are counted but not named.
constexpr std::size_t kReplicasMax = 16;

std::size_t replicas_named(const SourceState& source) {
    return source.kind == SourceKind::kGroup ? std::min(source.writers.size(), kReplicasMax) : 0;
}

std::size_t length_of(const SourceState& source) {
    std::size_t length = sbe::element_length<SequencerAnswer, "sources"> + source.name.size();
    for (std::size_t i = 0; i < replicas_named(source); ++i) {
        length += sbe::element_length<SourceGroup, "replicas"> + source.writers[i].replica.size();
    }
    return length;
}

/// At the first level, this is an application's share in OrderState::needed_from().
std::int64_t kept_from(const SourceState& application, const LogExtent& log) {
    if (log.retention != nullptr) {
        const auto holder = std::ranges::find_if(log.retention->holders, [&](const LogHolder& each) {
            return each.name == application.name && each.kind != HolderKind::kBackup;
        });
        return holder == log.retention->holders.end() ? log.end : holder->position;
    }
    const auto oldest = std::ranges::min_element(application.snapshots, {}, &ReplicaSnapshot::position);
    return oldest == application.snapshots.end() ? 0 : oldest->position;
}

template <class Entry>
void describe_application(Entry& entry, const SourceState& application, const StatusView& view) {
    const ApplicationHealth health = health_of(application, view.applied, view.leader, view.log);
    entry.template set<"logClaim">(static_cast<std::uint8_t>(log_claim(application, view.log)))
        .template set<"snapshotAge">(health.snapshot_age ? health.snapshot_age->ns : -1)
        .template set<"keptFrom">(kept_from(application, view.log));
    if (view.leads) {
        entry.template set<"state">(static_cast<std::uint8_t>(health.state))
            .template set<"live">(static_cast<std::uint32_t>(health.live))
            .template set<"diverged">(static_cast<std::uint32_t>(health.diverged))
            .template set<"standbys">(static_cast<std::uint32_t>(health.standbys));
    }
    const auto recovery =
        view.log.replicas != nullptr ? view.log.replicas->pace_of(application.name).recovery : std::nullopt;
    entry.template set<"recovery">(recovery ? recovery->ns : -1);
}

/// Adds the sources from the id `first` on that fit into `room` bytes. The answer names the first one that is
/// left out. Inlining its calls shortens the turn that answers.
[[gnu::flatten]] void add_sources(
    sbe::Encoder<SequencerAnswer>& answer, const StatusView& view, SourceId first, std::size_t room) {
    const OrderState& applied = view.applied;
    const Leader& leader = view.leader;
    auto sources = answer.group<"sources">();
    for (std::size_t id = std::max<std::size_t>(first, 1); id <= applied.sources().size(); ++id) {
        const SourceState& source = applied.sources()[id - 1];
        if (source.is_halted && view.claims != nullptr && view.claims->is_retired(source.name)) {
            continue;
        }
        const std::size_t length = length_of(source);
        if (length > room) {
            answer.set<"nextSource">(source.id);
            return;
        }
        room -= length;
        auto entry = sources.add();
        entry.set<"id">(source.id)
            .set<"kind">(source.kind)
            .set<"isGone">(source.is_gone ? 1 : 0)
            .set<"epoch">(source.epoch)
            .set<"sequence">(source.sequence)
            .set<"taken">(leader.last_taken(source))
            .set<"index">(source.index)
            .set<"isHeld">(leader.admission().holds(source) ? 1 : 0)
            .set<"isHalted">(source.is_halted ? 1 : 0);
        if (source.kind == SourceKind::kGroup) {
            describe_application(entry, source, view);
        } else if (view.leads) {
            const SourceId to = leader.admission().recipient_of(source);
            entry.set<"recipient">(to).set<"inputs">(
                static_cast<std::uint8_t>(leader.admission().verdict_of(source)));
        }
        auto replicas = entry.group<"replicas">();
        for (std::size_t i = 0; i < replicas_named(source); ++i) {
            const ReplicaReport* report = leader.reports().find(source.writers[i].session);
            auto replica = replicas.add();
            const auto version = leader.roster().version(source.writers[i].session);
            replica.set<"applied">(report == nullptr ? 0 : report->applied)
                .set<"version">(version ? std::int64_t{*version} : -1)
                .set<"isEager">(leader.eager().reads_ahead(source.writers[i].session) ? 1 : 0);
            if (const Witness* witness = source.dispute.find(source.writers[i].session)) {
                replica.set<"differsAt">(witness->at_index)
                    .set<"own">(witness->own_digest)
                    .set<"logged">(witness->logged_digest);
            }
            replica.data<"name">(source.writers[i].replica);
        }
        entry.data<"name">(source.name);
    }
}

template <class M>
Result<std::span<const std::byte>> finish_answer(sbe::Encoder<M>& answer) {
    const auto bytes = answer.finish();
    if (!bytes) {
        return fail(ErrorCode::kGeneric, "the status is too long for one answer: use shorter names");
    }
    return std::span<const std::byte>(*bytes);
}

}  // namespace

Result<std::span<const std::byte>> encode_status(
    const StatusView& view, const StatusQuestion& question, std::span<std::byte> buffer) {
    sbe::Encoder<SequencerAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id)
        .set<"memberId">(view.member_id)
        .set<"leaderId">(view.leader_id)
        .set<"index">(view.applied.index())
        .set<"time">(view.applied.time_ns())
        .set<"clock">(view.clock_ns)
        .set<"isSuspended">(view.is_suspended ? 1 : 0)
        .set<"refused">(view.leader.counts().refused_in_log)
        .set<"beginPosition">(view.log.begin)
        .set<"endPosition">(view.consensus_end)
        .set<"isServing">(view.leads ? 1 : 0);
    std::string_view awaited;
    if (view.leads) {
        answer.set<"inputs">(static_cast<InputVerdict>(view.leader.admission().verdict()));
        awaited = view.leader.admission().awaited();
    } else {
        answer.set<"inputs">(view.leaders_inputs);
    }
    add_sources(answer, view, static_cast<SourceId>(question.first),
        buffer.size() - sbe::encoded_length<SequencerAnswer> - awaited.size());
    answer.data<"awaited">(awaited);
    return finish_answer(answer);
}

Result<std::span<const std::byte>> encode_standbys(
    const StatusView& view, const StatusQuestion& question, std::span<std::byte> buffer) {
    sbe::Encoder<StandbysAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id);
    std::size_t room = buffer.size() - sbe::encoded_length<StandbysAnswer>;
    auto standbys = answer.group<"standbys">();
    for (const StandbyReport& report : view.leader.roster().standbys()) {
        const SourceState* application = view.applied.find(report.application);
        const std::size_t length = sbe::element_length<StandbysAnswer, "standbys"> + report.name.size();
        if (application != nullptr && is_standby_of(*application, report) && length <= room) {
            room -= length;
            auto entry = standbys.add();
            entry.set<"applied">(report.applied)
                .set<"version">(report.version)
                .set<"source">(report.application);
            entry.data<"name">(report.name);
        }
    }
    return finish_answer(answer);
}

Result<std::span<const std::byte>> encode_canaries(
    const CanaryRoster& roster, const StatusQuestion& question, std::span<std::byte> buffer) {
    sbe::Encoder<CanariesAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id);
    std::size_t room = buffer.size() - sbe::encoded_length<CanariesAnswer>;
    auto canaries = answer.group<"canaries">();
    for (const CanaryRoster::Entry& each : roster.all()) {
        const std::size_t length = sbe::element_length<CanariesAnswer, "canaries"> + each.said.names_length();
        if (length <= room) {
            room -= length;
            put_canary(canaries.add(), each.said);
        }
    }
    return finish_answer(answer);
}

}  // namespace fulmar::sequencer
