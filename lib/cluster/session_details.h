/// What our members write into the `detail` of Aeron's SessionEvent for programs to read. Stock clients and
/// those of earlier builds take it as plain text.
/// threads: values.
#pragma once

#include <string_view>

namespace fulmar::cluster::session_detail {

/// In an OK event. The length of the longest command that the log takes follows, in decimal.
inline constexpr std::string_view kCommandMax = "command-max=";
/// The whole detail of a CLOSED event.  source: Aeron's close reasons.
inline constexpr std::string_view kTimeout = "TIMEOUT";
/// It begins the detail of a CLOSED event. An explanation follows.
inline constexpr std::string_view kTooLong = "TOO_LONG: ";

}  // namespace fulmar::cluster::session_detail
