/// Stores a follower's snapshots in a folder, as files named `snapshot-INDEX`. The newest two are kept.
///
/// A file gets that name only when all of it is on disk, so a crash leaves the earlier snapshots intact.
/// threads: the follower's. A background thread writes each snapshot.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "sequencer/client/snapshot_store.h"

namespace fulmar::drivers {

class SnapshotFolder final : public sequencer::SnapshotStore {
  public:
    /// Creates the folder if it is missing, and removes the unfinished files of processes that have died.
    /// errors: the folder cannot be created or written.
    [[nodiscard]] static Result<std::unique_ptr<SnapshotFolder>> open(std::string_view given);

    explicit SnapshotFolder(std::string path) : path_(std::move(path)) {}
    ~SnapshotFolder() override { wait(); }

    [[nodiscard]] Result<bool> load(const Taker& take) override;
    void store(std::uint64_t index, std::vector<std::byte> snapshot) override;
    [[nodiscard]] bool is_busy() const override {
        // SYNC(snapshot_folder.is_busy): acquire; pairs with the end of store(). Its error is there by then.
        return is_busy_.load(std::memory_order_acquire);
    }
    void wait() override;
    [[nodiscard]] std::string keep(const std::string& name, const std::string& text) override;
    [[nodiscard]] std::optional<Error> take_error() override;

  private:
    [[nodiscard]] Status write(const std::string& name, std::span<const std::byte> bytes) const;
    /// The names of the complete snapshots, oldest first.
    [[nodiscard]] std::vector<std::string> names() const;
    void remove_old() const;
    void set_error(Error error);

    const std::string path_;
    std::thread writer_;
    std::atomic<bool> is_busy_{false};
    std::mutex mutex_;  // guards error_, which the background thread sets
    std::optional<Error> error_;
};

}  // namespace fulmar::drivers
