/// Makes the log durable with one write and one sync a commit, in a ring of records (ring_format.h).
///
/// The owner writes the same bytes to the segments, and syncs those when sync_until() asks for it. That is
/// after an interval, when half of the ring is used, and for what bypasses the ring: a batch that is too
/// long, or for which the ring has no room.
///
/// Two rules keep all before durable() in the synced segments or in the ring, without a gap:
///   a commit is written only when all before it is durable, so one is under way at a time;
///   a record is overwritten only when the synced segments hold its bytes.
///
/// threads: one owner, which polls the hub too. Takes no memory once it exists.  errors: error(), which stays;
/// nothing becomes durable any more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "archive/storage_hub.h"
#include "fulmar/error.h"
#include "fulmar/time.h"

namespace fulmar::cluster {

class RingWriter final : public archive::StorageUser {
  public:
    /// `file` is from RingMaking.  `interval`: the longest time for which only the ring holds a commit.
    RingWriter(archive::StorageHub& hub, port::FileHandle file, std::size_t length, Duration interval);

    /// Writes an empty record of a generation that the catalog does not name yet. A start knows by it that
    /// the file is its own. It must be idle.
    void mark(std::int64_t generation);
    [[nodiscard]] bool has_mark() const { return has_mark_; }
    /// Returns whether the mark is durable.
    [[nodiscard]] bool poll_mark();
    /// Begins a generation that the catalog names durably. The log goes on at `position`. It must be idle.
    void begin(std::int64_t generation, std::int64_t position);
    /// Takes the next bytes of the log: whole frames.
    void add(std::span<const std::byte> block);
    /// Submits what is due, and returns how much. The segments are durable up to `synced`.
    int poll(Instant now, std::int64_t synced);
    /// Submits no more of this generation.
    void end() {
        wanted_ = Wanted::kNothing;
        has_mark_ = false;
    }

    /// All before it survives a power cut.
    [[nodiscard]] std::int64_t durable() const { return durable_; }
    /// The segments have to be synced up to here.
    [[nodiscard]] std::int64_t sync_until() const { return sync_until_; }
    [[nodiscard]] bool is_idle() const { return under_way_ == 0 && wanted_ == Wanted::kNothing; }
    /// True: the file is closed, and nothing is under way.
    [[nodiscard]] bool close();
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

    void on_storage(port::StorageCompletion& completion) override;

  private:
    /// The request of the commit that the storage has yet to take.
    enum class Wanted : std::uint8_t { kNothing, kWrite, kSync };

    void begin_commit(Instant now, std::int64_t synced);
    [[nodiscard]] int submit_commit();
    [[nodiscard]] bool submit(port::StorageRequest request);
    void bypass();
    void ask_for_sync(Instant now, std::int64_t synced);

    archive::StorageHub& hub_;
    port::FileHandle file_;
    const Duration interval_;
    std::int64_t generation_ = 0;
    bool has_mark_ = false;
    std::int64_t position_ = 0;  // behind all that was added
    std::int64_t durable_ = 0;

    std::vector<std::int64_t> ends_;  // of the records in the file
    std::size_t next_ = 0;            // of them

    std::vector<std::byte> gathering_;  // records without their headers
    std::size_t gathered_ = 0;          // the bytes of the log in them, which end at position_
    bool is_bypassing_ = false;

    std::vector<std::byte> writing_;
    std::size_t first_ = 0;  // The commit is the records from here to next_.
    Wanted wanted_ = Wanted::kNothing;
    int under_way_ = 0;

    std::int64_t sync_until_ = 0;
    Instant sync_at_ = Instant::never();
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
