/// What the thread of a FileStorage does with a batch of requests.
///
/// Names first, in the order they came (NameQueue); then all reads and writes, those that lie side by side in
/// a file as one; then one sync is begun for each file that asked, however often it did; then what is to be
/// closed. A sync waits for the device while further batches are carried out, one at a time for a file: who
/// asks meanwhile gets the next one, so that the slower the disk, the more goes into one sync.
/// threads: one at a time. Reads, writes and syncs take no memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <sys/uio.h>
#include <unordered_map>
#include <vector>

#include "drivers/storage_file/directory.h"
#include "drivers/storage_file/io_engine.h"
#include "drivers/storage_file/name_queue.h"
#include "drivers/storage_file/slot.h"
#include "port/storage.h"
#include "port/workers.h"

namespace fulmar::drivers {

class Writer final : private IoSink {
  public:
    /// `finished` holds a slot for each of `batch_max`. `workers` may be null, see NameQueue.
    Writer(Directory directory, std::unique_ptr<IoEngine> engine, std::size_t batch_max, SlotRing& finished,
        port::Workers* workers);
    ~Writer() override;
    Writer(const Writer&) = delete;
    Writer& operator=(const Writer&) = delete;

    void carry_out(std::span<StorageSlot* const> batch);
    /// Like carry_out(), but returns the first sync instead of beginning it, or null. The caller makes that
    /// call, and passes its result to end_sync(). Other batches may be carried out meanwhile.
    [[nodiscard]] IoJob* carry_out_until_sync(std::span<StorageSlot* const> batch);
    void end_sync(IoJob& job, std::int64_t result) { on_done(job, result); }
    /// Goes on where a sync or a worker has finished. Returns work done.
    int poll();
    /// Until a sync is done, or for `patience`.
    void wait(Duration patience) { engine_->wait(patience); }
    [[nodiscard]] bool is_syncing() const { return syncs_under_way_ > 0; }
    /// Whether a request has not completed yet.
    [[nodiscard]] bool is_busy() const { return is_syncing() || !names_.is_empty(); }

  private:
    /// Of one file, or of the directory.
    struct Sync {
        IoJob job;  ///< its cookie: the file's handle, or kDirectory
        SlotList asking;
        SlotList served;  ///< by the one under way
        bool is_under_way = false;
    };
    struct File {
        std::uint32_t handle = 0;
        int fd = -1;
        std::uint64_t inode = 0;
        SlotList writes;
        Sync sync;
        SlotList closes;
        bool touched = false;
    };

    static constexpr std::size_t kDirectory = 0;  // no file's handle

    void sort_in(StorageSlot& slot);
    void sort_in_on_file(StorageSlot& slot);
    int serve_names();
    void on_opened(StorageSlot& slot, const Directory::OpenFile& opened);
    void transfer();
    void queue_writes(File& file);
    void queue(IoJob::Kind kind, int fd, std::uint64_t offset, std::span<iovec> parts, StorageSlot& first);
    /// Begins the sync that is asked for, unless one is under way.
    void begin_sync(Sync& sync);
    void close_if_asked(File& file);

    void on_done(IoJob& job, std::int64_t result) override;
    void on_read(IoJob& job, std::uint64_t count);
    void on_written(IoJob& job, std::uint64_t count);
    void on_transfer_failed(IoJob& job, int error);
    void on_synced(IoJob& job, int error);
    [[nodiscard]] bool is_unknown(const IoJob& sync) const;
    void finish_all(SlotList& list, const SystemOutcome& outcome);

    void finish(StorageSlot& slot, SystemOutcome outcome);
    void finish(StorageSlot& slot) { finish(slot, {}); }
    void touch(File& file);

    Directory directory_;
    NameQueue names_;
    std::unique_ptr<IoEngine> engine_;
    SlotRing& finished_;

    std::unordered_map<std::uint32_t, File> files_;
    std::uint32_t last_handle_ = 0;
    Sync directory_sync_;
    std::size_t syncs_under_way_ = 0;
    bool keeps_sync_ = false;  // for the caller of carry_out_until_sync()
    IoJob* kept_sync_ = nullptr;
    /// A sync of these failed: what the disk has of them is unknown, whatever the next sync would say.
    std::set<std::uint64_t> unknown_inodes_;
    bool directory_unknown_ = false;

    // Of the batch at hand; as long as it may become, from the start.
    std::vector<File*> touched_;
    SlotList reads_;
    std::vector<iovec> parts_;
    /// The first request of each transfer, by the job's cookie.
    std::vector<StorageSlot*> firsts_;
    std::vector<IoJob> jobs_;
    std::vector<IoJob> again_;
};

}  // namespace fulmar::drivers
