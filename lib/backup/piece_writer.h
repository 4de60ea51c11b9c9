/// Cuts the log into pieces, and adds each to the backup. One piece fills while the one before it is written.
/// threads: one owner.  errors: trouble() while the disk fails, which it keeps trying.
/// bounds: two pieces in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "backup/new_file.h"
#include "backup/piece_scan.h"
#include "backup/run_parts.h"

namespace fulmar::backup {

class PieceWriter {
  public:
    /// term: that of the last message before `begin`.
    PieceWriter(const RunParts& parts, const Place& begin, std::int64_t term, bool is_sequencer);

    /// Takes whole messages that begin at end(), as far as the piece has room.
    /// errors: they do not continue the log. Those before the first such message are taken.
    [[nodiscard]] Status add(std::span<const std::byte> frames, Instant now);
    /// What it has now is to be written by `deadline`.
    void cut_by(Instant deadline);
    /// Returns the work done.
    int poll(Instant now);

    /// Returns the end of what it has taken.
    [[nodiscard]] const Place& end() const { return scan_.piece().end; }
    [[nodiscard]] bool is_full() const { return filling_.size() >= parts_.options.piece_size; }
    /// Whether all that it has taken is in the chain.
    [[nodiscard]] bool is_idle() const { return filling_.empty() && !cut_; }
    /// Returns the time of the oldest news (PieceScan) that is not in the chain yet.
    [[nodiscard]] std::optional<std::int64_t> unsaved_news_ns() const {
        return cut_ && cut_news_ns_ ? cut_news_ns_ : scan_.first_news_ns();
    }
    [[nodiscard]] const std::optional<Error>& trouble() const { return trouble_; }

  private:
    void cut();
    [[nodiscard]] bool save(const Piece& piece, Instant now);

    const RunParts parts_;
    const bool is_sequencer_;

    PieceScan scan_;
    Sha256 sum_;
    std::vector<std::byte> filling_;
    Instant cut_at_ = Instant::never();

    std::optional<Piece> cut_;
    std::optional<std::int64_t> cut_news_ns_;
    std::vector<std::byte> cut_bytes_;
    std::unique_ptr<NewFile> file_;
    ChainWriter::Ticket ticket_ = 0;
    Instant retry_at_{};
    std::optional<Error> trouble_;
};

}  // namespace fulmar::backup
