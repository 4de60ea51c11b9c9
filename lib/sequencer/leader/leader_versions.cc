// How a sequencer's leader treats the replicas of versions that are not active.
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {

ControlledAction Leader::on_acts_as(std::span<const std::byte> message) {
    const auto said = sbe::Decoder<ActsAs>::decode(message);
    if (!said || !is_from_writer(*said)) {
        return refuse();
    }
    versions().on_declared(said->get<"clusterSessionId">(), said->get<"version">(), said->get<"position">());
    return ControlledAction::kContinue;
}

bool Leader::is_witness(SourceId source, cluster::SessionId session, bool has_diverged) {
    const SourceState& application = *applied_.find(source);
    // A hash names its version, so only a switch or a skip could make it misleading.
    return versions().judge(application, session) == VersionGate::Verdict::kTake ||
           (!has_diverged && !versions().rules_of(application).binds());
}

void Leader::on_inactive_report(const SourceState& source, const ReplicaReport& report) {
    // Before any switch, this replica takes over if the active ones leave.
    reports_.take(versions().rules_of(source).binds() ? ReplicaReport{.session = report.session} : report);
    if (versions().is_outdated(source, report.session, now_)) {
        const Writer& replica = *std::ranges::find(source.writers, report.session, &Writer::session);
        deny(report.session, replica.open_id,
            {DenialCause::kNameTaken,
                "replica '" + replica.replica + "' has not said which version it acts as: start it again"});
    }
}

}  // namespace fulmar::sequencer
