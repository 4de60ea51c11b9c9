/// Gives one application the state with which it begins (lib/decisions/0051).
///
/// That is the newest usable snapshot of the folder or of the members. A snapshot is checked whole, and
/// against the cluster's history, before the application sees any of it. One that fails is reported, and the
/// next one is tried. Without a snapshot the application begins empty at its first place. A replica that
/// takes over fetches its snapshot while that is reaching the leader, so the log may not list it yet.
///
/// A poll does a bounded amount of work. It waits for as long as no member answers.
/// threads: one.  errors: error() is permanent.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster_client/visitor.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/application_host.h"
#include "sequencer/application/host_load.h"
#include "sequencer/client/end_check.h"
#include "sequencer/client/history_check.h"
#include "sequencer/client/locator.h"
#include "sequencer/client/replica/advice.h"
#include "sequencer/client/replica/arrival_question.h"
#include "sequencer/client/replica/snapshot_choice.h"
#include "sequencer/client/replica/snapshot_download.h"
#include "sequencer/client/replica/snapshot_store.h"

namespace fulmar::sequencer {

class ReplicaStart {
  public:
    /// They all outlive the start.
    struct Parts {
        const FollowerOptions& options;
        ApplicationHost& host;
        Replica& replica;
        const Registration& registration;  ///< Its list of snapshots may change between polls.
        SnapshotStore* store;              ///< may be null with FollowerOptions::from_start
        cluster_client::Visitor& visitor;
        cluster_client::Visitor& bulk_visitor;
    };
    struct Begun {
        Trace trace{};                            ///< where the log must be read from
        Place snapshot{};                         ///< where the loaded snapshot lies, if there is one
        std::shared_ptr<SnapshotFile> fetched{};  ///< its file, if it is from a member
        bool is_from_zero = false;                ///< the state is known to begin with the order
        std::string origin{};                     ///< for Follower::origin()
        UnseenLog unseen{};
        std::optional<KeptSnapshot>
            unlisted{};  ///< the snapshot, if the log did not list it when it was chosen
    };

    explicit ReplicaStart(const Parts& parts) : parts_(parts), arrival_(parts.bulk_visitor) {}

    /// Returns the work done.
    int poll(Instant now);

    [[nodiscard]] bool is_done() const { return stage_ == Stage::kDone; }
    /// The index of the snapshot that the next poll gives to the application, or that it has rejected.
    [[nodiscard]] std::optional<std::uint64_t> loading() const {
        return stage_ == Stage::kLoad ? std::optional(begun_.snapshot.index) : std::nullopt;
    }
    /// Says why the application has rejected it.
    [[nodiscard]] const std::string& rejection() const { return rejection_; }
    /// Its version is not active, or has no snapshot yet. The application is still empty.
    [[nodiscard]] bool is_waiting() const { return !awaited_.empty(); }
    /// Says what it waits for then.
    [[nodiscard]] const std::string& awaited() const { return awaited_; }
    /// It fetches a snapshot that another replica is still sending, which may pause for long.
    [[nodiscard]] bool follows_sender() const { return stage_ == Stage::kFetch && begun_.unlisted; }
    /// It is valid once is_done().
    [[nodiscard]] Begun& begun() { return begun_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// The log is needed from here on. It is -1 while that is not known.
    [[nodiscard]] std::int64_t position() const {
        return stage_ == Stage::kList || stage_ == Stage::kChoose || stage_ == Stage::kFindEnd ||
                       stage_ == Stage::kLocate
                   ? -1
                   : begun_.trace.position;
    }
    /// It changes whenever a part of a snapshot has been fetched or read.
    [[nodiscard]] std::uint64_t bytes_done() const { return download_ ? download_->received() : offset_; }
    /// Says how far a snapshot has been fetched, checked or loaded. It is empty in the other stages.
    [[nodiscard]] std::string progress() const;
    /// Says why the members do not answer. It is empty if nothing is known.
    [[nodiscard]] std::string why_waiting() const;

  private:
    enum class Stage : std::uint8_t {
        kList,
        kChoose,
        kHistory,
        kFetch,
        kCheck,
        kLoad,
        kFindEnd,
        kLocate,
        kDone
    };

    static constexpr std::size_t kPieceLength = std::size_t{1} << 20;
    static constexpr Duration kChooseInterval = milliseconds(1);

    void list_folder();
    [[nodiscard]] Result<SnapshotCheck::Head> read_head(const std::string& file);
    /// `arriving` is the last choice.
    void choose(const std::optional<KeptSnapshot>& arriving);
    /// Whether a state of this version at this place leads to the present rules.
    [[nodiscard]] bool may_begin_with(std::uint32_t version, const Place& place) const;
    [[nodiscard]] bool takes_over() const;
    /// Says why the replica's version may not run now, or is empty.
    [[nodiscard]] std::string why_inactive() const;
    /// The version that the replica acts as at this position.
    [[nodiscard]] std::uint32_t version_at(std::int64_t position) const;
    /// Takes the rules of the leader's last answer. Returns whether they have changed.
    [[nodiscard]] bool renew_rules();
    /// Whether the chosen snapshot was still arriving, and can no longer be listed.
    [[nodiscard]] bool is_overtaken() const;
    void begin_load();
    void on_history();
    int fetch(Instant now);
    void check();
    void load();
    /// Reads the next piece of the file. It is empty at the end.
    [[nodiscard]] Result<std::span<const std::byte>> read_piece();
    void begin_empty();
    void on_located();
    void finish_empty(const Place& first, Located located);
    /// Reports why the candidate cannot be used, and goes on to the next one.
    void reject(const SnapshotCandidate& candidate, const std::string& why);
    /// Ends the start if the file holds an application that this program does not run.
    [[nodiscard]] bool refuse_foreign(const std::string& file, const std::string& name);
    [[nodiscard]] std::string describe(const SnapshotCandidate& candidate) const;
    [[nodiscard]] bool uses_members() const {
        return parts_.registration.application != 0 && !parts_.options.from_start;
    }
    void report(const std::string& text) const;

    const Parts parts_;
    Stage stage_ = Stage::kList;
    std::vector<SnapshotCandidate> files_;
    std::vector<SnapshotCandidate> rejected_;
    SnapshotCandidate candidate_;
    Rules rules_;  // those under which the candidate is usable
    std::string awaited_;
    Instant choose_at_{};
    ArrivalQuestion arrival_;
    std::optional<HistoryCheck> history_;
    std::optional<SnapshotDownload> download_;
    std::optional<SnapshotCheck> check_;
    std::optional<HostLoad> load_;
    std::optional<EndCheck> end_;
    std::optional<Locator> locator_;
    std::shared_ptr<SnapshotFile> file_;
    std::uint64_t offset_ = 0;
    std::vector<std::byte> piece_;
    Begun begun_;
    std::string rejection_;
    std::optional<Ending> error_;
};

[[nodiscard]] inline bool has_valid_names(const FollowerOptions& options, std::string_view group) {
    return !group.empty() && std::max(group.size(), options.replica.size()) <= kSequencerNameMax;
}

/// Whether the follower tells the leader of this application. Only one that does not write may do without
/// that.
[[nodiscard]] inline bool sends_heartbeats(const FollowerOptions& options, std::string_view group) {
    return options.writes || options.registers || options.canary ||
           (!options.replica.empty() && has_valid_names(options, group));
}

}  // namespace fulmar::sequencer
