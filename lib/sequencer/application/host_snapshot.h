/// Takes snapshots of an ApplicationHost's applications, as the bytes of a file:
///
///     magic:u64  version:u32  0:u32
///     length:u32  record      repeated (snapshot_schema.h)
///     0:u32  digest:u64       of everything before it
///
/// Format version 2 holds one application, and begins with a record that describes it. Version 1 holds all of
/// a host's applications. Stored snapshots may have it, and `--replay` writes it.
///
/// Replicas of the same applications write identical files at the same place in the log. The caller stores
/// the bytes, and gives the file its final name only when all of it is durable.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "sequencer/application/application_host.h"
#include "sequencer/application/snapshot_schema.h"
#include "sequencer/order/kept_snapshot.h"

namespace fulmar::sequencer {

/// Takes a snapshot in steps. Nothing may be applied until it is done. It holds about one record in memory,
/// however much the application writes in one call.
/// errors: an application has ended, has diverged, threw, or wrote a record of an invalid length, or the sink
/// has failed. The file is then unusable. The applications continue, and the next snapshot may succeed.
class HostSnapshot {
  public:
    /// Receives the next bytes of the file.
    using Sink = std::function<Status(std::span<const std::byte>)>;

    /// The fields of a snapshot's first record that the host cannot know.
    struct Origin {
        ApplicationId application = 0;  ///< 0: the application is not registered
        std::uint64_t history_high = 0;
        std::uint64_t history_low = 0;
        std::int64_t term = 0;
        /// The program may never have needed a snapshot, so its take_snapshot may be an empty stub.
        bool may_be_stub = false;
        bool is_checked = false;  ///< A fresh instance will load it, and compare its state.
    };

    /// Writes format version 1.
    explicit HostSnapshot(ApplicationHost& host);
    /// Writes format version 2.
    HostSnapshot(ApplicationHost& host, Replica& replica, const Origin& origin);

    /// Passes about kStepBytes to the sink. Returns true when the snapshot is complete.
    [[nodiscard]] Result<bool> step(const Sink& sink);
    /// Appends about kStepBytes to `file`. Returns true when the snapshot is complete.
    [[nodiscard]] Result<bool> step(std::vector<std::byte>& file);
    /// The step size is the same for all replicas, because applications may split their records by it.
    static constexpr std::size_t kStepBytes = std::size_t{64} * 1024;

    /// Describes the complete file. Format version 1 has only a place, a length and a checksum.
    [[nodiscard]] const KeptSnapshot& described() const { return described_; }
    /// The hash of the state, once it is computed. In a hand-over step() returns at that point, so that the
    /// owner can report the hash before the file is complete.
    [[nodiscard]] std::optional<std::uint64_t> state_hash() const {
        return hashes_.empty() ? std::nullopt : std::optional(hashes_.front().full);
    }
    /// After a failure, it says whether the application seems to have no real take_snapshot.
    [[nodiscard]] bool is_stub() const { return is_stub_; }
    /// Whether it has failed only because the application wrote no record and its hash has never changed.
    [[nodiscard]] bool seems_empty() const { return seems_empty_; }
    /// In a hand-over to an older version, that version. The application then writes its layout.
    [[nodiscard]] std::optional<std::uint32_t> older_reader() const;

  private:
    class ApplicationWriter;
    enum class Stage : std::uint8_t { kPrepare, kOrder, kGroup, kApplication, kEnd };

    /// A snapshot fails after so many calls without a record, because a stub may return false for ever.
    static constexpr std::size_t kEmptyCallsMax = std::size_t{1} << 16;

    [[nodiscard]] Result<bool> advance();
    /// Hashes the current application's state. Returns false while an earlier snapshot is being finished.
    [[nodiscard]] Result<bool> prepare();
    void write_head();
    void write_order();
    void write_group();
    void write_output(const Outbox::Message& message, bool is_of_timer);
    [[nodiscard]] Result<bool> write_application();
    [[nodiscard]] Status end_application();
    /// For a rehearsal, the log's next sequence number for the group. A rehearsal's own numbers may differ,
    /// so its snapshot stores this one and no outputs.
    [[nodiscard]] std::optional<std::uint64_t> rehearsed_first() const;
    [[nodiscard]] bool may_be_stub() const {
        return may_be_stub_ && !replica().states().has_real_snapshots();
    }
    [[nodiscard]] Replica& replica() const { return *replicas_[group_]; }
    [[nodiscard]] Unexpected<Error> failure(const std::string& why) const;
    template <class M, class Fill>
    void write(Fill&& fill, std::span<const std::byte> payload = {});
    void flush();

    ApplicationHost& host_;
    std::vector<Replica*> replicas_;
    std::vector<StateComparison::SnapshotHashes> hashes_;  // of the replicas that are prepared
    const bool has_head_ = false;
    const bool may_be_stub_ = false;
    const bool is_checked_ = false;
    KeptSnapshot described_;
    const Sink* sink_ = nullptr;  // during a step
    std::vector<std::byte> buffer_;
    FileChecksum checksum_;
    Stage stage_ = Stage::kPrepare;
    std::size_t group_ = 0;
    /// The first invalid record, or the sink's error. The application still finishes, so that its next
    /// snapshot starts at the beginning of its state.
    std::optional<std::string> problem_;
    bool is_stub_ = false;
    bool seems_empty_ = false;
    std::uint64_t calls_to_write_ = 0;  // calls of SnapshotWriter::write() by the current application
    std::size_t empty_calls_ = 0;       // consecutive calls of take_snapshot that wrote nothing
    std::uint64_t records_ = 0;
    std::uint64_t digest_ = 0;
};

}  // namespace fulmar::sequencer
