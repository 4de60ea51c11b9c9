#include "sequencer/leader/status.h"

#include <algorithm>

#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {
namespace {

/// Applications have a few replicas. More are counted, and not named.
constexpr std::size_t kReplicasMax = 16;

std::size_t replicas_told(const SourceState& source) {
    return source.kind == SourceKind::kGroup ? std::min(source.writers.size(), kReplicasMax) : 0;
}

std::size_t length_of(const SourceState& source) {
    std::size_t length = sbe::element_length<cluster::SequencerAnswer, "sources"> + source.name.size();
    for (std::size_t i = 0; i < replicas_told(source); ++i) {
        length += sbe::element_length<cluster::SourceGroup, "replicas"> + source.writers[i].replica.size();
    }
    return length;
}

/// This is an application's share in Order::needed_from().
std::int64_t kept_from(const SourceState& application) {
    const auto oldest = std::ranges::min_element(application.snapshots, {}, &ReplicaSnapshot::position);
    return oldest == application.snapshots.end() ? 0 : oldest->position;
}

template <class Entry>
void tell_application(Entry& entry, const SourceState& application, const StatusView& view) {
    const ApplicationHealth health = health_of(application, view.applied, view.desk);
    entry.template set<"logClaim">(static_cast<std::uint8_t>(log_claim(application, view.log)))
        .template set<"snapshotAge">(health.snapshot_age ? health.snapshot_age->ns : -1)
        .template set<"keptFrom">(kept_from(application));
    if (view.leads) {
        entry.template set<"state">(static_cast<std::uint8_t>(health.state))
            .template set<"live">(static_cast<std::uint32_t>(health.live))
            .template set<"diverged">(static_cast<std::uint32_t>(health.diverged))
            .template set<"standbys">(static_cast<std::uint32_t>(health.standbys));
    }
}

}  // namespace

void tell_sources(sbe::Encoder<cluster::SequencerAnswer>& answer, const StatusView& view, SourceId first,
    std::size_t room) {
    const OrderState& applied = view.applied;
    const Leader& leader = view.desk;
    auto sources = answer.group<"sources">();
    for (std::size_t id = std::max<std::size_t>(first, 1); id <= applied.sources().size(); ++id) {
        const SourceState& source = applied.sources()[id - 1];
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
            .set<"isHeld">(leader.guard().holds(source) ? 1 : 0)
            .set<"isHalted">(source.is_halted ? 1 : 0);
        if (source.kind == SourceKind::kGroup) {
            tell_application(entry, source, view);
        }
        auto replicas = entry.group<"replicas">();
        for (std::size_t i = 0; i < replicas_told(source); ++i) {
            const ReplicaReport* report = leader.reports().find(source.writers[i].session);
            auto replica = replicas.add();
            const auto version = leader.roster().version(source.writers[i].session);
            replica.set<"applied">(report == nullptr ? 0 : report->applied)
                .set<"version">(version ? std::int64_t{*version} : -1);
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

void tell_standbys(sbe::Encoder<cluster::StandbysAnswer>& answer, const OrderState& applied,
    const Leader& desk, std::size_t room) {
    auto standbys = answer.group<"standbys">();
    for (const StandbyReport& report : desk.roster().standbys()) {
        const SourceState* application = applied.find(report.application);
        const std::size_t length =
            sbe::element_length<cluster::StandbysAnswer, "standbys"> + report.name.size();
        if (application != nullptr && is_standby_of(*application, report) && length <= room) {
            room -= length;
            auto entry = standbys.add();
            entry.set<"applied">(report.applied)
                .set<"version">(report.version)
                .set<"source">(report.application);
            entry.data<"name">(report.name);
        }
    }
}

}  // namespace fulmar::sequencer
