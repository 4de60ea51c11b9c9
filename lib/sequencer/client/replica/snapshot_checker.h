/// Verifies a snapshot before it is used, by loading it into a fresh instance of the build
/// (lib/decisions/0088). The implementation in drivers/sequencer_runtime does that in a child process.
/// threads: the follower's thread.
#pragma once

#include <functional>

#include "fulmar/application.h"
#include "sequencer/client/replica/snapshot_store.h"

namespace fulmar::sequencer {

class SnapshotChecker {
  public:
    struct Request {
        std::shared_ptr<const SnapshotFile> file{};  ///< a complete file from SnapshotStore::create()
        std::string group;
        std::uint32_t acts_as = 0;  ///< the version that has written the file
        bool is_urgent = false;     ///< Gateways wait for the result.
        /// For an older version's file, this is what Application::state_hash() must return after the load.
        std::optional<std::uint64_t> migrated_hash{};
    };
    /// A check in progress. The destructor abandons it, and does not block.
    class Check {
      public:
        virtual ~Check() = default;
        /// Empty while the check runs. An error names the cause and the remedy.
        [[nodiscard]] virtual std::optional<Status> result() = 0;
        /// Blocks until there is a result.
        virtual void wait() = 0;
    };

    virtual ~SnapshotChecker() = default;
    /// Follower::add() calls this before the application has received anything. An error ends the follower.
    [[nodiscard]] virtual Status prepare(
        const std::string& /*group*/, std::uint32_t /*version*/, Application& /*fresh*/) {
        return Done{};
    }
    /// Starts a check, and does not block. A check that cannot start has a failure as its result.
    [[nodiscard]] virtual std::unique_ptr<Check> begin(Request request) = 0;
};

/// Does a check's work: loads the file into `fresh`, which is a build of `version`, and compares the hashes.
/// `on_progress` is called before each piece of the file.
[[nodiscard]] Status load_and_compare(const SnapshotChecker::Request& request, std::uint32_t version,
    Application& fresh, const std::function<void()>& on_progress = {});

/// Shortens an application's error text, so that a remedy after it still fits into the report to the leader.
[[nodiscard]] std::string brief_cause(std::string_view words);
/// Puts the snapshot's name before a check's error.
[[nodiscard]] Error failed_check(const std::string& group, std::uint64_t index, const Error& why);

}  // namespace fulmar::sequencer
