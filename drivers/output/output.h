/// Standard output and standard error of a program that runs until it is stopped. A reader that is slow,
/// stopped or gone neither delays nor ends the program.
///
/// Each call prints one line, with its control characters escaped. When the program exits, it waits for its
/// last lines for as long as the reader takes one a second.
/// threads: any. A call takes a lock and allocates, so it is not for the hot path.
/// bounds: 1 MiB waits for each reader. Further lines are dropped, and standard error gets their number.
#pragma once

#include <string_view>

namespace fulmar::drivers {

/// Starts the writing threads, which otherwise start with the first line. Call it before the calling thread
/// is pinned to a core, since they inherit its cores.
void start_output();

/// If it is wanted, each further line begins with the time in UTC, such as `2026-01-31T12:34:56.789Z`. A line
/// that is a JSON object gets the key `time` instead.
void stamp_lines(bool is_wanted);
/// The help of the flag or setting `timestamps`.
inline constexpr const char* kTimestampsHelp = "Begin each line of output with the time in UTC";

void print_line(std::string_view line);
void print_error_line(std::string_view line);

}  // namespace fulmar::drivers
