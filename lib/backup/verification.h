/// Reads every file that a backup's catalog names, in the order of the manifests, and checks it against its
/// manifest. A file that a pruning has recorded may be missing.
/// threads: one owner, which polls the hub too. Like a StorageTask, it is polled until it is done.
/// bounds: a few pieces in memory.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "archive/storage_hub.h"
#include "backup/catalog.h"

namespace fulmar::backup {

class FileRead;

struct Damage {
    std::string file;
    std::string text;  ///< one line that names the file, and says what to do
};

class Verification {
  public:
    /// The catalog outlives it, and does not change.
    Verification(archive::StorageHub& hub, const Catalog& catalog);
    ~Verification();

    void poll();
    [[nodiscard]] bool is_done() const { return checked_ == files_.size(); }
    /// These two show the progress.  units: bytes
    [[nodiscard]] std::uint64_t length_checked() const;
    [[nodiscard]] std::uint64_t length() const { return length_; }
    [[nodiscard]] std::size_t files() const { return files_.size(); }

    /// In the order of the manifests.
    [[nodiscard]] const std::vector<Damage>& damage() const { return damage_; }
    /// Returns the entries that are named like pieces or snapshots, and that no manifest lists.
    [[nodiscard]] std::vector<std::string> strays(std::span<const port::DirectoryEntry> entries) const;

  private:
    struct Listed {
        std::uint64_t manifest = 0;
        const FileEntry* file = nullptr;
        const Piece* piece = nullptr;
    };

    [[nodiscard]] std::optional<std::string> find_fault(const Listed& listed, FileRead& read) const;
    [[nodiscard]] bool is_as_described(const Piece& piece, std::span<const std::byte> bytes) const;

    archive::StorageHub& hub_;
    const Catalog& catalog_;
    std::vector<Listed> files_;
    std::deque<std::unique_ptr<FileRead>> reads_;  // of the files after the checked ones
    std::size_t checked_ = 0;
    std::uint64_t length_checked_ = 0;
    std::uint64_t length_ = 0;
    std::vector<Damage> damage_;
};

}  // namespace fulmar::backup
