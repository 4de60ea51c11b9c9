/// Describes the entries of a sequencer's log that have no index. threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace fulmar::cli {

/// Describes a limit. The text follows the name of its gateway or tenant.
[[nodiscard]] std::string limit_text(std::int64_t rate, std::string_view application);

/// Returns a few words about a new history, a registration, a kept snapshot and the like. It returns nothing
/// for entries that do not concern the order, such as those of sessions.
[[nodiscard]] std::string note_of_entry(std::span<const std::byte> message);
/// Returns the name that a change of rules or a retirement is about. It is empty for any other entry.
[[nodiscard]] std::string subject_of_entry(std::span<const std::byte> message);

}  // namespace fulmar::cli
