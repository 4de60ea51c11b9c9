#include "net/fault_spec.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <system_error>

#include "base/parse.h"
#include "config/duration.h"
#include "config/text.h"
#include "wire/frame.h"

namespace fulmar::net {

namespace {

/// The message stays one readable line whatever was given.
Unexpected<Error> bad_part(std::string_view part, std::string_view why) {
    constexpr std::size_t kQuotedMax = 48;
    std::string quoted(part.substr(0, kQuotedMax));
    std::replace_if(
        quoted.begin(), quoted.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
    return fail(ErrorCode::kGeneric, "fault: '" + quoted + "' " + std::string(why));
}

bool parse_probability(std::string_view text, double& out) {
    double value = 0;
    // The comparison also refuses "nan".
    if (!base::parse_into(text, value) || !(value >= 0.0 && value <= 1.0)) {
        return false;
    }
    out = value + 0.0;  // -0 becomes 0
    return true;
}

bool parse_delay(std::string_view text, Duration& out) {
    const auto delay = config::parse_duration(text);
    // Without a unit it would be nanoseconds, which nobody means.
    if (!delay || *delay > kFaultDelayMax || config::parse_int64(text)) {
        return false;
    }
    out = *delay;
    return true;
}

bool parse_direction(std::string_view text, FaultDirection& out) {
    if (text == "both") {
        out = FaultDirection::kBoth;
    } else if (text == "rx") {
        out = FaultDirection::kRx;
    } else if (text == "tx") {
        out = FaultDirection::kTx;
    } else {
        return false;
    }
    return true;
}

struct FrameName {
    std::string_view name;
    wire::FrameType type;
};
constexpr std::array<FrameName, 7> kFrameNames{
    {{"pad", wire::FrameType::kPad}, {"data", wire::FrameType::kData}, {"nak", wire::FrameType::kNak},
        {"sm", wire::FrameType::kStatusMessage}, {"err", wire::FrameType::kError},
        {"setup", wire::FrameType::kSetup}, {"rttm", wire::FrameType::kRttMeasurement}}};

std::uint32_t bit_of(wire::FrameType type) {
    return std::uint32_t{1} << static_cast<unsigned>(type);
}

/// `data/sm`
bool parse_frames(std::string_view text, std::uint32_t& out) {
    std::uint32_t frames = 0;
    for (std::size_t at = 0; at <= text.size();) {
        const auto end = std::min(text.find('/', at), text.size());
        const auto name = text.substr(at, end - at);
        const auto* const found = std::find_if(kFrameNames.begin(), kFrameNames.end(),
            [name](const FrameName& each) { return each.name == name; });
        if (found == kFrameNames.end()) {
            return false;
        }
        frames |= bit_of(found->type);
        at = end + 1;
    }
    out = frames;
    return true;
}

/// `TERM/OFFSET/LENGTH` or `TERM/OFFSET/LENGTH/EVERY/COUNT`
bool parse_gaps(std::string_view text, GapSpec& out) {
    std::array<std::int32_t, 5> numbers{0, 0, 0, 0, 1};
    std::size_t given = 0;
    for (std::size_t at = 0; at <= text.size(); ++given) {
        const auto end = std::min(text.find('/', at), text.size());
        if (given == numbers.size() || !base::parse_into(text.substr(at, end - at), numbers[given])) {
            return false;
        }
        at = end + 1;
    }
    const GapSpec gaps{numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]};
    const bool has_series = given == numbers.size();
    if ((given != 3 && !has_series) || gaps.offset < 0 || gaps.length < 1 ||
        (has_series && (gaps.every < gaps.length || gaps.count < 2))) {
        return false;
    }
    out = gaps;
    return true;
}

enum class Key : std::uint8_t { kLoss, kDup, kReorder, kDelay, kCorrupt, kSeed, kDir, kFrames, kGaps };
constexpr std::array<std::string_view, 9> kKeys{
    "loss", "dup", "reorder", "delay", "corrupt", "seed", "dir", "frames", "gaps"};

Status parse_value(Key key, std::string_view part, std::string_view value, FaultSpec& spec) {
    const auto probability = [part, value](double& out) -> Status {
        if (!parse_probability(value, out)) {
            return bad_part(part, "wants a probability from 0 to 1");
        }
        return Done{};
    };
    switch (key) {
        case Key::kLoss: return probability(spec.loss);
        case Key::kDup: return probability(spec.duplicate);
        case Key::kReorder: return probability(spec.reorder);
        case Key::kCorrupt: return probability(spec.corrupt);
        case Key::kDelay:
            if (!parse_delay(value, spec.delay)) {
                return bad_part(part, "wants a time up to 60s in ns, us, ms or s, such as 50us");
            }
            return Done{};
        case Key::kSeed:
            if (!base::parse_into(value, spec.seed)) {
                return bad_part(part, "wants a whole number");
            }
            return Done{};
        case Key::kDir:
            if (!parse_direction(value, spec.direction)) {
                return bad_part(part, "wants rx, tx or both");
            }
            return Done{};
        case Key::kFrames:
            if (!parse_frames(value, spec.frames)) {
                return bad_part(part, "wants pad, data, nak, sm, err, setup or rttm, with / between several");
            }
            return Done{};
        case Key::kGaps:
            if (!parse_gaps(value, spec.gaps)) {
                return bad_part(
                    part, "wants TERM/OFFSET/LENGTH, or TERM/OFFSET/LENGTH/EVERY/COUNT for several");
            }
            return Done{};
    }
    return Done{};
}

std::string number(double value) {
    std::array<char, 32> text;
    const auto result = std::to_chars(text.data(), text.data() + text.size(), value);
    return {text.data(), result.ptr};
}

std::string frames_text(std::uint32_t frames) {
    std::string text;
    for (const FrameName& each : kFrameNames) {
        if ((frames & bit_of(each.type)) != 0) {
            text += (text.empty() ? "" : "/") + std::string(each.name);
        }
    }
    return text;
}

std::string gaps_text(const GapSpec& gaps) {
    std::string text =
        std::to_string(gaps.term_id) + "/" + std::to_string(gaps.offset) + "/" + std::to_string(gaps.length);
    if (gaps.count > 1) {
        text += "/" + std::to_string(gaps.every) + "/" + std::to_string(gaps.count);
    }
    return text;
}

}  // namespace

Result<FaultSpec> parse_fault_spec(std::string_view text) {
    FaultSpec spec;
    if (text.empty() || text == "none") {
        return spec;
    }
    unsigned seen = 0;
    for (std::size_t at = 0; at <= text.size();) {
        const auto end = std::min(text.find('+', at), text.size());
        const auto part = text.substr(at, end - at);
        at = end + 1;
        const auto colon = part.find(':');
        const auto name = part.substr(0, colon);
        std::size_t index = 0;
        while (index < kKeys.size() && kKeys[index] != name) {
            ++index;
        }
        if (index == kKeys.size() || colon == std::string_view::npos) {
            return bad_part(part,
                "is not one of loss, dup, reorder, delay, corrupt, seed, dir, frames, gaps as name:value");
        }
        if ((seen & (1U << index)) != 0) {
            return bad_part(part, "is given twice");
        }
        seen |= 1U << index;
        FULMAR_TRY_VOID(parse_value(static_cast<Key>(index), part, part.substr(colon + 1), spec));
    }
    return spec;
}

std::string to_string(const FaultSpec& spec) {
    std::string text;
    const auto add = [&text](std::string_view key, const std::string& value) {
        if (!text.empty()) {
            text += '+';
        }
        text += key;
        text += ':';
        text += value;
    };
    const auto add_probability = [&add](std::string_view key, double value) {
        if (value > 0) {
            add(key, number(value));
        }
    };
    add_probability("loss", spec.loss);
    add_probability("dup", spec.duplicate);
    add_probability("reorder", spec.reorder);
    if (spec.delay.ns > 0) {
        add("delay", config::format_duration(spec.delay));
    }
    add_probability("corrupt", spec.corrupt);
    if (spec.seed != FaultSpec{}.seed) {
        add("seed", std::to_string(spec.seed));
    }
    if (spec.direction != FaultDirection::kBoth) {
        add("dir", spec.direction == FaultDirection::kRx ? "rx" : "tx");
    }
    if (spec.frames != kAllFrames) {
        add("frames", frames_text(spec.frames));
    }
    if (spec.gaps.length > 0) {
        add("gaps", gaps_text(spec.gaps));
    }
    return text.empty() ? "none" : text;
}

}  // namespace fulmar::net
