/// The services and the state that all parts of one follower share. Follower::Core owns and initializes them.
/// threads: the follower's thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/assert.h"
#include "cluster_client/visitor.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/application_host.h"
#include "sequencer/client/replica/event_page.h"
#include "sequencer/client/replica/hang_watch.h"
#include "sequencer/client/replica/own_member.h"
#include "sequencer/client/replica/registration.h"
#include "sequencer/client/replica/snapshot_checker.h"
#include "sequencer/client/replica/snapshot_store.h"
#include "sequencer/client/replica/work_meter.h"

namespace fulmar::sequencer {

/// Memory for an EventPage that outlives the follower's process, and a watchdog for calls that hang.
class EventMemory {
  public:
    virtual ~EventMemory() = default;
    /// Returns the page that an earlier process has left under `key`, or a new one. Call this only once. The
    /// page lives as long as this object, which also runs a HangWatch on it.
    /// key: a digest of the build, its applications and their versions.
    [[nodiscard]] virtual Result<EventPage*> attach(std::uint64_t key, HangWatch::Subject subject) = 0;
    /// Called when the follower has learned a new list of the cluster's members.
    virtual void on_members(const std::string& /*members*/) {}
    /// How many processes the machine has killed for lack of memory, or 0 if that is not known.
    [[nodiscard]] virtual std::uint64_t memory_kills() const { return 0; }
};

struct FollowerServices {
    Client& client;
    const FollowerOptions options;
    std::unique_ptr<SnapshotStore> store;              ///< may be null with FollowerOptions::from_start
    std::optional<cluster_client::Visitor> visitor{};  ///< Both visitors exist from the first poll on.
    std::optional<cluster_client::Visitor> bulk_visitor{};
    ApplicationHost host{};
    std::unique_ptr<SnapshotChecker> checker{};  ///< null: snapshots are used without a check
    std::uint64_t seed = 0;
    std::size_t max_length = 0;  ///< 0 until the feed has arrived
    std::optional<Error> error{};
    EndReason end_reason = EndReason::kNone;
    std::unique_ptr<EventMemory> memory{};  ///< null: the follower never parks
    EventPage own_page{};
    EventPage* page = &own_page;
    /// Set while the follower is parked. The host then stays at this place, and applies nothing.
    std::optional<Place> parked{};
    /// Set while the host has applied entries after this place that may not be committed. Only the replicas'
    /// outputs may then depend on those entries.
    std::optional<Place> ahead_of{};
    OwnMember member{};
    WorkMeter work{};
    /// Whether the applications begin as writers. For a standby until its member's vote, this follows that
    /// vote until the feed is opened.
    bool writes = options.writes;

    [[nodiscard]] std::uint64_t committed_index() const { return ahead_of ? ahead_of->index : host.index(); }
    [[nodiscard]] std::int64_t committed_position() const {
        return ahead_of ? ahead_of->position : host.position();
    }

    /// Ends the follower. Only the first reason is kept.
    void end(const Ending& ending);
    void report(const Error& survived) const {
        if (options.sequencer.on_error) {
            options.sequencer.on_error(survived);
        }
    }

    /// Whether the program has asked for a folder. Otherwise it may still have one for quick starts.
    [[nodiscard]] bool has_folder() const { return has_any_folder() && !store->is_for_quick_starts(); }
    [[nodiscard]] bool has_any_folder() const { return store != nullptr && store->has_folder(); }
    /// Whether the application loads snapshots from the members, and uploads its own to them.
    [[nodiscard]] bool uses_members(const Registration& registration) const {
        return registration.application != 0 && !options.from_start;
    }
    [[nodiscard]] std::string replica_name() const {
        return options.replica.empty() ? "observer-" + std::to_string(seed % 1'000'000'000) : options.replica;
    }
    [[nodiscard]] std::string describe_missing(const std::string& what) const {
        return "no " + what + " has arrived at " + options.sequencer.channel + " from " +
               options.sequencer.members +
               "; check that the members have a [sequencer] table and a leader, were not removed, and can reach that address";
    }
};

/// How long a snapshot's upload waits for the order to confirm the replica's outputs. The wait needs a limit,
/// because a standby's outputs are never confirmed while its application has no writer.
inline constexpr Duration kOutputConfirmTimeout = seconds(2);

}  // namespace fulmar::sequencer
