/// Describes how a replica's output or state differs from what the log holds for its group.
/// threads: plain values, with no shared state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/application.h"

namespace fulmar::sequencer {

/// A message that a replica computed, or its counterpart in the order.
struct Output {
    std::vector<std::byte> bytes;
    SourceId to = kEverybody;
    std::uint64_t cause = 0;

    bool operator==(const Output&) const = default;
};

struct Divergence {
    std::string group{};
    /// The index of the message that differs, or the index after which the states differed.
    std::uint64_t index = 0;
    /// The group's sequence number of that message. It is 0 if the states differ; then only digests are
    /// known.
    std::uint64_t sequence = 0;
    std::optional<Output> own{};     ///< empty: this replica computed no such message
    std::optional<Output> logged{};  ///< empty: the order has a refusal in its place
    std::uint64_t own_digest = 0;
    std::uint64_t logged_digest = 0;
    bool is_running = false;  ///< The digests are running hashes.

    /// The difference in one line, for log files.
    [[nodiscard]] std::string summary() const;
    /// The summary, and both messages with all their bytes.
    [[nodiscard]] std::string text() const;
};

/// Uses memcmp, because the standard algorithms compare std::byte one at a time.
[[nodiscard]] inline bool has_same_bytes(std::span<const std::byte> one, std::span<const std::byte> other) {
    return one.size() == other.size() &&
           (one.empty() || std::memcmp(one.data(), other.data(), one.size()) == 0);
}

/// A digest of the parts that replicas compare: bytes, recipient and cause.
[[nodiscard]] std::uint64_t digest_of(const Output& output);

/// Describes the recipient, the cause and all bytes, in several lines.
[[nodiscard]] std::string describe(const Output& output);

/// A hex dump with 16 bytes a line: offset, hexadecimal, and characters.
[[nodiscard]] std::string dump(std::span<const std::byte> bytes);

}  // namespace fulmar::sequencer
