/// Text files as people save them: with a byte-order mark, in UTF-16 as some Windows editors do, or in an
/// older encoding that the file itself names.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

#include "fulmar/result.h"

namespace fulmar::base {

inline constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";

[[nodiscard]] inline bool has_utf16_mark(std::string_view bytes) {
    return bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF");
}

/// errors: kGeneric, an encoding that the system does not know, or the byte that is no character of it.
[[nodiscard]] Result<std::string> convert_to_utf8(std::string_view bytes, std::string_view encoding);

/// The text in UTF-8 without a mark. Bytes that are marked as nothing stay as they are.
/// errors: as convert_to_utf8, or the text has a zero, as UTF-32 and unmarked UTF-16 do.
[[nodiscard]] Result<std::string> marked_to_utf8(std::string_view bytes);

}  // namespace fulmar::base
