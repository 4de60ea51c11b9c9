/// Reads and changes the lines of a file `roles`, and keeps the others.
/// threads: pure functions.
#pragma once

#include <set>
#include <string>

#include "apps/fulmar/site/settings.h"

namespace fulmar::site {

/// The words of `deny` lines, in lower case.
using Denials = std::set<std::string>;

/// Returns the words before the comment, in lower case.
[[nodiscard]] Words words_in(const std::string& line);

[[nodiscard]] Denials denials_in(const std::string& roles);
[[nodiscard]] std::string without_denials(const std::string& roles);
[[nodiscard]] std::string with_denial(const std::string& roles, const std::string& peer, bool is_denied);
[[nodiscard]] std::string with_denials(std::string roles, const Denials& peers, bool are_denied);
/// The line comes before all other grants, since a wider pattern would give a tenant its role.
[[nodiscard]] std::string with_tenants(const std::string& roles, const std::string& pattern);

}  // namespace fulmar::site
