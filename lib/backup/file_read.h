/// Reads a file of a backup from front to back, and checks it against its manifest.
/// threads: as StorageTask.  errors: error(), one line that names the file.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "archive/file_reader.h"
#include "backup/manifest.h"

namespace fulmar::backup {

class FileRead final : public archive::FileReader<Sha256> {
  public:
    /// The bytes that `sink` gets are not checked until the task is done.
    FileRead(archive::StorageHub& hub, const FileEntry& file, Sink sink = {})
        : FileReader(hub, file.name, kBlock, std::move(sink)), file_(file), is_listed_(true) {}
    /// Keeps the whole of a file whose hash is not known.
    FileRead(archive::StorageHub& hub, const std::string& name, std::uint64_t length_max)
        : FileReader(hub, name, kBlock, {}), file_{name, length_max}, is_listed_(false) {}

    [[nodiscard]] bool is_missing() const { return is_missing_; }

  private:
    static constexpr std::uint64_t kBlock = 1024 * 1024;

    void on_answer(port::StorageCompletion& completion) override;

    const FileEntry file_;
    const bool is_listed_;  // A manifest has given the length and the hash.
    bool is_missing_ = false;
};

}  // namespace fulmar::backup
