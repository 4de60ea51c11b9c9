/// Reads the log in a backup, message by message. No byte of a piece is handed out before the whole piece has
/// been checked against its manifest.
///
///     CatalogLoad load(hub);                  // poll it until it is done
///     BackupReader reader(hub, load.catalog(), from);
///     while (!reader.is_done()) {
///         reader.poll();
///         while (const auto message = reader.next()) { ... }
///     }
///
/// threads: one owner, which polls the hub too.
/// errors: error(), which stays: a piece that is missing or changed, or a position that the backup lacks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "archive/storage_hub.h"
#include "backup/catalog.h"
#include "backup/piece_messages.h"

namespace fulmar::backup {

class FileRead;

class BackupReader {
  public:
    /// Reads the messages that end after `from` and begin before `until`. It stops at the end of the stretch
    /// that holds `from`, so it never passes a gap. The catalog outlives the reader and does not change.
    BackupReader(
        archive::StorageHub& hub, const Catalog& catalog, std::int64_t from, std::int64_t until = INT64_MAX);
    /// It must be done, or be destroyed together with the storage.
    ~BackupReader();

    /// Reads one piece ahead.
    void poll();
    /// Returns nothing if the next piece is not there yet, and at the end. The message's bytes end with the
    /// next call.
    [[nodiscard]] std::optional<LogMessage> next();
    /// No more messages are wanted. The reader is done a few polls later.
    void stop() { has_ended_ = true; }

    /// Whether it has ended and has no file open.
    [[nodiscard]] bool is_done() const { return has_ended_ && ahead_ == nullptr; }
    /// Returns the end of the last message.
    [[nodiscard]] std::int64_t position() const { return position_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    void read_ahead(std::int64_t position);
    [[nodiscard]] bool take_ahead();

    archive::StorageHub& hub_;
    const Catalog& catalog_;
    std::int64_t position_;
    const std::int64_t until_;
    const Piece* piece_ = nullptr;
    std::vector<std::byte> bytes_;
    PieceMessages messages_;
    const Piece* next_piece_ = nullptr;
    std::unique_ptr<FileRead> ahead_;
    std::optional<Error> error_;
    bool has_ended_ = false;
};

}  // namespace fulmar::backup
