/// Reads a whole file in blocks, to compute its length and its checksum.
/// threads: one thread, which also polls the storage.
/// errors: those of the storage.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "archive/file_reader.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

struct FileContent {
    std::uint64_t length = 0;
    std::uint64_t checksum = 0;

    [[nodiscard]] static FileContent of(const KeptSnapshot& snapshot) {
        return {snapshot.length, snapshot.checksum};
    }
    [[nodiscard]] static FileContent of(const FileChecksum& sum) { return {sum.length(), sum.value()}; }
    bool operator==(const FileContent&) const = default;
};

class FileCheck final : public archive::FileReader<FileChecksum> {
  public:
    FileCheck(archive::StorageHub& hub, std::string name)
        : FileReader(hub, std::move(name), kBlock, discard) {}

    /// The result. It is valid once the task is done without an error.
    [[nodiscard]] FileContent content() const { return {length_read(), hash()}; }

  private:
    static constexpr std::uint64_t kBlock = 256 * 1024;
};

}  // namespace fulmar::sequencer
