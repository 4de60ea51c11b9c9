#include "metrics/exposition.h"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <utility>

#include "base/bytes.h"
#include "layout/stream_counters.h"
#include "metrics/counter_fields.h"

namespace fulmar::metrics {
namespace {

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
    const auto stream = layout::stream_of_counter(counter.type_id, counter.key);
    return !stream ? ""
                   : Exposition::label("channel", stream->channel) + "," +
                         Exposition::label("stream", std::to_string(stream->stream_id)) + "," +
                         Exposition::label("session", std::to_string(stream->session_id)) + "," +
                         Exposition::label("registration", first_number(counter.key));
}

/// `port <device> <statistic>`
std::string_view port_of(std::string_view label) {
    const std::size_t begin = label.find(' ');
    const std::size_t end = label.rfind(' ');
    return begin == std::string_view::npos || begin == end ? "" : label.substr(begin + 1, end - begin - 1);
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
        case Family::By::kCluster: return label("cluster", label_field(counter.label, "clusterId="));
        case Family::By::kMember:
            return label("cluster", label_field(counter.label, "clusterId=")) + "," +
                   label("member", label_field(counter.label, "memberId="));
        case Family::By::kProcess: return label("name", label_field(counter.label, ": "));
        case Family::By::kClient:
            return label("client", first_number(counter.key)) + "," +
                   label("name", label_field(counter.label, "name="));
        case Family::By::kChannel: return label("channel", layout::channel_in_key(counter.key, 0));
        case Family::By::kCounter: break;
    }
    return label("type", std::to_string(counter.type_id)) + "," + label("id", std::to_string(counter.id)) +
           "," + label("label", counter.label);
}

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
    const auto known = families_.find(family.name);
    if (known != families_.end() && known->second.labels.contains(labels)) {
        labels += (labels.empty() ? "" : ",") + label("counter", std::to_string(counter.id));
    }
    add(family, static_cast<double>(counter.value) * family.unit, std::move(labels));
}

void Exposition::add(const Family& family, double value, std::string labels) {
    Samples& samples = families_[family.name];
    if (samples.labels.contains(labels)) {
        return;
    }
    samples.family = &family;
    samples.lines += family.name;
    samples.lines += labels.empty() ? "" : "{" + labels + "}";
    samples.lines += " " + number(value) + "\n";
    samples.labels.insert(std::move(labels));
}

std::string Exposition::text() const {
    std::string text;
    for (const auto& [name, samples] : families_) {
        text += "# HELP " + std::string(name) + " " + std::string(samples.family->help) + "\n";
        text += "# TYPE " + std::string(name) +
                (samples.family->kind == Family::Kind::kCounter ? " counter\n" : " gauge\n");
        text += samples.lines;
    }
    return text;
}

}  // namespace fulmar::metrics
