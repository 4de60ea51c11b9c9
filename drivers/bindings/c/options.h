/// Options as `name=value` strings.
/// errors: each function raises FULMAR_INVALID for what it cannot read.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "fulmar/c.h"
#include "fulmar/time.h"

namespace fulmar::c {

class Options {
  public:
    /// `given` ends with a null pointer, or is one.
    Options(const char* const* given, std::initializer_list<std::string_view> known);

    [[nodiscard]] std::optional<std::string> text(const std::string& name) const;
    [[nodiscard]] bool is_true(const std::string& name) const;
    [[nodiscard]] std::optional<std::uint64_t> count(const std::string& name) const;
    [[nodiscard]] std::optional<std::int64_t> size(const std::string& name) const;
    [[nodiscard]] std::optional<Duration> time(const std::string& name) const;
    /// How long a close waits without progress.
    [[nodiscard]] Duration linger() const {
        return text("linger") == "0s" ? Duration{} : time("linger").value_or(seconds(5));
    }

    [[noreturn]] void refuse_value(const std::string& name, std::string_view advice) const;

  private:
    std::map<std::string, std::string> values_;
};

[[nodiscard]] Duration length_of(std::int64_t timeout_ns);

/// The end of a timeout of the C interface. FULMAR_FOREVER reads no clock.
template <class Clock>
[[nodiscard]] Instant deadline_of(std::int64_t timeout_ns, Clock& clock) {
    return timeout_ns == FULMAR_FOREVER ? Instant::never() : clock.now() + length_of(timeout_ns);
}

}  // namespace fulmar::c
