#include "sequencer/leader/status/replica_places.h"

#include <algorithm>

#include "sequencer/leader/control/switch_checks.h"
#include "sequencer/leader/leader.h"
#include "sequencer/retention/retention.h"

namespace fulmar::sequencer {
namespace {

/// A writer's heartbeats go on for a while after the order has dropped it, or has found it to differ.
bool writes_and_agrees(const SourceState* source, const std::string& replica) {
    return source != nullptr && std::ranges::any_of(source->writers, [&](const Writer& each) {
        return each.replica == replica && source->dispute.find(each.session) == nullptr;
    });
}

}  // namespace

std::vector<PlacedReplica> placed_replicas(
    const OrderState& applied, const Leader& leader, const Retention* retention) {
    std::vector<PlacedReplica> placed;
    if (retention == nullptr || !leader.is_leading()) {
        return placed;
    }
    const RegisteredReplicas& replicas = retention->replicas();
    const Instant now = retention->current_inputs().now;
    for (const ClaimedApplication& application : retention->claims().applications()) {
        // A move promotes the standbys that are listed, which would end a halt.
        if (const SourceState* source = applied.find(application.name);
            source != nullptr && source->is_halted) {
            continue;
        }
        for (const RegisteredReplica& replica : replicas.of(application.id)) {
            const ReplicaHeartbeat& said = replica.said;
            const bool is_standby = said.role == ReplicaRole::kStandby;
            const bool has_failed = said.build.fault && !said.build.fault.is_survived();
            const bool runs = replica.is_present(now) && is_serving(said) && !has_failed &&
                              replicas.find(application.id, said.replica) == &replica;
            if (said.member && runs &&
                (is_standby || writes_and_agrees(applied.find(application.name), said.replica))) {
                placed.push_back(
                    {application.name, said.replica, *said.member, is_standby, stays_behind(replica, now)});
            }
        }
    }
    return placed;
}

}  // namespace fulmar::sequencer
