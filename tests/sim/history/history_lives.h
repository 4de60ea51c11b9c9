/// The processes beside a sequencer that lives long: replicas, a gateway, a seeker of places, a backup and an
/// operator. threads: one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "backup/backup_run.h"
#include "backup/catalog_load.h"
#include "base/prng.h"
#include "sequencer/client/end_check.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/locator.h"
#include "sequencer/client/replica/follower_core.h"
#include "sequencer/leader/control/operator_types.h"
#include "tests/sim/history/history_oracle.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::sim {

[[nodiscard]] inline sequencer::Replica& only_replica(const Follower::Core& core) {
    return *core.services().host.replicas().front();
}

/// A replica of an application whose state is a Tally.
class TallyLife final : public SimProcess::Life, private Application {
  public:
    /// What outlives its process.
    struct Home {
        std::string application;
        FollowerOptions options;
        /// It miscounts after so many inputs that it has handled live. 0: it never does.
        std::uint64_t sick_after = 0;
        sequencer::VersionRange build{1, 1};
        /// It throws at a few of the inputs after this index.
        std::uint64_t throws_after = UINT64_MAX;
        SnapshotShelf::Files files{};
        EndReason last_end = EndReason::kNone;
        bool has_running_hash = false;
        Duration hash_cost{};   ///< of state_hash, by the clock with which the replica measures it
        bool drifts = false;    ///< Its state is wrong at a hand-over's place, before any answer shows that.
        Duration start_pace{};  ///< It takes so long for each turn until it is live.
        bool checks_snapshots = false;
    };

    TallyLife(Client& client, Home& home, HistoryOracle& oracle, HistoryWorldResult& result);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return core_.error() ? core_.error()->message : ""; }
    [[nodiscard]] bool has_reached(std::uint64_t index) const {
        return core_.is_live() && core_.index() >= index;
    }

  private:
    void on_message(const Sequenced& message, Turn& turn) override;
    void on_skipped(const Sequenced& message, Turn& turn) override { handle(message, turn, true); }
    void on_live(std::uint64_t index) override;
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override { return home_.build.oldest; }
    [[nodiscard]] Result<bool> take_older_snapshot(
        std::uint32_t /*version*/, SnapshotWriter& writer, std::size_t bytes_wanted) override {
        return take_snapshot(writer, bytes_wanted);
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override;
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override;
    [[nodiscard]] std::uint64_t state_hash() const override;
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override {
        return home_.has_running_hash ? std::optional(~state_.sum) : std::nullopt;
    }
    [[nodiscard]] Tally shown_state() const;
    void handle(const Sequenced& message, Turn& turn, bool is_skipped);
    [[nodiscard]] std::string name() const { return home_.application + "/" + home_.options.replica; }

    Home& home_;
    HistoryOracle& oracle_;
    HistoryWorldResult& result_;
    const HistoryOracle::Moment started_ = oracle_.now();
    Tally state_;
    std::uint64_t handled_live_ = 0;
    mutable Duration hashed_for_;
    Instant busy_until_;
    Follower::Core core_;
};

/// Sends bursts of inputs, and resumes by its bookmark.
class BookmarkLife final : public SimProcess::Life {
  public:
    /// `options` outlive its process, and get its bookmark.
    BookmarkLife(
        Client& client, GatewayOptions& options, int thinning, std::uint64_t seed, HistoryOracle& oracle)
        : options_(options), thinning_(thinning), oracle_(oracle), draws_(seed, 67), core_(client, options) {}

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return core_.error() ? core_.error()->message : ""; }
    void stop() override { is_stopping_ = true; }
    [[nodiscard]] bool is_done() const { return is_begun_ && core_.open_messages() == 0; }
    /// While this is set, the gateway stands still before the last step of its opening.
    void hold_opening(bool holds) { holds_opening_ = holds; }
    [[nodiscard]] bool is_held() const { return holds_opening_ && core_.knows_start() && !is_begun_; }

  private:
    GatewayOptions& options_;
    const int thinning_;
    HistoryOracle& oracle_;
    base::Prng draws_;
    Gateway::Core core_;
    InboxWitness witness_{oracle_.inboxes(), core_, options_};
    bool is_begun_ = false;
    bool is_stopping_ = false;
    bool holds_opening_ = false;
    Instant next_send_;
};

/// Asks where drawn indexes are.
class SeekerLife final : public SimProcess::Life {
  public:
    SeekerLife(
        Client& client, cluster_client::Visitor::Options options, std::uint64_t seed, HistoryOracle& oracle)
        : oracle_(oracle), draws_(seed, 71), visitor_(client, std::move(options)) {}

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return end_; }

  private:
    HistoryOracle& oracle_;
    base::Prng draws_;
    cluster_client::Visitor visitor_;
    std::optional<sequencer::Locator> locator_;
    std::uint64_t wanted_ = 0;
    Instant next_;
    std::string end_;
};

/// Asks once where the order ends.
class EndLife final : public SimProcess::Life {
  public:
    EndLife(Client& client, cluster_client::Visitor::Options options, HistoryOracle& oracle)
        : oracle_(oracle), visitor_(client, std::move(options)) {}

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return ""; }

  private:
    HistoryOracle& oracle_;
    const HistoryOracle::Moment asked_ = oracle_.now();
    cluster_client::Visitor visitor_;
    sequencer::EndCheck check_{visitor_};
};

/// A directory as one process sees it. What is under way at its end is never carried out.
struct OpenDisk {
    OpenDisk(drivers::MemoryDisk& disk, std::uint64_t seed) : storage(disk, {.seed = seed}), hub(storage) {}

    int poll() { return hub.poll(256); }

    drivers::MemoryStorage storage;
    archive::StorageHub hub;
};

/// Whether a backup's list promises the required application in this stretch.
[[nodiscard]] bool restores_required(const backup::Stretch& stretch);
/// Whether a restore to the last index would bring the required application back.
[[nodiscard]] bool ends_restorable(const backup::Catalog& catalog);

class BackupLife final : public SimProcess::Life {
  public:
    BackupLife(Client& client, cluster_client::Visitor::Options options, drivers::MemoryDisk& disk,
        port::Clock& clock, std::uint64_t seed)
        : clock_(clock),
          visitor_(client, std::move(options)),
          disk_(disk, seed),
          load_(disk_.hub, {.reads_rules = false}) {}

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override;
    /// Returns the last index in its chain.
    [[nodiscard]] std::uint64_t index() const {
        return run_ ? run_->catalog().end().value_or(sequencer::Place{}).index : 0;
    }
    /// Like a real one, a running backup knows no application's rules. Only a fresh listing is exact.
    [[nodiscard]] bool is_restorable() const { return run_ && ends_restorable(run_->catalog()); }

  private:
    port::Clock& clock_;
    cluster_client::Visitor visitor_;
    OpenDisk disk_;
    backup::CatalogLoad load_;
    std::optional<backup::BackupRun> run_;
};

/// Encodes an operator's command.
[[nodiscard]] std::vector<std::byte> sequencer_command(
    const sequencer::ControlCommand& command, Duration timeout = seconds(1));

/// Repeats a command on a member's machine, for as long as the world has one.
class CommandLife final : public SimProcess::Life {
  public:
    CommandLife(Client& client, const std::vector<std::byte>& command) : client_(client), command_(command) {}

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return ""; }

  private:
    Client& client_;
    const std::vector<std::byte>& command_;
    client::Requested<ExclusivePublication> requests_;
    Instant next_;
};

}  // namespace fulmar::sim
