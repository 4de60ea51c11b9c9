#include "metrics/exposition.h"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "base/units.h"
#include "cluster_member/member_counters.h"
#include "health/link_facts.h"
#include "layout/stream_counters.h"
#include "metrics/counter_fields.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics {
namespace {

/// Leaves out the reason, because an exception may quote a customer's message.
std::string_view place_of_fault(std::string_view counter_label) {
    const std::string_view sentence = sequencer::fault_in_label(counter_label);
    return sentence.substr(0, sentence.find(" ("));
}

/// Length of the UTF-8 character at the beginning of the text; 0: these bytes are no character.
std::size_t character_length(std::string_view text) {
    const auto at = [&text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
    const unsigned char first = at(0);
    const std::size_t length = first < 0x80 ? 1 : first < 0xC2 ? 0 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    if (length < 2) {
        return length;
    }
    if (first > 0xF4 || text.size() < length) {
        return 0;
    }
    for (std::size_t i = 1; i < length; ++i) {
        if ((at(i) & 0xC0U) != 0x80) {
            return 0;
        }
    }
    // Longer forms of short characters, halves of surrogate pairs, and what is beyond the last character.
    const bool is_none = (first == 0xE0 && at(1) < 0xA0) || (first == 0xED && at(1) >= 0xA0) ||
                         (first == 0xF0 && at(1) < 0x90) || (first == 0xF4 && at(1) >= 0x90);
    return is_none ? 0 : length;
}

std::string number(double value) {
    std::array<char, 32> text;
    const bool is_whole = std::abs(value) < 9e15 && value == std::trunc(value);
    const auto end = is_whole ? std::to_chars(text.begin(), text.end(), static_cast<std::int64_t>(value))
                              : std::to_chars(text.begin(), text.end(), value);
    return {text.begin(), end.ptr};
}

std::string first_number(std::span<const std::byte> key) {
    return key.size() < sizeof(std::int64_t) ? ""
                                             : std::to_string(base::load_le<std::int64_t>(key.data(), 0));
}

std::string stream_labels(const observe::CounterView& counter) {
    // The counters of all streams have the same kind of key.
    const auto stream = layout::stream_of_counter(layout::counter_type::kSenderPosition, counter.key);
    return !stream ? ""
                   : Exposition::label("channel", stream->channel) + "," +
                         Exposition::label("stream", std::to_string(stream->stream_id)) + "," +
                         Exposition::label("session", std::to_string(stream->session_id)) + "," +
                         Exposition::label("registration", first_number(counter.key));
}

std::string member_labels(std::span<const std::byte> key) {
    return Exposition::label("cluster", std::to_string(key_field<std::int32_t>(key, 0))) + "," +
           Exposition::label("member", std::to_string(key_field<std::int32_t>(key, cluster::kMemberIdInKey)));
}

std::string refusal_name(std::int64_t number) {
    return number >= 0 && number < std::ssize(layout::kLinkRefusalWords)
               ? std::string(layout::kLinkRefusalWords[static_cast<std::size_t>(number)].name)
               : std::to_string(number);
}

std::string labels_of(const Family& family, const observe::CounterView& counter) {
    const auto label = &Exposition::label;
    switch (family.by) {
        case Family::By::kNothing: return family.agent.empty() ? "" : label("agent", family.agent);
        case Family::By::kStream: return stream_labels(counter);
        case Family::By::kPort: return label("port", port_of(counter.label));
        case Family::By::kArchive: return label("archive", label_field(counter.label, "archiveId="));
        case Family::By::kRecording:
            return label("recording", first_number(counter.key)) + "," +
                   label("archive", label_field(counter.label, "archiveId="));
        case Family::By::kTopic:
            return label("topic", label_field(counter.label, "topic=")) + "," +
                   label("archive", label_field(counter.label, "archiveId="));
        case Family::By::kCluster: return label("cluster", label_field(counter.label, "clusterId="));
        case Family::By::kMember: return member_labels(counter.key);
        case Family::By::kSource:
            return member_labels(counter.key) + "," +
                   label("name", layout::channel_in_key(counter.key, sequencer::kNameLengthInKey)) +
                   (counter.type_id == sequencer::counter_type::kFault
                           ? "," + label("fault", place_of_fault(counter.label))
                           : "");
        case Family::By::kApplication:
            return member_labels(counter.key) + "," +
                   label("application", layout::channel_in_key(counter.key, sequencer::kNameLengthInKey)) +
                   (family.part.empty() ? "" : "," + label("part", family.part)) +
                   (family.quantile.empty() ? "" : "," + label("quantile", family.quantile));
        case Family::By::kZone:
            return member_labels(counter.key) + "," +
                   label("zone", layout::channel_in_key(counter.key, cluster::kBackupNameInKey));
        case Family::By::kProcess: return label("name", label_field(counter.label, ": "));
        case Family::By::kClient:
            return label("client", first_number(counter.key)) + "," +
                   label("name", label_field(counter.label, "name="));
        case Family::By::kChannel: return label("channel", layout::channel_in_key(counter.key, 0));
        case Family::By::kRefusal: return label("reason", refusal_name(counter.registration_id));
        case Family::By::kAddress: return label("address", health::refused_address(counter));
        case Family::By::kCounter: break;
    }
    return label("type", std::to_string(counter.type_id)) + "," + label("id", std::to_string(counter.id)) +
           "," + label("label", counter.label);
}

/// The driver renews the counters of its streams, channels and ports itself. A subscriber's position stays
/// true while the subscriber stands still.
bool is_renewed_by_client(Family::By by) {
    return by != Family::By::kNothing && by != Family::By::kStream && by != Family::By::kChannel &&
           by != Family::By::kPort && by != Family::By::kClient;
}

std::string_view type_of(Family::Kind kind) {
    switch (kind) {
        case Family::Kind::kCounter: return "counter";
        case Family::Kind::kBucket:
        case Family::Kind::kSum: return "histogram";
        case Family::Kind::kSummary: return "summary";
        default: return "gauge";
    }
}

constexpr Family kClientUp{.name = "fulmar_client_up",
    .help =
        "1 while a client renews its heartbeat. The metrics that it counts itself are left out otherwise.",
    .by = Family::By::kClient};

}  // namespace

std::string Exposition::label(std::string_view name, std::string_view value) {
    std::string text = std::string(name) + "=\"";
    while (!value.empty()) {
        const std::size_t length = character_length(value);
        switch (value.front()) {
            case '\\': text += "\\\\"; break;
            case '"': text += "\\\""; break;
            case '\n': text += "\\n"; break;
            default: text += length == 0 ? "?" : value.substr(0, length);
        }
        value.remove_prefix(length == 0 ? 1 : length);
    }
    return text + '"';
}

void Exposition::add(const observe::CounterView& counter) {
    const Family& family = family_of(counter.type_id, counter.key);
    std::string labels = labels_of(family, counter);
    switch (family.kind) {
        case Family::Kind::kCounter:
        case Family::Kind::kGauge: break;
        case Family::Kind::kGaugeIfKnown:
            if (counter.value < 0) {
                return;
            }
            break;
        case Family::Kind::kSummary:
            if (!family.quantile.empty() && counter.value <= 0) {
                return;
            }
            break;
        case Family::Kind::kStates:
            for (std::size_t state = 0; state < family.states.size() && counter.value >= 0; ++state) {
                add(family, std::cmp_equal(state, counter.value) ? 1 : 0,
                    labels + (labels.empty() ? "" : ",") + label("state", family.states[state]));
            }
            return;
        case Family::Kind::kBucket:
            histogram(family, labels).counts[key_field<std::int64_t>(counter.key, cluster::kBoundInKey)] =
                counter.value;
            return;
        case Family::Kind::kSum: histogram(family, labels).sum = counter.value; return;
    }
    const auto known = families_.find(family.name);
    if (known != families_.end() && known->second.labels.contains(labels)) {
        labels += (labels.empty() ? "" : ",") + label("counter", std::to_string(counter.id));
    }
    add(family, static_cast<double>(counter.value) * family.unit, std::move(labels));
}

void Exposition::add(const Look& look) {
    for (const observe::CounterView& counter : look.counters()) {
        if (counter.type_id == layout::counter_type::kClientHeartbeat) {
            add(kClientUp, look.silence_of(counter.registration_id) ? 0 : 1, labels_of(kClientUp, counter));
        }
        if (!is_renewed_by_client(family_of(counter.type_id, counter.key).by) ||
            !look.silence_of(counter.owner_id)) {
            add(counter);
        }
    }
}

Exposition::Histogram& Exposition::histogram(const Family& family, const std::string& labels) {
    Samples& samples = families_[family.name];
    samples.family = &family;
    return samples.histograms[labels];
}

std::string Exposition::Histogram::lines(const Family& family, const std::string& labels) const {
    std::string text;
    const auto add_line = [&](std::string_view suffix, const std::string& more_labels, double value) {
        text += std::string(family.name) + std::string(suffix) + "{" + labels + more_labels + "} " +
                number(value) + "\n";
    };
    double count = 0;
    for (const auto& [bound, in_bucket] : counts) {
        count += static_cast<double>(in_bucket);
        if (bound != INT64_MAX) {
            add_line("_bucket", "," + label("le", number(base::in_seconds(nanoseconds(bound)))), count);
        }
    }
    add_line("_bucket", "," + label("le", "+Inf"), count);
    add_line("_sum", "", base::in_seconds(nanoseconds(sum)));
    add_line("_count", "", count);
    return text;
}

void Exposition::add(const Family& family, double value, std::string labels) {
    Samples& samples = families_[family.name];
    if (samples.labels.contains(std::string(family.suffix) + labels)) {
        return;
    }
    samples.family = &family;
    samples.lines += family.name;
    samples.lines += family.suffix;
    samples.lines += labels.empty() ? "" : "{" + labels + "}";
    samples.lines += " " + number(value) + "\n";
    samples.labels.insert(std::string(family.suffix) + std::move(labels));
}

std::string Exposition::text() const {
    std::string text;
    for (const auto& [name, samples] : families_) {
        text += "# HELP " + std::string(name) + " " + std::string(samples.family->help) + "\n";
        text += "# TYPE " + std::string(name) + " " + std::string(type_of(samples.family->kind)) + "\n";
        text += samples.lines;
        for (const auto& [labels, histogram] : samples.histograms) {
            text += histogram.lines(*samples.family, labels);
        }
    }
    return text;
}

}  // namespace fulmar::metrics
