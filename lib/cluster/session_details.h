/// Our members write these values into the `detail` of Aeron's SessionEvent, and our clients parse them.
/// Stock clients treat them as plain text.
/// threads: values.
#pragma once

#include <string_view>

#include "fulmar/end_reason.h"

namespace fulmar::cluster::session_detail {

/// In an OK event. The length of the longest command that the log takes follows, in decimal.
inline constexpr std::string_view kCommandMax = "command-max=";
/// The whole detail of a CLOSED event.  source: Aeron's close reasons.
inline constexpr std::string_view kTimeout = "TIMEOUT";
/// It begins the detail of a CLOSED event. An explanation follows.
inline constexpr std::string_view kTooLong = "TOO_LONG: ";
/// It begins the detail of an ERROR event. The leader's `max-sessions` follows.
inline constexpr std::string_view kSessionLimit = "concurrent session limit: ";

/// Returns whether the member has refused a session that it may open later.
[[nodiscard]] inline bool is_at_session_limit(std::string_view detail) {
    return detail.starts_with(kSessionLimit);
}

/// Returns the decimal after kCommandMax, or an empty text.
[[nodiscard]] inline std::string_view command_max_in(std::string_view detail) {
    return detail.starts_with(kCommandMax) ? detail.substr(kCommandMax.size()) : std::string_view();
}

/// Returns why the member has closed a session.
[[nodiscard]] inline EndReason end_reason_in(std::string_view detail) {
    return detail == kTimeout             ? EndReason::kDeclaredGone
           : detail.starts_with(kTooLong) ? EndReason::kTooLong
                                          : EndReason::kRefused;
}

}  // namespace fulmar::cluster::session_detail
