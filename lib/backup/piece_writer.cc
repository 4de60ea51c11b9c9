#include "backup/piece_writer.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"

namespace fulmar::backup {

PieceWriter::PieceWriter(const RunParts& parts, const Place& begin, std::int64_t term, bool is_sequencer)
    : parts_(parts), is_sequencer_(is_sequencer), scan_(begin, term, is_sequencer) {}

Status PieceWriter::add(std::span<const std::byte> frames, Instant now) {
    const RunOptions& options = parts_.options;
    PieceMessages messages(end().position, frames);
    Status status = Done{};
    std::size_t length = 0;
    while (status && filling_.size() + length < options.piece_size) {
        const std::optional<LogMessage> message = messages.next();
        if (!message) {
            break;
        }
        status = scan_.take(*message);
        length += status ? message->frames.size() : 0;
    }
    // A busy log will fill the piece, and growing there would copy it once more. Untouched room takes no
    // memory.
    constexpr std::size_t kBusyPiece = std::size_t{1} << 20;
    if (filling_.size() > kBusyPiece) {
        filling_.reserve(options.piece_size + kBusyPiece);
    }
    sum_.add(frames.first(length));
    filling_.append_range(frames.first(length));
    if (is_full()) {
        cut_by(now);
    } else {
        cut_by(now + (scan_.first_news_ns() ? options.piece_interval
                                            : std::max(options.piece_interval, options.idle_interval)));
    }
    if (const auto& error = messages.error()) {
        return Unexpected{*error};
    }
    return status;
}

void PieceWriter::cut_by(Instant deadline) {
    cut_at_ = filling_.empty() ? Instant::never() : earlier(cut_at_, deadline);
}

int PieceWriter::poll(Instant now) {
    int work = 0;
    if (cut_ && ticket_ == 0 && save(*cut_, now)) {
        ticket_ = parts_.chain.append(*cut_, parts_.clock.epoch_ns());
        ++work;
    }
    if (ticket_ != 0 && parts_.chain.is_written(ticket_)) {
        ticket_ = 0;
        cut_.reset();
        ++work;
    }
    if (!cut_ && now >= cut_at_) {
        cut();
        ++work;
    }
    return work;
}

void PieceWriter::cut() {
    Piece piece = scan_.piece();
    FULMAR_ASSERT(piece.end.position - piece.begin.position == std::ssize(filling_),
        "a piece has one byte for each position");
    piece.file.length = filling_.size();
    piece.file.hash = std::exchange(sum_, {}).value();
    piece.file.name = file_name_for(piece);
    cut_news_ns_ = scan_.first_news_ns();
    scan_ = PieceScan(piece.end, piece.term, is_sequencer_);
    cut_ = std::move(piece);
    cut_bytes_.swap(filling_);
    filling_.clear();
    cut_at_ = Instant::never();
}

/// Returns true when the file is durable.
bool PieceWriter::save(const Piece& piece, Instant now) {
    if (file_ == nullptr) {
        if (now < retry_at_) {
            return false;
        }
        file_ =
            std::make_unique<NewFile>(parts_.hub, "log.new", cut_bytes_.size(), NewFile::IfExists::kReplace);
        file_->complete(piece.file.name, cut_bytes_);
    }
    file_->poll();
    if (!file_->is_done()) {
        return false;
    }
    trouble_ = std::exchange(file_, nullptr)->error();
    retry_at_ = trouble_ ? now + kRetryDelay : now;
    return !trouble_;
}

}  // namespace fulmar::backup
