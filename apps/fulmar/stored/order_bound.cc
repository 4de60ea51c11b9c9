#include "apps/fulmar/stored/order_bound.h"

#include <fmt/format.h>

#include "config/count.h"

namespace fulmar::cli {

namespace {

Result<Bound> parse_bound(std::string_view option, std::string_view text) {
    if (text.empty() || text == "end") {
        return Bound{.kind = text.empty() ? Bound::Kind::kNone : Bound::Kind::kEnd};
    }
    if (const auto time_ns = base::parse_utc(text)) {
        return Bound{.kind = Bound::Kind::kTime, .time_ns = *time_ns};
    }
    if (const auto number = config::parse_count(text)) {
        return Bound{.kind = Bound::Kind::kNumber, .number = *number};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format("{}: '{}' is neither a whole number nor a time: write a time as 2026-01-31T12:34:56Z or "
                    "2026-01-31T13:34:56.789+01:00",
            option, text));
}

}  // namespace

Result<Bound> parse_from(std::string_view text) {
    return parse_bound("--from", text);
}

Result<Bound> parse_to(std::string_view text) {
    FULMAR_TRY(bound, parse_bound("--to", text));
    // Some would mean the beginning of that day, and others its end.
    if (bound.is(Bound::Kind::kTime) && text.find(':') == std::string_view::npos) {
        return fail(ErrorCode::kGeneric,
            fmt::format("--to: '{0}' has no time of day: write {0}T00:00Z or {0}T23:59:59.999999999Z", text));
    }
    return bound;
}

}  // namespace fulmar::cli
