/// Makes the commands in advice ready to paste. The code that writes advice seldom knows a directory, so the
/// code that prints it adds one.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace fulmar::config {

/// Returns `text` as one word for a shell, in quotes if it needs them.
[[nodiscard]] std::string shell_word(std::string_view text);

/// Adds `--dir` to each `fulmar cluster` and `fulmar sequencer` command in backquotes that asks a running
/// member and names none. An empty `dir` becomes the placeholder DRIVER-DIR.
[[nodiscard]] std::string with_directory(std::string text, std::string_view dir);

}  // namespace fulmar::config
