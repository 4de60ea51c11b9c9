/// An archive copies its errors to a file in its driver's directory, in the format of the driver's own
/// (layout/error_log.h), so that one tool shows both. Several archives may share a driver, so each name ends
/// with a checksum of the archive's directory.
/// threads: values.  units: bytes
#pragma once

#include <cstdint>
#include <string_view>

namespace fulmar::archive {

inline constexpr std::string_view kErrorFilePrefix = "archive-errors-";
inline constexpr std::int64_t kErrorFileLength = std::int64_t{256} << 10;

}  // namespace fulmar::archive
