/// The log of a cluster's member on its disk: what the consensus orders to be appended, ended and cut.
///
/// It is one recording, as an archive keeps them, written out of the images of whichever publication carries
/// the log: the member's own while it leads, a leader's otherwise. Sources take turns, and the files stay
/// open between them.
///
///   is_still: nobody appends.  begin() → take(image), again and again → stop() → is_still
///   is_still                   truncate(position)                          → is_still
///
/// What follows the last whole message, half of one or padding, waits in the image until another message is
/// whole, since a log ends behind a message and what was written behind it had to be cut. Only what is too
/// long to wait is written at once.
///
/// Under Durability::kMemory no acknowledgement waits for a write. Small blocks are then gathered for two
/// milliseconds where they lie, or until the write before them is done, and are written as one.
///
/// Otherwise, after use_ring(), small blocks become durable by a write-ahead ring (ring_writer.h), and the
/// segments are synced only now and then. The catalog names the ring's generation before the first record is
/// written, and drops it with the stop position of each cut.
///
/// On disk the recording is active, so that after a crash its end is found and nothing durable is lost by an
/// old stop position. It has one only while it is being cut, from before anything is removed until all of it
/// is, and when it was closed.
///
/// threads: one owner, which polls the hub too. Takes no memory for a message.  errors: error(), which stays:
/// from then on nothing is taken nor becomes durable. It may be destroyed when it is closed, or together with
/// the Storage below, as when a process dies.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "archive/catalog_file.h"
#include "archive/recording_writer.h"
#include "archive/segment_removal.h"
#include "archive/truncation.h"
#include "cluster/log_scan.h"
#include "cluster_log/log_options.h"
#include "cluster_log/partial_writes.h"
#include "fulmar/image.h"
#include "raft/node.h"

namespace fulmar::cluster {

class RingMaking;
class RingWriter;

class LogStore {
  public:
    struct Init {
        std::unique_ptr<archive::CatalogFile> catalog;  ///< its first recording is the log
        raft::TermTable terms;
        std::int64_t end = 0;              ///< of the last whole message
        std::int64_t recorded_end = 0;     ///< of what the files hold
        std::int64_t epoch_offset_ms = 0;  ///< the time since 1970 is `now` and this
    };
    /// Made by LogOpening. Cuts what lies behind the end first, and is still then.
    LogStore(archive::StorageHub& hub, const LogOptions& options, Init init);
    ~LogStore();

    /// Makes the ring in the background, and uses it from then on. Does nothing under Durability::kMemory.
    void use_ring() { wants_ring_ = options_.durability != raft::Durability::kMemory; }
    /// Whether small blocks go through the ring now.
    [[nodiscard]] bool has_ring() const { return is_ring_on_; }
    /// Whether an attempt to make the ring has failed, and none has succeeded since.
    [[nodiscard]] bool lacks_ring() const { return ring_ == nullptr && make_ring_at_ != Instant{}; }
    /// Returns once why the ring could not be made. The log goes on without it, and tries again later.
    [[nodiscard]] std::optional<Error> take_ring_trouble() {
        return std::exchange(ring_trouble_, std::nullopt);
    }

    /// Submits what is due. Returns how much.
    int poll(Instant now);
    /// Returns when gathered blocks are to be written. Behind a write under way they wait for its completion.
    [[nodiscard]] Instant next_due() const {
        return gathered_.empty() || is_writing() ? Instant::never() : write_gathered_at_;
    }
    /// Whether poll() is needed in this turn. Otherwise it can wait for a completion, or for 100
    /// microseconds.
    [[nodiscard]] bool is_urgent() const {
        return has_submitted_ || state_ != State::kTaking || (gather_max_ == 0 && durable_ < end());
    }

    /// Nothing is appended, and nothing is under way.
    [[nodiscard]] bool is_still() const { return state_ == State::kStill; }

    /// It is appended to.
    [[nodiscard]] bool is_taking() const { return state_ == State::kTaking; }

    /// It waits for the disk, to write what it has taken or to make room for more.
    [[nodiscard]] bool is_busy() const { return is_taking() && (written_ < end() || writer_->room() == 0); }

    /// From a still log on: take() takes.
    void begin();
    /// Takes what an image holds behind the end, as it lies there; nothing of one that does not hold the end.
    /// What it holds behind written() stays as it is until it is written or the log is still: see release().
    /// Another image takes over when all of the one before is written. Returns how many blocks.
    /// errors: error(), of an image whose publication cannot carry this log.
    int take(const Image& image);
    /// Appends frames that no publication carries: padding alone, or whole messages. They stay as they are
    /// until the log is still. False: not now.
    /// errors: error(), of frames that no leader writes.
    [[nodiscard]] bool append(std::span<const std::byte> frames);
    /// Gives back an image's memory up to `applied`, or further where it lags too far behind (memory_lag),
    /// but nothing that is not written.
    void release(Image& image, std::int64_t applied) const;
    /// Returns whether a write may still read from the image's memory.
    [[nodiscard]] bool uses(const Image& image) const {
        return !is_still() && image.correlation_id() == source_id_;
    }

    /// Appends nothing more. Still when all that was taken is written and, but for Durability::kMemory,
    /// durable; the log ends at end() then. Ask for the last update() before the consensus hears of it.
    void stop();
    /// From a still log on: removes what lies behind `position`, the end of a message. Still when it is gone
    /// for good; a crash before leaves a log that ends anywhere between.
    void truncate(std::int64_t position);
    /// Removes whole segments before `position`, which is committed and which nobody reads before, in the
    /// background: whatever else happens to the log.
    void purge(std::int64_t position);
    /// Stops, and closes all files.
    void close();
    [[nodiscard]] bool is_closed() const { return state_ == State::kClosed; }

    /// What the consensus has to hear of, if there is something; its views are good until the next take().
    [[nodiscard]] std::optional<raft::LogUpdate> update();

    [[nodiscard]] std::int64_t begin_position() const { return start_position_; }
    /// Behind the last whole message that was taken.
    [[nodiscard]] std::int64_t end() const { return scan_.end(); }
    /// Behind the last whole message that survives a power cut.
    [[nodiscard]] std::int64_t durable() const { return durable_; }
    /// All before it can be read from the files.
    [[nodiscard]] std::int64_t written() const { return written_; }
    /// Grows when the log begins to be cut: what was read ahead of its files is no more what they hold.
    [[nodiscard]] std::uint64_t cuts() const { return cuts_; }
    /// The files are not to be read.
    [[nodiscard]] bool is_cutting() const { return state_ >= State::kEnding && state_ <= State::kReviving; }
    [[nodiscard]] std::int64_t recording_id() const { return recording_id_; }
    [[nodiscard]] const archive::SegmentShape& shape() const { return shape_; }
    [[nodiscard]] const LogOptions& options() const { return options_; }

    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

  private:
    enum class State : std::uint8_t {
        kStill,
        kTaking,
        kStopping,
        // A cut, in this order:
        kEnding,     ///< the catalog gets a stop position, and the writer closes its files
        kRemoving,   ///< segments that begin behind it
        kPreparing,  ///< a new writer removes what is left behind it
        kReviving,   ///< the stop position goes
        kClosing,
        kClosed,
    };

    // log_store.cc
    /// errors: one line saying why its publication cannot carry this log.
    [[nodiscard]] Status fits(const Image& image) const;
    [[nodiscard]] bool take_block(const Image& image);
    [[nodiscard]] bool write(const Image& image, std::span<const std::byte> block);
    /// The part of `block` up to which `next` has come.
    [[nodiscard]] bool submit(std::span<const std::byte> block, LogScan next);
    [[nodiscard]] bool gather(std::span<const std::byte> block);
    [[nodiscard]] bool is_writing() const {
        return writer_->written_position() < writer_->submitted_position();
    }
    [[nodiscard]] bool is_gathered_due(Instant now) const;
    /// False: the writer has no room for it now.
    bool write_gathered();
    [[nodiscard]] bool can_wait(const LogScan& next) const;
    [[nodiscard]] LogScan look_behind(const Image& image, LogScan scan) const;
    void advance();
    void fail(const Error& error);

    // log_store_ring.cc
    [[nodiscard]] int drive_ring(Instant now);
    void make_ring(Instant now);
    void take_made_ring(Instant now);
    void begin_ring(Instant now);
    void end_ring();
    [[nodiscard]] bool close_ring(Instant now);
    /// All before it survives a power cut, by the segments or by the ring. It need not be the end of a
    /// message.
    [[nodiscard]] std::int64_t safe_position() const;

    // log_store_cut.cc
    void drive(Instant now);
    void drive_cut(Instant now);
    void drive_close(Instant now);
    [[nodiscard]] bool are_tasks_over();
    [[nodiscard]] bool is_drained() const;
    void drive_purge();
    void begin_cut();
    void end_recording(Instant now);
    void set_stop(Instant now);
    void remove_segments();
    void prepare();
    void revive();

    archive::StorageHub& hub_;
    const LogOptions options_;
    std::unique_ptr<archive::CatalogFile> catalog_;
    std::int64_t recording_id_;
    archive::SegmentShape shape_;
    std::int64_t start_position_ = 0;
    const std::int64_t epoch_offset_ms_;
    State state_ = State::kStill;
    bool is_closing_ = false;

    std::unique_ptr<archive::RecordingWriter> writer_;
    std::shared_ptr<const void> source_;  // keeps memory that blocks lie in
    std::int64_t source_id_ = -1;
    LogScan scan_;  // of all that was taken
    raft::TermTable terms_;
    PartialWrites partial_;
    const std::int32_t block_max_;
    const std::int32_t hold_max_;  // behind the last whole message
    const std::int32_t lag_max_;
    const std::size_t gather_max_;         // 0: acknowledgements wait for the disk, so nothing is gathered
    std::span<const std::byte> gathered_;  // taken, and not given to the writer yet
    Instant write_gathered_at_;
    bool has_submitted_ = false;  // since the last poll
    std::int64_t written_ = 0;
    std::int64_t durable_ = 0;

    std::int64_t told_end_ = 0;
    std::int64_t told_durable_ = 0;
    bool is_told_ = false;  // what scan_ found

    bool wants_ring_ = false;
    bool is_ring_on_ = false;
    std::unique_ptr<RingMaking> ring_making_;
    Instant make_ring_at_{};
    std::optional<Error> ring_trouble_;
    std::unique_ptr<RingWriter> ring_;
    std::int64_t ring_generation_ = 0;              // the last one that the catalog was given
    archive::CatalogFile::Ticket ring_ticket_ = 0;  // of that, until the next cut

    std::unique_ptr<archive::SegmentRemoval> purge_;
    archive::CatalogFile::Ticket purge_ticket_ = 0;

    archive::CatalogFile::Ticket ticket_ = 0;
    bool has_stop_ = false;  // the catalog, on its way
    std::unique_ptr<archive::Truncation> removal_;
    std::int64_t recorded_end_ = 0;  // of what a cut has to remove
    std::uint64_t cuts_ = 0;
    std::optional<Error> error_;
};

}  // namespace fulmar::cluster
