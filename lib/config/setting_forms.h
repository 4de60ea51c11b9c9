/// How a setting's value is written: the text to a value, the value to its text, and what limits it. A row of
/// a SettingTable has one form; a program adds its own where none of these fits.
///
/// A form has `parse` (errors: kGeneric, what the value must be, without the key), `show`, whose text parses
/// back to the same value, and `limits`, which is empty where nothing limits a value. It may have `doubt`,
/// which says why a valid text is probably a mistake, or returns an empty text. It may have `ambiguity`,
/// which says in the same way why a valid text is refused, unless it came under one of Aeron's names.
/// threads: values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/settings.h"
#include "config/text.h"
#include "fulmar/result.h"
#include "fulmar/time.h"

namespace fulmar::config {

struct Text {
    [[nodiscard]] Result<std::string> parse(std::string_view text) const { return std::string(text); }
    [[nodiscard]] std::string show(const std::string& value) const { return value; }
    [[nodiscard]] std::string limits() const { return {}; }
};

/// true or false, on or off, yes or no, 1 or 0.
struct Switch {
    [[nodiscard]] Result<bool> parse(std::string_view text) const;
    [[nodiscard]] std::string show(bool value) const { return value ? "true" : "false"; }
    [[nodiscard]] std::string limits() const { return {}; }
};

struct Count {
    std::int64_t min = 0;
    std::int64_t max = INT32_MAX;

    [[nodiscard]] Result<std::int64_t> parse(std::string_view text) const;
    [[nodiscard]] std::string show(std::int64_t value) const { return std::to_string(value); }
    [[nodiscard]] std::string limits() const;
};

/// What a length must look like besides its limits.
enum class LengthShape : std::uint8_t {
    kAny,
    kPowerOfTwo,
    kMultipleOf32,
    kPowerOfTwoPlusRingTrailer,       ///< 768
    kPowerOfTwoPlusBroadcastTrailer,  ///< 128
};

/// A length with k, m or g, or a number of bytes.
struct Bytes {
    std::int64_t min = 0;
    std::int64_t max = INT32_MAX;
    LengthShape shape = LengthShape::kAny;

    [[nodiscard]] Result<std::int64_t> parse(std::string_view text) const;
    [[nodiscard]] std::string show(std::int64_t value) const;
    [[nodiscard]] std::string limits() const;
};

/// A length of time with ns, us, ms or s.
struct Time {
    enum class Bare : std::uint8_t { kNanoseconds, kMilliseconds };

    Duration min;
    Duration max;
    Bare bare = Bare::kNanoseconds;  ///< what a number without a unit counts

    [[nodiscard]] Result<Duration> parse(std::string_view text) const;
    [[nodiscard]] std::string show(Duration value) const;
    [[nodiscard]] std::string limits() const;
    /// A number without a unit is ambiguous. Only under Aeron's names are nanoseconds the custom.
    [[nodiscard]] std::string ambiguity(std::string_view text) const;
};

/// The longest time that a setting takes: what 63 bits of nanoseconds hold.
inline constexpr Duration kTimeMax{INT64_MAX};

template <class Value>
struct Word {
    std::string_view text;
    Value value;
};

/// `must be a, b or c`, of the words that are not mere synonyms.
[[nodiscard]] Unexpected<Error> refuse_word(std::span<const std::string_view> words);
/// Case and `-` against `_` do not matter.
[[nodiscard]] bool is_same_word(std::string_view a, std::string_view b);

/// One of a list. A value's first word is how it is shown, and what an error lists.
template <class Value>
struct Words {
    std::span<const Word<Value>> words;

    [[nodiscard]] Result<Value> parse(std::string_view text) const {
        std::vector<std::string_view> listed;
        for (const Word<Value>& word : words) {
            if (is_same_word(word.text, text)) {
                return word.value;
            }
            if (show(word.value) == word.text) {
                listed.push_back(word.text);
            }
        }
        return refuse_word(listed);
    }
    [[nodiscard]] std::string show(Value value) const {
        for (const Word<Value>& word : words) {
            if (word.value == value) {
                return std::string(word.text);
            }
        }
        return "?";
    }
    [[nodiscard]] std::string limits() const { return {}; }
};

template <class Form>
[[nodiscard]] std::string doubt_of(const Form& form, std::string_view text) {
    if constexpr (requires { form.doubt(text); }) {
        return form.doubt(text);
    } else {
        return {};
    }
}

template <class Form>
[[nodiscard]] std::string ambiguity_of(const Form& form, std::string_view text) {
    if constexpr (requires { form.ambiguity(text); }) {
        return form.ambiguity(text);
    } else {
        return {};
    }
}

/// A value that need not be there; `absent` says what then holds, and as a value takes it away again.
template <class Form>
struct Maybe {
    Form form;
    std::string_view absent;

    using Value = typename decltype(std::declval<Form>().parse({}))::value_type;
    [[nodiscard]] Result<std::optional<Value>> parse(std::string_view text) const {
        if (text == absent) {
            return std::optional<Value>();
        }
        FULMAR_TRY(value, form.parse(text));
        return std::optional<Value>(std::move(value));
    }
    template <class Stored>
    [[nodiscard]] std::string show(const std::optional<Stored>& value) const {
        return value ? form.show(*value) : std::string(absent);
    }
    [[nodiscard]] std::string limits() const { return form.limits(); }
    [[nodiscard]] std::string doubt(std::string_view text) const { return doubt_of(form, text); }
    [[nodiscard]] std::string ambiguity(std::string_view text) const { return ambiguity_of(form, text); }
};

/// backoff, yield, spin, noop, sleep or wake, or the class names that Aeron's Java driver takes.
[[nodiscard]] Words<IdleStrategy> idle_strategy_words();
/// The same, and auto.
[[nodiscard]] Words<IdleStrategy> driver_idle_words();

}  // namespace fulmar::config
