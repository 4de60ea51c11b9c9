/// Stores a follower's snapshots in a folder, as files named `snapshot-INDEX`. The newest two are kept. A
/// follower with several applications adds a suffix for each. One process at a time uses a folder.
///
/// A file gets that name only when all of it is on disk, so a crash leaves the earlier snapshots intact.
/// threads: the follower's. A background thread syncs each snapshot.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "drivers/files/descriptor.h"
#include "drivers/sequencer_runtime/disk_file.h"
#include "sequencer/client/replica/snapshot_store.h"

namespace fulmar::drivers {

class SnapshotFolder final : public sequencer::SnapshotStore {
  public:
    /// Creates the folder if it is missing, locks it, and removes the unfinished files of dead processes.
    /// errors: the folder cannot be created or written, or another process uses it.
    [[nodiscard]] static Result<std::unique_ptr<SnapshotFolder>> lock(std::string_view given);
    /// Returns the folder for the quick starts of a replica that `deploy` has installed, or else null. It
    /// lies in the unit's StateDirectory.  errors: those of lock().
    [[nodiscard]] static Result<std::unique_ptr<SnapshotFolder>> of_unit(std::uint32_t version);
    /// Returns a store without a folder. Its files have no names, and lie in TMPDIR or else in /var/tmp.
    [[nodiscard]] static std::unique_ptr<SnapshotFolder> temporary();

    /// Takes over the folder's descriptor, which is -1 for temporary files.
    SnapshotFolder(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
    ~SnapshotFolder() override;
    SnapshotFolder(const SnapshotFolder&) = delete;
    SnapshotFolder& operator=(const SnapshotFolder&) = delete;

    [[nodiscard]] Result<std::shared_ptr<sequencer::SnapshotFile>> create() override;
    [[nodiscard]] bool has_folder() const override { return fd_.is_open(); }
    [[nodiscard]] bool is_for_quick_starts() const override { return is_for_quick_starts_; }
    /// The lowest index comes first.
    [[nodiscard]] std::vector<std::string> names() const override;
    [[nodiscard]] std::string path_of(const std::string& name) const override { return path_ + "/" + name; }
    [[nodiscard]] Result<std::shared_ptr<sequencer::SnapshotFile>> open(const std::string& name) override;
    void set_aside(const std::string& name) override;
    void store(
        std::shared_ptr<sequencer::SnapshotFile> file, std::uint64_t index, std::string_view suffix) override;
    [[nodiscard]] bool is_busy() const override {
        // SYNC(snapshot_folder.is_busy): acquire; pairs with the end of store(). Its error is there by then.
        return is_busy_.load(std::memory_order_acquire);
    }
    void wait() override;
    [[nodiscard]] std::optional<Error> take_error() override;
    [[nodiscard]] Result<std::string> keep(const std::string& name, const std::string& text) override;

  private:
    [[nodiscard]] Result<std::shared_ptr<DiskFile>> create_unfinished();
    [[nodiscard]] Status publish(DiskFile& file, const std::string& name) const;
    /// Keeps `newest` and the highest of the other files with its suffix.
    void remove_old(const std::string& newest) const;

    const std::string path_;
    const Descriptor fd_;
    bool is_for_quick_starts_ = false;
    std::uint64_t created_ = 0;
    std::thread writer_;
    std::atomic<bool> is_busy_{false};
    std::optional<Error> error_;  // belongs to the background thread while is_busy_ is set
};

}  // namespace fulmar::drivers
