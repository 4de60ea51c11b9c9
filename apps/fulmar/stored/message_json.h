/// Writes the answer of the route `/api/messages`.
/// threads: one owner of the arguments.
/// bounds: the contents of an answer share 1 MiB, before escapes. One content has at most 64 KiB.
#pragma once

#include <string>

#include "apps/fulmar/stored/message_search.h"
#include "apps/fulmar/stored/order_formats.h"

namespace fulmar::cli {

/// A content is fields if a schema of `formatter` describes it, text if it is printable UTF-8, and otherwise
/// hex.
[[nodiscard]] std::string messages_json(
    const FoundMessages& found, SourceNames& names, OrderFormatter& formatter);

}  // namespace fulmar::cli
