/// A snapshot's file on this machine's disk. Each MiB goes to the disk while the next one is appended, and
/// append() blocks if the disk is further behind (lib/decisions/0094).
/// threads: the follower's. After its last append(), one other thread may call publish().
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "drivers/files/descriptor.h"
#include "sequencer/client/replica/snapshot_store.h"

namespace fulmar::drivers {

class DiskFile final : public sequencer::SnapshotFile {
  public:
    [[nodiscard]] static Result<std::shared_ptr<DiskFile>> open(const std::string& path);
    /// The destructor removes the file, unless it was published.
    [[nodiscard]] static Result<std::shared_ptr<DiskFile>> create(const std::string& path);
    /// Creates a file without a name, which a crash cannot leave behind.
    [[nodiscard]] static Result<std::shared_ptr<DiskFile>> create_unnamed(const std::string& folder);

    /// Takes over the descriptor. `path` appears in errors.
    DiskFile(int fd, std::string path, std::uint64_t length, bool is_unfinished)
        : fd_(fd), path_(std::move(path)), length_(length), is_unfinished_(is_unfinished) {}
    ~DiskFile() override;
    DiskFile(const DiskFile&) = delete;
    DiskFile& operator=(const DiskFile&) = delete;

    [[nodiscard]] Status append(std::span<const std::byte> bytes) override;
    [[nodiscard]] Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) const override;
    [[nodiscard]] std::uint64_t length() const override { return length_; }
    [[nodiscard]] int descriptor() const { return fd_.get(); }

    /// Syncs a file of create(), and renames it. The caller syncs the folder.
    [[nodiscard]] Status publish(const std::string& path);

  private:
    /// Starts to write the MiB that has just been completed, and waits for the one before.
    [[nodiscard]] Status flush() const;

    const Descriptor fd_;
    const std::string path_;
    std::uint64_t length_;
    bool is_unfinished_;
};

/// Returns "cannot WHAT PATH" with the text of errno.
[[nodiscard]] Unexpected<Error> file_error(const std::string& what, const std::string& path);

}  // namespace fulmar::drivers
