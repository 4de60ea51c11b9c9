#include "drivers/sequencer_runtime/findings_json.h"

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdio>
#include <map>
#include <sstream>
#include <string_view>

#include "base/hex.h"
#include "drivers/output/escapes.h"
#include "drivers/sequencer_runtime/tool_process.h"

namespace fulmar::drivers {
namespace {

/// What the schema makes of a message, by its bytes.
using DecodedMessages = std::map<std::string_view, std::string>;

std::string_view chars_in(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

Status decode_all(DecodedMessages& messages, const Decoding& decoding) {
    if (decoding.schema.empty() || messages.empty()) {
        return Done{};
    }
    std::string input;
    for (const auto& each : messages) {
        base::append_hex(each.first, input);
        input += '\n';
    }
    FULMAR_TRY(tool,
        ToolProcess::start({decoding.tool, "sbe", "decode", "--hex", "--schema=" + decoding.schema}, input));
    std::stringstream output;
    for (auto bytes = tool->read(); !bytes.empty(); bytes = tool->read()) {
        output << chars_in(bytes);
    }
    for (auto& each : messages) {
        if (!std::getline(output, each.second).good() || !each.second.starts_with('{')) {
            each.second.clear();
            return fail(ErrorCode::kGeneric, decoding.tool + " cannot decode messages by " + decoding.schema +
                                                 ": give --schema the XML of an SBE schema");
        }
    }
    return Done{};
}

std::string message_json(
    const Findings::Message& message, const std::string& role, const DecodedMessages& decoded) {
    const std::string_view bytes = chars_in(message.bytes);
    std::string json = "{\"" + role + "\":" + std::to_string(message.source) + R"(,"hex":")";
    base::append_hex(bytes, json);
    if (const std::string& fields = decoded.at(bytes); !fields.empty()) {
        return json + R"(","decoded":)" + fields + "}";
    }
    json += R"(","message":)";
    append_json_string(bytes, json);
    return json + "}";
}

std::string json_list(const std::vector<std::string>& items) {
    std::string json = "[";
    for (const std::string& item : items) {
        json += (json.size() > 1 ? "," : "") + item;
    }
    return json + "]";
}

std::string outputs_json(const std::vector<Findings::Message>& outputs, const DecodedMessages& decoded) {
    std::vector<std::string> items;
    items.reserve(outputs.size());
    for (const Findings::Message& output : outputs) {
        items.push_back(message_json(output, "to", decoded));
    }
    return json_list(items);
}

std::string hash_json(std::uint64_t hash) {
    std::array<char, 19> text{};
    (void)std::snprintf(text.data(), text.size(), "\"%016" PRIx64 "\"", hash);
    return text.data();
}

std::string difference_json(const Findings::Difference& difference, const DecodedMessages& decoded) {
    const std::string head = R"({"index":)" + std::to_string(difference.index) + R"(,"kind":)";
    if (difference.kind == Findings::Kind::kRefusal) {
        return head + R"("refusal"})";
    }
    if (difference.kind == Findings::Kind::kSnapshot) {
        std::string json = head + R"("snapshot","failure":)";
        append_json_string(difference.failure, json);
        return json + "}";
    }
    if (difference.kind == Findings::Kind::kState) {
        return head + R"("state","logged_hash":)" + hash_json(difference.logged_hash) + R"(,"own_hash":)" +
               hash_json(difference.own_hash) + "}";
    }
    return head + R"("outputs","input":)" +
           (difference.input ? message_json(*difference.input, "from", decoded) : "null") + R"(,"equal":)" +
           std::to_string(difference.equal) + R"(,"logged":)" + outputs_json(difference.logged, decoded) +
           R"(,"own":)" + outputs_json(difference.own, decoded) + "}";
}

}  // namespace

Status Decoding::check() const {
    DecodedMessages one_empty{{"", ""}};
    return decode_all(one_empty, *this);
}

std::vector<std::string> differences_json(
    std::span<const Findings::Difference> differences, const Decoding& decoding) {
    DecodedMessages decoded;
    for (const Findings::Difference& difference : differences) {
        if (difference.input) {
            decoded.try_emplace(chars_in(difference.input->bytes));
        }
        for (const auto* outputs : {&difference.logged, &difference.own}) {
            for (const Findings::Message& output : *outputs) {
                decoded.try_emplace(chars_in(output.bytes));
            }
        }
    }
    (void)decode_all(decoded, decoding);  // The bytes are still worth printing.
    std::vector<std::string> objects;
    objects.reserve(differences.size());
    for (const Findings::Difference& difference : differences) {
        objects.push_back(difference_json(difference, decoded));
    }
    return objects;
}

std::string caveat_of(const Findings& findings) {
    const std::string states = findings.states == 0 ? "no state was compared with the log's" : "";
    return findings.snapshots > 0 ? states
                                  : states + (states.empty() ? "" : ", and ") + "no snapshot was checked";
}

std::string counts_json(const Findings& findings) {
    const std::string caveat = caveat_of(findings);
    return R"(,"outputs":)" + std::to_string(findings.outputs) + R"(,"states":)" +
           std::to_string(findings.states) + R"(,"differences":)" + std::to_string(findings.differences) +
           R"(,"snapshots":)" + std::to_string(findings.snapshots) +
           (caveat.empty() ? "" : R"(,"caveat":")" + caveat + '"');
}

std::string outcome_json(
    const ReplayOutcome& outcome, const Decoding& decoding, const std::string& migration) {
    constexpr std::array kVerdicts{"equal", "different", "unknown"};
    std::string json = std::string(R"({"verdict":")") +
                       kVerdicts.at(static_cast<std::size_t>(outcome.verdict)) + R"(","from":)" +
                       std::to_string(outcome.from) + R"(,"to":)" + std::to_string(outcome.to) +
                       counts_json(outcome.findings) + R"(,"cut_off":)" + std::to_string(outcome.cut_off);
    std::vector<std::string> versions(outcome.versions.size());
    std::ranges::transform(
        outcome.versions, versions.begin(), [](std::uint32_t each) { return std::to_string(each); });
    json += R"(,"versions":)" + json_list(versions);
    json += outcome.accepted == 0 ? "" : R"(,"accepted":)" + std::to_string(outcome.accepted);
    json += migration.empty() ? "" : R"(,"migration":")" + migration + '"';
    if (outcome.error) {
        json += R"(,"error":)";
        append_json_string(outcome.error->message, json);
    }
    return json + R"(,"first":)" + json_list(differences_json(outcome.findings.first, decoding)) + "}";
}

}  // namespace fulmar::drivers
