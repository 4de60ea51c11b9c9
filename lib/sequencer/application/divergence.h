/// A replica has computed something else than the order has of its group. threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/application.h"

namespace fulmar::sequencer {

/// What a replica computed, or the order has.
struct Output {
    std::vector<std::byte> bytes;
    SourceId to = kEverybody;
    std::uint64_t cause = 0;

    bool operator==(const Output&) const = default;
};

struct Divergence {
    std::string group{};
    /// Of the message that differs; or the replica's state differed behind this index.
    std::uint64_t index = 0;
    /// The group's number of that message; 0: states differ, of which only digests are known.
    std::uint64_t sequence = 0;
    std::optional<Output> own{};     ///< nothing: this replica has computed no such message
    std::optional<Output> logged{};  ///< nothing: the order has a refusal in its place
    std::uint64_t own_digest = 0;
    std::uint64_t logged_digest = 0;

    /// In one line, for logs.
    [[nodiscard]] std::string summary() const;
    /// The summary, and both messages with all their bytes.
    [[nodiscard]] std::string text() const;
};

/// Of what replicas compare of an output.
[[nodiscard]] std::uint64_t digest_of(const Output& output);

/// Whom it is for, what it answers, and all its bytes: lines.
[[nodiscard]] std::string describe(const Output& output);

/// Bytes as people read them, 16 in a line: their place, in hexadecimal, and as characters.
[[nodiscard]] std::string dump(std::span<const std::byte> bytes);

}  // namespace fulmar::sequencer
