/// The leader's side of snapshot uploads: it receives a file from a replica, waits until a quorum of voters
/// holds the file, and then logs the snapshot. Other members and replicas may read the file while it arrives
/// (lib/decisions/0094). Each application has one upload at a time, or two during a hand-over.
/// threads: the member's thread.
/// errors: they are sent to the replica.
/// owner: this object may be destroyed only together with the storage.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/growing_file.h"
#include "cluster/snapshot_output.h"
#include "cluster/visit_schema.h"
#include "sequencer/snapshots/kept_files.h"
#include "sequencer/snapshots/peer_holdings.h"
#include "sequencer/snapshots/snapshot_ledger.h"

namespace fulmar::sequencer {

/// A snapshot that the leader logs when a quorum holds it.
struct PendingSnapshot {
    std::uint64_t number = 0;
    KeptSnapshot snapshot;
    bool is_arriving = false;  ///< This member leads, and is still receiving the file.

    bool operator==(const PendingSnapshot&) const = default;
};

class Uploads {
  public:
    /// An upload is abandoned when its replica has been silent for this long.
    static constexpr Duration kSenderSilenceMax = seconds(10);
    /// After this much silence, another replica of the application may replace the upload with its own.
    static constexpr Duration kSenderYieldsAfter = seconds(3);
    /// Followers fetch one file at a time. When a complete file has waited this long for a quorum, the leader
    /// stops relaying files that are still arriving.
    static constexpr Duration kWholeWaitsMax = seconds(2);

    /// What Uploads needs from the member.
    class Host {
      public:
        [[nodiscard]] virtual bool is_listed(const SnapshotKey& key) const = 0;
        /// Returns how many more bytes the disk may take for snapshots.
        [[nodiscard]] virtual std::int64_t room() const = 0;
        [[nodiscard]] virtual PeerHoldings::Spread spread(std::uint64_t number) const = 0;
        /// Returns the end of what the leader has appended.
        [[nodiscard]] virtual std::int64_t appended() const = 0;
        [[nodiscard]] virtual std::int64_t applied() const = 0;

      protected:
        ~Host() = default;
    };
    struct Sender {
        std::uint64_t visitor_id = 0;
        std::string_view replica{};
        std::span<const std::byte> principal{};
        std::string_view peer{};
    };
    /// A SnapshotProgress, or a fault with its text.
    struct Answer {
        cluster::VisitFault fault = cluster::VisitFault::kNone;
        std::string text{};
        std::uint64_t received = 0;
        bool is_kept = false;
    };
    using Reply = std::function<void(const Answer&)>;

    Uploads(archive::StorageHub& hub, KeptFiles& files, SnapshotLedger& ledger, const Host& host)
        : hub_(hub), files_(files), ledger_(ledger), host_(host) {}

    // A replica's requests (order/transfer_schema.h).
    [[nodiscard]] Answer offer(const KeptSnapshot& snapshot, const Sender& sender, Instant now);
    /// Takes a part of the file. `reply` is called exactly once, possibly later, when the disk has caught up.
    void part(const SnapshotKey& key, const Sender& sender, std::uint64_t offset,
        std::span<const std::byte> bytes, Instant now, Reply reply);
    [[nodiscard]] Answer finish(const SnapshotKey& key, const Sender& sender, Instant now);

    void poll(Instant now);
    /// Abandons all uploads. Call this when the member stops leading, or leads in another term.
    void abandon_all();

    /// Returns the snapshot of an upload that is under way, or null.
    [[nodiscard]] const KeptSnapshot* under_way(const SnapshotKey& key) const;
    /// Returns the file of an upload that the leader does not hold yet, or null.
    [[nodiscard]] std::shared_ptr<const cluster::GrowingFile> arriving(const SnapshotKey& key) const;
    /// Returns whether followers may start or continue to fetch a file that arriving() has returned.
    [[nodiscard]] bool may_relay(const cluster::GrowingFile& file) const;
    /// Appends the snapshots that followers should fetch, complete files first. An upload stays in this list
    /// until it ends, because a follower removes files that are not listed, and its copy may already have
    /// counted for the quorum.
    void list_pending(std::vector<PendingSnapshot>& into) const;
    /// Returns whether a SnapshotKept entry has been appended, but not applied yet.
    [[nodiscard]] bool is_logging() const;
    /// Returns the bytes of all uploads whose files still have a temporary name.
    [[nodiscard]] std::int64_t unnamed_bytes() const;

  private:
    enum class Stage : std::uint8_t { kReceiving, kSyncing, kNaming, kSpreading, kLogged, kEnded };
    struct Upload {
        std::uint64_t number = 0;
        KeptSnapshot snapshot{};
        std::uint64_t visitor_id = 0;
        std::string replica{};
        std::vector<std::byte> principal{};
        std::string peer{};
        Stage stage = Stage::kReceiving;
        Instant since{};  // when the sender last sent something, or when the stage began
        std::uint64_t received = 0;
        FileChecksum checksum{};
        std::shared_ptr<cluster::GrowingFile> file{};
        std::unique_ptr<cluster::SnapshotOutput> output{};
        std::vector<Reply> waiting{};  // replies that wait for the disk
        std::shared_ptr<const KeptFiles::Arrival> arrival{};
        std::int64_t logged_until = 0;
        Answer result{};  // set in the stage kEnded

        [[nodiscard]] bool is_active() const { return stage != Stage::kEnded; }
        [[nodiscard]] Answer progress() const { return is_active() ? Answer{.received = received} : result; }
    };

    [[nodiscard]] Upload* find(const SnapshotKey& key, const Sender& sender);
    [[nodiscard]] const Upload* find_active(const SnapshotKey& key) const;
    [[nodiscard]] Answer without_upload(const SnapshotKey& key) const;
    [[nodiscard]] Answer make_way(const KeptSnapshot& snapshot, const Sender& sender, Instant now);
    void advance(Upload& upload, Instant now);
    void write(Upload& upload, Instant now);
    void log(Upload& upload, Instant now);
    void end(Upload& upload, Answer result);

    archive::StorageHub& hub_;
    KeptFiles& files_;
    SnapshotLedger& ledger_;
    const Host& host_;
    std::list<Upload> uploads_;  // the newest first
    std::uint64_t last_number_ = 0;
    Instant now_{};
};

}  // namespace fulmar::sequencer
