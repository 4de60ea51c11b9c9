/// Reads and completes the remedies in a text that somebody else has written.
///
/// A refusal, a released status and the public `Error` carry nothing but text, and their writer does not know
/// how the reader reaches the members. Such a text has each remedy as config::advised() writes it. This is
/// the only decoder of that form. A writer who knows the reader builds a Remedy instead (advice.h).
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace fulmar::config {

/// Adds `--dir` to each command that lacks a member to ask. An empty `dir` becomes kSomeDirectory.
[[nodiscard]] std::string with_directory(std::string text, std::string_view dir);
/// Does the same for an operator on another machine, whose commands need `options` to reach the members.
[[nodiscard]] std::string with_members(std::string text, const std::vector<std::string>& options);
/// Adds kSomeLogin to each command that has `--members`.
[[nodiscard]] std::string with_login(std::string text);
/// Adds `--archive-dir` to each `archive repair` that lacks it, unless `dir` is empty.
[[nodiscard]] std::string with_archive_directory(std::string text, std::string_view dir);
/// Removes the last clause of an error, which says what to do.
[[nodiscard]] std::string without_advice(std::string_view text);

}  // namespace fulmar::config
