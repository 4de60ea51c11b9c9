#include "apps/fulmar/order_bound.h"

#include <charconv>
#include <fmt/core.h>

#include "apps/fulmar/utc_time.h"

namespace fulmar::cli {

std::string OrderBound::text() const {
    if (is(Kind::kNumber)) {
        return fmt::format("index {}", number);
    }
    return is(Kind::kTime) ? utc_text(time_ns) : "the end";
}

Result<OrderBound> parse_bound(std::string_view option, std::string_view text) {
    if (text == "end") {
        return OrderBound{.kind = OrderBound::Kind::kEnd};
    }
    if (const auto time_ns = parse_utc(text)) {
        return OrderBound{.kind = OrderBound::Kind::kTime, .time_ns = *time_ns};
    }
    std::uint64_t number = 0;
    const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
    if (parsed.ec == std::errc{} && parsed.ptr == text.data() + text.size()) {
        return OrderBound{.kind = OrderBound::Kind::kNumber, .number = number};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format("{}: '{}' is neither a whole number nor a time: write a time as 2026-01-31T12:34:56Z or "
                    "2026-01-31T13:34:56.789+01:00",
            option, text));
}

}  // namespace fulmar::cli
