/// A follower's snapshots as files of a folder: `snapshot-INDEX`, of which the last two stay.
///
/// A file has that name only when all of it is on the disk, so that a crash leaves the ones before.
/// threads: the follower's; another one writes a file meanwhile.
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
    /// Makes the folder where there is none, and removes the unfinished files of processes that have died.
    /// errors: kGeneric when it cannot be written.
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
    /// Names of whole snapshots, the oldest first.
    [[nodiscard]] std::vector<std::string> names() const;
    void remove_old() const;
    void note(Error error);

    const std::string path_;
    std::thread writer_;
    std::atomic<bool> is_busy_{false};
    std::mutex mutex_;  // for error_, which the thread sets
    std::optional<Error> error_;
};

}  // namespace fulmar::drivers
