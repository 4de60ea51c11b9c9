#include "sequencer/leader/status/placements.h"

#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/leader.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::sequencer {

Result<std::span<const std::byte>> encode_placements(
    const Leader& leader, const StatusQuestion& question, std::span<std::byte> buffer) {
    sbe::Encoder<PlacementsAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id);
    std::size_t length = sbe::encoded_length<PlacementsAnswer>;
    auto writers = answer.group<"writers">();
    std::size_t gateways = 0;
    for (const SourceState& source : leader.applied().sources()) {
        for (const Writer& writer : source.writers) {
            const std::int32_t placement = leader.placement_of(writer.session);
            const std::string_view replica =
                source.kind == SourceKind::kGroup ? writer.replica : std::string_view();
            const std::size_t more =
                sbe::element_length<PlacementsAnswer, "writers"> + source.name.size() + replica.size();
            // Thousands of gateways must leave room for the replicas.
            if (placement != 0 && length + more <= buffer.size() &&
                (source.kind == SourceKind::kGroup || ++gateways <= kGatewaysShownMax)) {
                length += more;
                auto entry = writers.add();
                entry.set<"placement">(placement);
                entry.data<"name">(source.name);
                entry.data<"replica">(replica);
            }
        }
    }
    const auto bytes = answer.finish();
    FULMAR_ASSERT(bytes, "only what fits was added");
    return std::span<const std::byte>(*bytes);
}

}  // namespace fulmar::sequencer
