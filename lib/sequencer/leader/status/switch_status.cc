#include "sequencer/leader/status/switch_status.h"

#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_schema.h"

namespace fulmar::sequencer {

Result<std::span<const std::byte>> encode_versions(const Claims& claims, const SwitchHandler& switches,
    const StatusQuestion& question, std::span<std::byte> buffer) {
    constexpr std::size_t kListedMax = 8;
    sbe::Encoder<VersionsAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id);
    std::size_t length = sbe::encoded_length<VersionsAnswer>;
    auto applications = answer.group<"applications">();
    for (const ClaimedApplication& application : claims.applications()) {
        const SwitchFacts facts = switches.facts_of(application);
        const auto all = application.rules.changes();
        const auto recent = all.last(std::min(all.size(), kListedMax));
        std::vector<const ReplicaHeartbeat*> others = facts.waiting;
        std::ranges::copy_if(facts.running, std::back_inserter(others),
            [&](const ReplicaHeartbeat* each) { return each->version != application.active_version(); });
        others.resize(std::min(others.size(), kListedMax));

        length += sbe::element_length<VersionsAnswer, "applications"> + application.name.size() +
                  recent.size() * sbe::element_length<VersionedGroup, "changes">;
        for (const ReplicaHeartbeat* replica : others) {
            length += sbe::element_length<VersionedGroup, "inactive"> + replica->replica.size();
        }
        if (length > buffer.size()) {
            break;
        }

        auto entry = applications.add();
        entry.set<"stoppedAt">(switches.stopped_at(application))
            .set<"isSkippable">(switches.thrown_by(application).is_skippable() ? 1 : 0)
            .set<"active">(application.active_version())
            .set<"isOptional">(application.rules.is_optional() ? 1 : 0);
        auto changes = entry.group<"changes">();
        for (const RuleChange& change : recent) {
            put_change(changes.add(), change);
        }
        auto inactive = entry.group<"inactive">();
        for (const ReplicaHeartbeat* replica : others) {
            auto line = inactive.add();
            line.set<"differsAt">(replica->diverged_at)
                .set<"version">(replica->version)
                .set<"isWaiting">(waits_for_switch(application, replica->build) ? 1 : 0);
            line.data<"name">(replica->replica);
        }
        entry.data<"name">(application.name);
    }
    const auto bytes = answer.finish();
    FULMAR_ASSERT(bytes, "only what fits was added");
    return std::span<const std::byte>(*bytes);
}

}  // namespace fulmar::sequencer
