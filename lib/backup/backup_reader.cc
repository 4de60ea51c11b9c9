#include "backup/backup_reader.h"

#include <string>
#include <utility>

#include "backup/file_read.h"

namespace fulmar::backup {

BackupReader::BackupReader(
    archive::StorageHub& hub, const Catalog& catalog, std::int64_t from, std::int64_t until)
    : hub_(hub), catalog_(catalog), position_(from), until_(until) {
    read_ahead(from);
    has_ended_ = ahead_ == nullptr;
    if (from < until && catalog.piece_at(from) == nullptr && catalog.piece_at(from - 1) == nullptr) {
        error_ = Error{ErrorCode::kGeneric, "the backup does not hold position " + std::to_string(from) +
                                                ": `fulmar backup list` shows what it holds"};
    }
}

BackupReader::~BackupReader() = default;

void BackupReader::poll() {
    if (ahead_ == nullptr) {
        return;
    }
    ahead_->poll();
    if (has_ended_ && ahead_->is_done()) {
        ahead_.reset();
    }
}

std::optional<LogMessage> BackupReader::next() {
    while (!has_ended_) {
        if (const auto message = messages_.next()) {
            if (message->begin >= until_) {
                has_ended_ = true;
            } else if (message->end > position_) {
                position_ = message->end;
                return message;
            }
        } else if (const auto& error = messages_.error()) {
            error_ = Error{error->code, piece_->file.name + " is invalid: " + error->message};
            has_ended_ = true;
        } else if (!take_ahead()) {
            break;
        }
    }
    return std::nullopt;
}

void BackupReader::read_ahead(std::int64_t position) {
    next_piece_ = position < until_ ? catalog_.piece_at(position) : nullptr;
    ahead_ = next_piece_ == nullptr ? nullptr : std::make_unique<FileRead>(hub_, next_piece_->file);
}

bool BackupReader::take_ahead() {
    if (ahead_ != nullptr && !ahead_->is_done()) {
        return false;
    }
    if (ahead_ == nullptr || ahead_->error()) {
        error_ = ahead_ == nullptr ? std::nullopt : ahead_->error();
        ahead_.reset();
        has_ended_ = true;
        return false;
    }
    piece_ = next_piece_;
    bytes_ = std::move(ahead_->bytes());
    messages_ = PieceMessages(piece_->begin.position, bytes_);
    read_ahead(piece_->end.position);
    poll();
    return true;
}

}  // namespace fulmar::backup
