/// A secret changes in steps, and all machines get each step before the next one.
/// threads: one.  errors: kGeneric, one line.
#pragma once

#include <cstdint>
#include <string>

#include "apps/fulmar/site/folder.h"

namespace fulmar::site {

enum class Rotation : std::uint8_t { kAccepted, kUsed, kFormerDropped };

/// `deploy` removes this file when every machine has the folder.
inline constexpr const char* kUndeployed = "undeployed";

/// Returns so many random bytes as hexadecimal digits.
[[nodiscard]] Result<std::string> draw(std::size_t bytes);

/// Writes kUndeployed.  errors: it is there already.
[[nodiscard]] Status begin_step(Folder& folder);

}  // namespace fulmar::site
