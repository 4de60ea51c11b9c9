/// A cluster's member on a machine of the virtual world: its driver, its process and its disk, which are
/// killed together and started again.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "cluster_member/member.h"
#include "drivers/storage_memory/memory_disk.h"
#include "drivers/storage_memory/memory_storage.h"
#include "tests/sim/failing_storage.h"
#include "tests/sim/node.h"
#include "tests/sim/scheduler.h"
#include "tests/sim/slow_sync.h"
#include "tests/sim/storage_cable.h"

namespace fulmar::sim {

struct ClusterHostOptions {
    cluster::MemberOptions member;
    std::function<std::vector<std::unique_ptr<ClusterService>>()> make_services;
    drivers::StorageFaultSpec faults;
    Duration sync_most{};  ///< the longest that a sync takes
    Duration sync_least{};
    /// The hosts of a cluster share it. An operator repeats `fulmar cluster found` until it is true.
    std::shared_ptr<bool> is_founded = std::make_shared<bool>(false);
};

class ClusterHost final : public Actor {
  public:
    ClusterHost(Node& node, ClusterHostOptions options, std::uint64_t seed, Verdict& verdict);
    ~ClusterHost() override;

    /// Driver and member; it takes part some time after.
    void start();
    /// The machine's processes are gone; with a power cut, what its disk had not synced as well.
    void kill(const std::optional<drivers::MemoryDisk::PowerCut>& cut);
    [[nodiscard]] bool is_up() const { return process_ != nullptr; }
    /// Of a killed one: it comes back with an empty disk.
    void lose_disk();
    /// An operator edits the `[members]` of a killed one.
    void set_members(const std::vector<cluster::MemberAddress>& members) {
        options_.member.members = members;
    }
    void set_zone(const std::string& zone) { options_.member.zone = zone; }
    /// Null until its log is read.
    [[nodiscard]] cluster::Member* member() const { return is_up() ? process_->member.get() : nullptr; }
    [[nodiscard]] raft::MemberId id() const { return options_.member.id; }
    [[nodiscard]] Node& node() { return node_; }
    [[nodiscard]] drivers::MemoryDisk& disk() { return disk_; }
    /// Of its disk, from now on.
    void set_faults(const drivers::StorageFaultSpec& faults);
    /// Each sync takes between these times from now on. `most` is above 0.
    void set_sync_times(Duration least, Duration most);

    /// How far its log was ever seen durable, on this disk or on one that it lost.
    [[nodiscard]] std::int64_t durable() const { return durable_ > lost_durable_ ? durable_ : lost_durable_; }
    /// How far it ever called the log committed.
    [[nodiscard]] std::int64_t committed() const { return committed_; }
    /// How often it ended by itself.
    [[nodiscard]] std::uint64_t ended() const { return ended_; }
    /// How many of those ends were for installing a snapshot.
    [[nodiscard]] std::uint64_t installed() const { return installed_; }
    /// One count of its follower, summed over all its processes. Few processes live until a world ends.
    [[nodiscard]] std::uint64_t followed(std::uint64_t cluster::LogFollower::Counts::*what) const;

    int poll() override;

  private:
    struct Process {
        std::unique_ptr<StorageCable> storage;
        FailingStorage* faults = nullptr;  // in there
        SlowSync* syncs = nullptr;         // too
        std::unique_ptr<archive::StorageHub> hub;
        std::unique_ptr<Client> client;
        std::unique_ptr<Client> log_client;
        std::unique_ptr<cluster::MemberOpening> opening;
        std::unique_ptr<cluster::Member> member;
    };

    int poll_start(Instant now);
    void found(Instant now);
    void end_by_itself(const std::string& why);
    /// Says what it does in the consensus now, when that has changed.
    void note_part();
    [[nodiscard]] cluster::Secret draw_secret();

    Node& node_;
    ClusterHostOptions options_;
    Verdict& verdict_;
    base::Prng draws_;
    drivers::MemoryDisk disk_;
    std::unique_ptr<Process> process_;
    std::vector<std::unique_ptr<Process>> dead_;
    std::int64_t durable_ = 0;
    std::int64_t lost_durable_ = 0;
    std::int64_t committed_ = 0;
    std::uint64_t ended_ = 0;
    std::uint64_t installed_ = 0;
    Instant next_connect_;
    Instant next_found_;
    std::string part_;  // in the consensus, as it was noted last
};

/// All hosts start again with empty disks, and none of them may get a leader. It ends a world, and spares its
/// other oracles. `advance` lets time pass without them.
void try_without_disks(const std::vector<std::unique_ptr<ClusterHost>>& hosts, Verdict& verdict,
    const std::function<void(Duration)>& advance);

}  // namespace fulmar::sim
