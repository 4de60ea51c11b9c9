/// Works out what a manifest says about a piece from the piece's messages, and checks that they continue the
/// log.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <optional>

#include "backup/manifest.h"
#include "backup/piece_messages.h"

namespace fulmar::backup {

class PieceScan {
  public:
    /// term: that of the last message before `begin`, or kAnyTerm.
    PieceScan(const Place& begin, std::int64_t term, bool is_sequencer);
    static constexpr std::int64_t kAnyTerm = -1;

    /// errors: why the message cannot follow the previous one. The scan is unchanged then.
    [[nodiscard]] Status take(const LogMessage& message);

    /// Its file is not set.
    [[nodiscard]] const Piece& piece() const { return piece_; }
    /// Returns the time of the first message whose loss would matter. An idle cluster writes only others:
    /// ticks, and entries that say who is still there.  units: ns since 1970
    [[nodiscard]] std::optional<std::int64_t> first_news_ns() const { return first_news_ns_; }

  private:
    struct Reading {
        std::optional<std::int64_t> term{};
        std::int64_t time_ns = 0;
        std::uint64_t first_index = 0;
        std::uint64_t indexes = 0;
        bool begins_term = false;
        bool is_news = true;
        std::optional<SnapshotKey> withdrawn{};
    };

    [[nodiscard]] static Reading read(std::span<const std::byte> message);
    [[nodiscard]] static Reading read_order_event(std::span<const std::byte> message);
    [[nodiscard]] static Reading read_cluster_event(std::span<const std::byte> message);

    Piece piece_;
    bool is_sequencer_;
    std::optional<std::int64_t> first_news_ns_;
};

}  // namespace fulmar::backup
