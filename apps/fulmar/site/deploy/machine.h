/// The installer's interface to a machine's files, users and services. The simulator has a model of it.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "apps/fulmar/site/deploy/step.h"

namespace fulmar::site {

enum class Control : std::uint8_t {
    kReadUnits,  ///< It names no unit.
    kEnable,     ///< and start
    kDisable,    ///< and stop; a unit that does not exist is no error
    kStart,
    kStop,
    kRestart,
    kReload,
};

/// What becomes of a sealed frame of kLongFrame on a path.
enum class LongFrames : std::uint8_t {
    kUnsure,  ///< It goes in fragments, or the host answers nothing.
    kPass,
    kAreLost,
};

/// Paths are absolute, and links are followed. Nothing survives a power cut before it is synced, and nothing
/// below /run does at all.
class Machine {
  public:
    Machine() = default;
    Machine(const Machine&) = delete;
    Machine& operator=(const Machine&) = delete;
    virtual ~Machine() = default;

    [[nodiscard]] virtual std::string identity() = 0;
    [[nodiscard]] virtual std::string programs_folder() = 0;
    /// Runs `work` while no other deploy of the cluster looks at the machine or changes it.
    [[nodiscard]] virtual Status locked(const std::string& cluster, const std::function<Status()>& work) = 0;

    /// Returns the sorted names in a folder, or nothing if the path is no folder.
    [[nodiscard]] virtual std::optional<Words> names_in(const std::string& path) = 0;
    /// Returns a file without its bytes, or nothing if the path does not exist. A folder has no hash, and
    /// counts as executable for everybody if its owner and mode are right.
    [[nodiscard]] virtual std::optional<File> look_at(const std::string& path) = 0;
    /// Returns the name of its user, or an empty text if the path does not exist.
    [[nodiscard]] virtual std::string owner_of(const std::string& path) = 0;
    /// Returns an empty text if it cannot be read.
    [[nodiscard]] virtual std::string read(const std::string& path) = 0;
    /// Makes a new file, and the folders above it. Everybody may enter those.
    [[nodiscard]] virtual Status write(
        const std::string& path, const std::string& bytes, const Access& access) = 0;
    /// Makes a new file with the owner and the access of `model`.
    [[nodiscard]] virtual Status write_like(
        const std::string& path, const std::string& bytes, const std::string& model) = 0;
    /// Makes a folder that only root may enter, and those above it as write() does.
    [[nodiscard]] virtual Status make_private_folder(const std::string& path) = 0;
    [[nodiscard]] virtual Status write_piece(const std::string& folder, const Piece& piece) = 0;
    /// Gives a folder and its files to that user alone.
    [[nodiscard]] virtual Status give(const std::string& folder, const std::string& user) = 0;
    /// Syncs a file, or a folder with all that is in it.
    [[nodiscard]] virtual Status sync(const std::string& path) = 0;
    /// Renames in one step within a folder, removes what had the new name, and syncs the folder.
    [[nodiscard]] virtual Status replace(const std::string& from, const std::string& to) = 0;
    /// Removes a file, a folder, or a link with the hidden folder beside it that it names, and syncs the
    /// folder above. A missing one is no error.
    [[nodiscard]] virtual Status remove(const std::string& path) = 0;

    /// Adds a system user with a group of the same name, unless it exists.
    [[nodiscard]] virtual Status add_user(const std::string& name) = 0;
    [[nodiscard]] virtual UnitState state_of(const std::string& unit) = 0;
    /// Returns the value that a unit's environment has for a variable, or an empty text.
    [[nodiscard]] virtual std::string variable_of(const std::string& /*unit*/, std::string_view /*name*/) {
        return "";
    }
    /// Waits until systemd has done it.
    [[nodiscard]] virtual Status control(Control what, const std::string& unit) = 0;

    [[nodiscard]] virtual Words resolve(const std::string& name) = 0;
    [[nodiscard]] virtual LongFrames probe_path(const std::string& ip_address) = 0;
    [[nodiscard]] virtual Readiness readiness_for(const Service& service) = 0;
    /// Lets the service's program read copies of its files, as a user without rights if it is a replica.
    /// errors: kStorageSpace if the copies cannot be made, which says nothing of the service.
    [[nodiscard]] virtual Status try_out(const Service& service) = 0;
    /// The member may be running.
    [[nodiscard]] virtual LogFacts log_in(const std::string& dir) = 0;
    /// Returns an empty text if the backup has none yet.
    [[nodiscard]] virtual std::string history_of_backup(const std::string& dir) = 0;
    // These ask a service that runs.
    /// Waits until the driver has seen the last change of its secure-dir.
    [[nodiscard]] virtual std::string rejection_of(const Service& service) = 0;
    [[nodiscard]] virtual MemberFacts facts_of(const Service& member) = 0;
    /// Returns nothing unless a leader serves and answers.
    [[nodiscard]] virtual std::optional<ClusterView> ask_leader(const Service& member) = 0;
    /// Gives a step's command through that step's member. It need not have taken effect yet.
    [[nodiscard]] virtual Status command(const Step& step) = 0;
};

}  // namespace fulmar::site
