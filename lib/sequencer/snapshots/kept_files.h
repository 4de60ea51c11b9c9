/// Tracks the applications' snapshot files in a member's directory: which exist, and whether they are intact.
///
/// The member holds a snapshot once the file's checksum has matched, either on arrival or when read back.
/// Each file is read back every hour. It is also read back soon after its arrival, after the member's start,
/// and after a reader has used it. A damaged file stays until an intact one replaces it.
/// threads: one thread, which also polls the StorageHub.
/// errors: they go to Hooks::on_error, and the operation is retried.
/// owner: this object may be destroyed only together with the storage.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "archive/directory_listing.h"
#include "cluster/name_changes.h"
#include "fulmar/time.h"
#include "sequencer/snapshots/file_check.h"
#include "sequencer/snapshots/snapshot_key.h"

namespace fulmar::sequencer {

class KeptFiles {
  public:
    struct Hooks {
        std::function<void(const Error&)> on_error;
        /// Called when the file of this name was replaced or removed.
        std::function<void(const std::string& name)> on_changed;
    };
    enum class Holding : std::uint8_t {
        kMissing,  ///< The file is absent or damaged.
        kUnknown,  ///< The file may be there, but has not been verified yet.
        kHeld,
    };
    /// The result of take_in().
    struct Arrival {
        bool is_done = false;
        std::optional<Error> error;
    };

    KeptFiles(archive::StorageHub& hub, Hooks hooks);

    /// Advances renames, removals and checks. The first call lists the directory, and removes unfinished
    /// files.
    void poll(Instant now);
    /// Whether the directory has been listed and cleaned. Nobody may create an unfinished file before that.
    [[nodiscard]] bool is_ready() const { return is_ready_; }

    /// Sets the snapshots that the member should hold. Only these are verified, and none of them is removed.
    void want(std::span<const KeptSnapshot> snapshots);
    /// Marks all files that are not wanted now for removal. They stay until the log is applied up to
    /// `position`, since an entry before that may still list them.
    void condemn_unwanted(std::int64_t position);
    /// Removes marked files once the log is applied up to their mark. The removal of a file that is being
    /// read is delayed for a while.
    void remove_condemned(std::int64_t applied, Instant now);

    [[nodiscard]] Holding holding(const KeptSnapshot& snapshot) const;
    [[nodiscard]] bool holds(const KeptSnapshot& snapshot) const {
        return holding(snapshot) == Holding::kHeld;
    }
    /// Like holding(), for a reader that names only the snapshot's key. It also marks the file as in use.
    [[nodiscard]] Holding use(const SnapshotKey& key, Instant now);

    /// Renames a durable file to the snapshot's name. The file is removed instead if `arrived`, the length
    /// and checksum of what was written, differs from the snapshot's.
    [[nodiscard]] std::shared_ptr<const Arrival> take_in(
        std::string unfinished_name, const KeptSnapshot& snapshot, FileContent arrived);

    /// Removes an unfinished file.
    void discard(std::string unfinished_name);

    /// Returns the total length of all files that have their final name.
    /// units: bytes
    [[nodiscard]] std::int64_t bytes() const;
    /// A counter that grows whenever the result of holding() may have changed.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }

  private:
    struct File {
        std::uint64_t length = 0;
        std::optional<FileContent> content{};  // as last read; its length is 0 if the read failed
        std::optional<FileContent> wanted{};
        Instant check_at{};
        std::optional<std::int64_t> condemned_at{};
        Instant used_until{};
        std::optional<Instant> spared_since{};
    };
    struct Coming {
        std::string name;
        KeptSnapshot snapshot;
        std::shared_ptr<Arrival> arrival;
    };

    void list(Instant now);
    void poll_changes(Instant now);
    void name_next();
    void poll_check(Instant now);
    void judge(const FileCheck& check, Instant now);
    void report(const Error& error) const;

    archive::StorageHub& hub_;
    const Hooks hooks_;
    std::unique_ptr<archive::DirectoryListing> listing_;
    Instant list_at_{};
    bool is_listed_ = false;
    bool is_ready_ = false;
    std::map<SnapshotKey, File> files_;
    std::uint64_t revision_ = 0;

    std::list<Coming> coming_;
    std::unique_ptr<cluster::NameChanges> changes_;
    std::optional<Coming> naming_;  // the file that changes_ renames or discards, if any

    std::unique_ptr<FileCheck> check_;
    std::optional<SnapshotKey> checked_;  // the file that check_ reads; empty if it was replaced meanwhile
    int check_attempts_ = 0;
    Instant look_at_{};
};

}  // namespace fulmar::sequencer
