/// The applications' snapshots in a member's directory: which are there, and whether they are whole.
///
/// A file counts when its bytes had the right checksum as they arrived, or when it has been read to its end.
/// It is read soon after its arrival, after a start, soon after somebody has used it, and every hour. A file
/// that is damaged stays until a whole one replaces it.
/// threads: one owner, which polls the hub too.  errors: told to Hooks::on_error, and tried again.
/// owner: it may be destroyed only together with the storage.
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
        /// The name now stands for another file, or for none.
        std::function<void(const std::string& name)> on_changed;
    };
    enum class Holding : std::uint8_t {
        kMissing,  ///< or damaged
        kUnknown,  ///< It may be there, and has not been checked yet.
        kHeld,
    };
    /// The result of take_in().
    struct Arrival {
        bool is_done = false;
        std::optional<Error> error;
    };

    KeptFiles(archive::StorageHub& hub, Hooks hooks);

    /// The first call lists the directory, and removes what was never finished.
    void poll(Instant now);
    /// Until then, nobody may create an unfinished file.
    [[nodiscard]] bool is_ready() const { return is_ready_; }

    /// Says which snapshots the member should hold. Only these are checked, and none of them is removed.
    void want(std::span<const KeptSnapshot> snapshots);
    /// The log needs no file that is not wanted now, unless it lists it before `position`.
    void condemn_unwanted(std::int64_t position);
    /// Removes what was condemned, as far as the log has been applied. A file that is being read waits a
    /// little.
    void remove_condemned(std::int64_t applied, Instant now);

    [[nodiscard]] Holding holding(const KeptSnapshot& snapshot) const;
    [[nodiscard]] bool holds(const KeptSnapshot& snapshot) const {
        return holding(snapshot) == Holding::kHeld;
    }
    /// The same for a reader who does not say the content. It notes that the file is in use.
    [[nodiscard]] Holding use(const SnapshotKey& key, Instant now);

    /// Gives a durable file the snapshot's name. The file is removed if `arrived`, the sum of what was
    /// written to it, is not the snapshot's.
    [[nodiscard]] std::shared_ptr<const Arrival> take_in(
        std::string unfinished_name, const KeptSnapshot& snapshot, FileContent arrived);

    /// Removes an unfinished file.
    void discard(std::string unfinished_name);

    /// Returns the length of all files that have their name.  units: bytes
    [[nodiscard]] std::int64_t bytes() const;
    /// Grows whenever holding() may answer otherwise.
    [[nodiscard]] std::uint64_t revision() const { return revision_; }

  private:
    struct File {
        std::uint64_t length = 0;
        std::optional<FileContent> content{};  // as it was last read; of length 0 if it could not be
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
    std::optional<Coming> naming_;  // what changes_ is about, unless it removes condemned files

    std::unique_ptr<FileCheck> check_;
    std::optional<SnapshotKey> checked_;  // Nothing: its name has changed since the check began.
    int check_attempts_ = 0;
    Instant look_at_{};
};

}  // namespace fulmar::sequencer
