/// Loads the initial state of one application (lib/decisions/0051).
///
/// That state is the newest usable snapshot, from the replica's own folder or from the members. A snapshot is
/// verified completely, and against the cluster's history, before the application sees any of it. A snapshot
/// that fails is reported, and the next one is tried. Without a snapshot the application begins empty at its
/// first place.
///
/// In a hand-over, the new version's replica fetches the old version's snapshot before the log lists it,
/// while it is still being uploaded.
///
/// A poll does a bounded amount of work. There is no timeout if no member answers.
/// threads: single-threaded.
/// errors: error() is permanent.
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
    /// All of these outlive this object.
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
        std::shared_ptr<SnapshotFile> fetched{};  ///< the snapshot's file, if it was fetched from a member
        bool is_from_zero = false;  ///< The state is known to cover the order from its beginning.
        std::string origin{};       ///< for Follower::origin()
        UnseenLog unseen{};
        std::optional<KeptSnapshot>
            unlisted{};  ///< the snapshot, if the log did not list it when it was chosen
    };

    explicit ReplicaStart(const Parts& parts) : parts_(parts), arrival_(parts.bulk_visitor) {}

    /// Returns the work done.
    int poll(Instant now);

    [[nodiscard]] bool is_done() const { return stage_ == Stage::kDone; }
    /// The index of the snapshot that is being loaded into the application, or that the application has
    /// rejected.
    [[nodiscard]] std::optional<std::uint64_t> loading() const {
        return stage_ == Stage::kLoad ? std::optional(begun_.snapshot.index) : std::nullopt;
    }
    /// Why the application has rejected the snapshot.
    [[nodiscard]] const std::string& rejection() const { return rejection_; }
    /// Whether the replica waits because its version is not active, or has no snapshot yet. The application
    /// is still empty then.
    [[nodiscard]] bool is_waiting() const { return !awaited_.empty(); }
    /// Describes what the replica waits for while is_waiting().
    [[nodiscard]] const std::string& awaited() const { return awaited_; }
    /// Whether the replica is fetching a snapshot that another replica is still uploading. Such a fetch may
    /// pause for long.
    [[nodiscard]] bool follows_sender() const { return stage_ == Stage::kFetch && begun_.unlisted; }
    /// The result of the start. It is valid once is_done().
    [[nodiscard]] Begun& begun() { return begun_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// The position from which the replica needs the log, or -1 while that is not known.
    [[nodiscard]] std::int64_t position() const {
        return stage_ == Stage::kList || stage_ == Stage::kChoose || stage_ == Stage::kFindEnd ||
                       stage_ == Stage::kLocate
                   ? -1
                   : begun_.trace.position;
    }
    /// A measure of progress, which changes whenever a part of a snapshot has been fetched or read.
    [[nodiscard]] std::uint64_t bytes_done() const { return download_ ? download_->received() : offset_; }
    /// Says how far a snapshot has been fetched, checked or loaded. It is empty in the other stages.
    [[nodiscard]] std::string progress() const;
    /// Explains why the members do not answer. It is empty if the reason is unknown.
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
    /// Picks the next snapshot to try. `arriving`, which is still being uploaded, is used only if there is no
    /// other.
    void choose(const std::optional<KeptSnapshot>& arriving);
    /// Whether the application's rules let a replica start from a state of this version at this place.
    [[nodiscard]] bool may_begin_with(std::uint32_t version, const Place& place) const;
    [[nodiscard]] bool takes_over() const;
    /// Explains why the replica's version may not run now. It is empty if the version may run.
    [[nodiscard]] std::string why_inactive() const;
    /// The version that the replica acts as at this position.
    [[nodiscard]] std::uint32_t version_at(std::int64_t position) const;
    /// Takes the rules of the leader's last answer. Returns whether they have changed.
    [[nodiscard]] bool renew_rules();
    /// Whether the chosen snapshot was still being uploaded, and the log can no longer list it.
    [[nodiscard]] bool is_overtaken() const;
    [[nodiscard]] std::string why_unusable(const SnapshotCandidate& file) const;
    void begin_load();
    void on_history();
    int fetch(Instant now);
    void check();
    void load();
    /// Reads the next piece of the file. The piece is empty at the file's end.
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
    Rules rules_;  // the rules under which the candidate was found usable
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

/// Whether the follower sends heartbeats for this application. Only a follower that does not write may omit
/// them.
[[nodiscard]] inline bool sends_heartbeats(const FollowerOptions& options, std::string_view group) {
    return options.writes || options.registers || options.canary ||
           (!options.replica.empty() && has_valid_names(options, group));
}

/// Whether the follower stays empty while another version is active, also before the first switch.
[[nodiscard]] inline bool awaits_switch(const FollowerOptions& options) {
    return options.awaits_switch || (!options.runs_beside && !options.canary && !options.replica.empty());
}

}  // namespace fulmar::sequencer
