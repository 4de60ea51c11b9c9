/// Files that say who may log in, and who does: `PRINCIPAL SECRET` or `PRINCIPAL SECRET RESPONSE` to a line,
/// with blanks between the words. A `#` begins a comment only at the start of a line or after a blank.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::config {

/// What the client shows is PRINCIPAL:SECRET, and PRINCIPAL:RESPONSE when it is challenged.
struct CredentialLine {
    std::string principal;
    std::string shown;
    std::string answered;    ///< empty: it is not challenged
    std::size_t number = 0;  ///< of the line in its file, from 1
};
/// errors: kGeneric, naming the line.
[[nodiscard]] Result<std::vector<CredentialLine>> parse_credential_lines(std::string_view text);

}  // namespace fulmar::config
