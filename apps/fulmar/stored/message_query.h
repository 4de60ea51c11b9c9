/// The query of the route `/api/messages`.
/// threads: values and pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "fulmar/result.h"

namespace fulmar::cli {

struct MessageQuery {
    static constexpr std::size_t kLimitMax = 200;

    std::size_t limit = 50;
    std::optional<std::uint64_t> index{};  ///< It excludes the fields below.
    std::optional<std::uint64_t> before{};
    std::optional<std::int64_t>
        time_ns{};       ///< `before` takes precedence, so that a search by time has pages.
    std::string from{};  ///< empty: any
    std::string to{};    ///< empty: any
};

/// An empty value counts as none, as a form sends it.  errors: one sentence for the client.
[[nodiscard]] Result<MessageQuery> parse_message_query(const std::map<std::string, std::string>& values);

}  // namespace fulmar::cli
