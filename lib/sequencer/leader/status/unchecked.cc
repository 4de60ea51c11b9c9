#include "sequencer/leader/status/unchecked.h"

#include <algorithm>

#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/retention/wording.h"

namespace fulmar::sequencer {
namespace {

struct UncheckedReplica {
    std::string name;
    std::uint32_t version = 0;
};

/// Of the waiting replicas it considers those of version `to`, if that is given.
std::vector<UncheckedReplica> unchecked_in(const SwitchFacts& facts, std::optional<std::uint32_t> to) {
    std::vector<UncheckedReplica> found;
    for (const auto* replicas : {&facts.running, &facts.waiting}) {
        for (const ReplicaHeartbeat* each : *replicas) {
            const bool takes_part = !to || replicas == &facts.running || each->build.versions.has(*to);
            if (takes_part && !each->build.checks_snapshots && !each->from_start) {
                found.push_back({each->replica, each->version});
            }
        }
    }
    if (!facts.unheard.empty()) {
        found.push_back({facts.unheard, facts.application.active_version()});
    }
    return found;
}

}  // namespace

Result<std::span<const std::byte>> encode_unchecked(const Claims& claims, const SwitchHandler& switches,
    const StatusQuestion& question, std::span<std::byte> buffer) {
    sbe::Encoder<UncheckedAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id);
    std::size_t length = sbe::encoded_length<UncheckedAnswer>;
    auto replicas = answer.group<"replicas">();
    for (const ClaimedApplication& application : claims.applications()) {
        for (const UncheckedReplica& each : unchecked_in(switches.facts_of(application), std::nullopt)) {
            length +=
                sbe::element_length<UncheckedAnswer, "replicas"> + application.name.size() + each.name.size();
            if (length <= buffer.size()) {
                auto entry = replicas.add();
                entry.set<"version">(each.version);
                entry.data<"application">(application.name);
                entry.data<"name">(each.name);
            }
        }
    }
    const auto bytes = answer.finish();
    FULMAR_ASSERT(bytes, "only what fits was added");
    return std::span<const std::byte>(*bytes);
}

std::string why_unchecked(const SwitchFacts& facts, std::uint32_t to) {
    std::string why;
    if (to < facts.application.active_version()) {
        why = "the snapshot in the older layout is not compared";
    }
    if (const auto found = unchecked_in(facts, to); !found.empty()) {
        why += (why.empty() ? "replica " : ", and replica ") + quote(found.front().name) +
               (found.size() > 1 ? " and " + std::to_string(found.size() - 1) + " more check" : " checks") +
               " no snapshots; upgrade such a replica, and leave out --no-check-snapshots";
    }
    return why;
}

}  // namespace fulmar::sequencer
