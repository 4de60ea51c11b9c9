#include "config/setting_forms.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "config/count.h"
#include "config/duration.h"
#include "config/protocol_limits.h"
#include "config/size.h"

namespace fulmar::config {
namespace {

constexpr std::int64_t kRingTrailerLength = 768;
constexpr std::int64_t kBroadcastTrailerLength = 128;

Unexpected<Error> must_be(const std::string& what) {
    return fail(ErrorCode::kGeneric, "must be " + what);
}

bool has_shape(LengthShape shape, std::int64_t value) {
    switch (shape) {
        case LengthShape::kAny: return true;
        case LengthShape::kPowerOfTwo: return base::is_power_of_two(value);
        case LengthShape::kMultipleOf32: return base::is_aligned<std::int64_t>(value, kFrameAlignment);
        case LengthShape::kPowerOfTwoPlusRingTrailer:
            return base::is_power_of_two(value - kRingTrailerLength);
        case LengthShape::kPowerOfTwoPlusBroadcastTrailer:
            return base::is_power_of_two(value - kBroadcastTrailerLength);
    }
    return false;
}

std::string_view shape_text(LengthShape shape) {
    switch (shape) {
        case LengthShape::kAny: return "";
        case LengthShape::kPowerOfTwo: return ", a power of two";
        case LengthShape::kMultipleOf32: return ", a multiple of 32";
        case LengthShape::kPowerOfTwoPlusRingTrailer: return ", a power of two plus 768";
        case LengthShape::kPowerOfTwoPlusBroadcastTrailer: return ", a power of two plus 128";
    }
    return "";
}

constexpr std::array kSwitchWords{Word<bool>{"true", true}, Word<bool>{"false", false},
    Word<bool>{"on", true}, Word<bool>{"off", false}, Word<bool>{"1", true}, Word<bool>{"0", false},
    Word<bool>{"yes", true}, Word<bool>{"no", false}};

// Names of Aeron's C driver first, then those its Java driver takes.
constexpr std::array kIdleWords{Word<IdleStrategy>{"auto", IdleStrategy::kAuto},
    Word<IdleStrategy>{"backoff", IdleStrategy::kBackoff}, Word<IdleStrategy>{"yield", IdleStrategy::kYield},
    Word<IdleStrategy>{"spin", IdleStrategy::kSpin}, Word<IdleStrategy>{"noop", IdleStrategy::kNoOp},
    Word<IdleStrategy>{"sleep", IdleStrategy::kSleep}, Word<IdleStrategy>{"wake", IdleStrategy::kWake},
    Word<IdleStrategy>{"yielding", IdleStrategy::kYield}, Word<IdleStrategy>{"spinning", IdleStrategy::kSpin},
    Word<IdleStrategy>{"busy_spin", IdleStrategy::kSpin},
    Word<IdleStrategy>{"sleep_ns", IdleStrategy::kSleep},
    Word<IdleStrategy>{"sleeping", IdleStrategy::kSleep},
    Word<IdleStrategy>{"org.agrona.concurrent.BackoffIdleStrategy", IdleStrategy::kBackoff},
    Word<IdleStrategy>{"org.agrona.concurrent.YieldingIdleStrategy", IdleStrategy::kYield},
    Word<IdleStrategy>{"org.agrona.concurrent.BusySpinIdleStrategy", IdleStrategy::kSpin},
    Word<IdleStrategy>{"org.agrona.concurrent.NoOpIdleStrategy", IdleStrategy::kNoOp},
    Word<IdleStrategy>{"org.agrona.concurrent.SleepingIdleStrategy", IdleStrategy::kSleep},
    Word<IdleStrategy>{"org.agrona.concurrent.SleepingMillisIdleStrategy", IdleStrategy::kSleep}};

}  // namespace

Result<bool> Switch::parse(std::string_view text) const {
    return Words<bool>{kSwitchWords}.parse(text);
}

Result<std::int64_t> Count::parse(std::string_view text) const {
    const auto count = parse_count(text);
    const auto value = count && *count <= INT64_MAX ? static_cast<std::int64_t>(*count) : parse_int64(text);
    if (!value) {
        return fail(ErrorCode::kGeneric, quoted(text) + " is not a whole number");
    }
    if (*value < min || *value > max) {
        return must_be(limits());
    }
    return *value;
}

std::string Count::limits() const {
    return std::to_string(min) + " to " + std::to_string(max);
}

Result<std::int64_t> Bytes::parse(std::string_view text) const {
    FULMAR_TRY(value, parse_size(text));
    if (value < min || value > max || !has_shape(shape, value)) {
        return must_be(limits());
    }
    return value;
}

std::string Bytes::show(std::int64_t value) const {
    return format_size(value);
}

std::string Bytes::limits() const {
    return max == INT64_MAX ? std::string()
                            : format_size(min) + " to " + format_size(max) + std::string(shape_text(shape));
}

Result<Duration> Time::parse(std::string_view text) const {
    const bool is_bare = parse_int64(text).has_value();
    FULMAR_TRY(value, parse_duration(is_bare && bare == Bare::kMilliseconds ? std::string(text) + "ms"
                                                                            : std::string(text)));
    if (value < min || value > max) {
        const std::string why = ambiguity(text);
        return must_be(limits() + (why.empty() ? "" : "; " + why));
    }
    return value;
}

std::string Time::ambiguity(std::string_view text) const {
    if (bare != Bare::kNanoseconds || parse_int64(text).value_or(0) <= 0) {
        return {};
    }
    return "a number without a unit counts nanoseconds; write it with ns, us, ms or s";
}

std::string Time::show(Duration value) const {
    return format_duration(value);
}

std::string Time::limits() const {
    return max == kTimeMax ? "at least " + format_duration(min)
                           : format_duration(min) + " to " + format_duration(max);
}

Unexpected<Error> refuse_word(std::span<const std::string_view> words) {
    std::string list;
    for (std::size_t i = 0; i < words.size(); ++i) {
        list += (i == 0 ? "" : (i + 1 == words.size() ? " or " : ", ")) + std::string(words[i]);
    }
    return must_be(list);
}

bool is_same_word(std::string_view a, std::string_view b) {
    const auto fold = [](std::string_view text) {
        std::string folded = to_lower(text);
        std::replace(folded.begin(), folded.end(), '-', '_');
        return folded;
    };
    return fold(a) == fold(b);
}

Words<IdleStrategy> idle_strategy_words() {
    return {std::span(kIdleWords).subspan(1)};
}

Words<IdleStrategy> driver_idle_words() {
    return {kIdleWords};
}

}  // namespace fulmar::config
