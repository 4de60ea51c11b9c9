#include "sequencer/leader/status/latency_status.h"

#include "base/assert.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_schema.h"
#include "sequencer/leader/leader.h"

namespace fulmar::sequencer {

Result<std::span<const std::byte>> encode_latency(
    const Leader& leader, Instant now, const StatusQuestion& question, std::span<std::byte> buffer) {
    sbe::Encoder<LatencyAnswer> answer(buffer);
    answer.set<"correlationId">(question.correlation_id).set<"window">(leader.latency().window(now).ns);
    std::size_t length = sbe::encoded_length<LatencyAnswer>;
    auto applications = answer.group<"applications">();
    for (const SourceState& application : leader.applied().applications()) {
        const auto summary = leader.latency_of(application, now);
        if (!summary) {
            continue;
        }
        length += sbe::element_length<LatencyAnswer, "applications"> + application.name.size() +
                  kLatencyParts * sbe::element_length<LatencyGroup, "parts">;
        if (length > buffer.size()) {
            break;
        }
        auto entry = applications.add();
        entry.set<"unanswered">(summary->in_window.unanswered).set<"held">(summary->in_window.held.ns);
        auto parts = entry.group<"parts">();
        for (std::size_t number = 0; number < kLatencyParts; ++number) {
            if (const LatencySampler::Part& part = summary->parts[number]; part.samples > 0) {
                const auto [p50, p90, p99, p999] = part.quantiles;
                auto line = parts.add();
                line.set<"samples">(part.samples)
                    .set<"p50">(p50.ns)
                    .set<"p90">(p90.ns)
                    .set<"p99">(p99.ns)
                    .set<"p999">(p999.ns)
                    .set<"part">(static_cast<std::uint8_t>(number));
            }
        }
        entry.data<"name">(application.name);
    }
    const auto bytes = answer.finish();
    FULMAR_ASSERT(bytes, "only what fits was added");
    return std::span<const std::byte>(*bytes);
}

}  // namespace fulmar::sequencer
