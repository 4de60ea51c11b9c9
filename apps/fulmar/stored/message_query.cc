#include "apps/fulmar/stored/message_query.h"

#include <fmt/format.h>
#include <string_view>

#include "base/printable.h"
#include "base/utc_text.h"
#include "config/count.h"

namespace fulmar::cli {

namespace {

Status take_query_value(const std::string& name, const std::string& text, MessageQuery& query) {
    const auto refuse = [&](std::string_view wanted) {
        return fail(ErrorCode::kGeneric,
            fmt::format("The parameter '{}' is '{}', but must be {}.", name, base::printable(text), wanted));
    };
    if (name == "limit") {
        const std::uint64_t number = config::parse_count(text).value_or(0);
        if (number == 0 || number > MessageQuery::kLimitMax) {
            return refuse(fmt::format("a whole number from 1 to {}", MessageQuery::kLimitMax));
        }
        query.limit = number;
    } else if (name == "index" || name == "before") {
        // The page prints an index as #7.
        const std::uint64_t number =
            config::parse_count(text.substr(text.starts_with('#') ? 1 : 0)).value_or(0);
        if (number == 0) {
            return refuse("a whole number of at least 1");
        }
        (name == "index" ? query.index : query.before) = number;
    } else if (name == "time") {
        query.time_ns = base::parse_utc(text);
        if (!query.time_ns) {
            const bool is_only_year_wrong =
                base::parse_utc(std::string(text).replace(0, 4, "2001")).has_value();
            return refuse(
                is_only_year_wrong
                    ? "in the years 1678 to 2261"
                    : "like 2026-01-31T12:34:56Z or 2026-01-31T13:34:56.789+01:00; a URL has %2B for +");
        }
    } else if (name == "from" || name == "to") {
        (name == "from" ? query.from : query.to) = text;
    } else {
        return fail(ErrorCode::kGeneric,
            fmt::format("There is no parameter '{}': use limit, before, index, time, from or to.",
                base::printable(name)));
    }
    return Done{};
}

}  // namespace

Result<MessageQuery> parse_message_query(const std::map<std::string, std::string>& values) {
    MessageQuery query;
    for (const auto& [name, text] : values) {
        if (!text.empty()) {
            FULMAR_TRY_VOID(take_query_value(name, text, query));
        }
    }
    if (query.index && (query.before || query.time_ns || !query.from.empty() || !query.to.empty())) {
        return fail(ErrorCode::kGeneric,
            "An index names one message: leave out the time, the sender, the recipient and `before`.");
    }
    return query;
}

}  // namespace fulmar::cli
