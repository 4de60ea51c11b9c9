/// Limits of what users hand in, and the words that refuse more. apps/manual/reference/limits.md lists them.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "fulmar/result.h"

namespace fulmar::config {

/// A file of settings or of secrets.
inline constexpr std::size_t kFileLengthMax = 1 << 20;
/// The status of so many members fits into one answer.
inline constexpr std::size_t kClusterSizeMax = 16;
inline constexpr std::size_t kTopicNameMax = 64;

/// `why` names the limit and the fix.
[[nodiscard]] inline Unexpected<Error> beyond_limit(const std::string& why) {
    return fail(ErrorCode::kGeneric, why + R"(; see "Inputs have limits" in CHANGELOG.md)");
}

[[nodiscard]] inline Status check_file_length(const std::string& path, std::uintmax_t length) {
    if (length > kFileLengthMax) {
        return beyond_limit(path + " has more than " + std::to_string(kFileLengthMax) +
                            " bytes, too many for such a file: check that it is the right one");
    }
    return Done{};
}

}  // namespace fulmar::config
