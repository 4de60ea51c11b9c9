/// What a deploy asks a machine, and what the machine answers.
/// threads: values.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/site/deploy/service.h"
#include "apps/fulmar/site/generations.h"
#include "apps/fulmar/site/roles_text.h"

namespace fulmar::site {

/// The leader's view.
struct ClusterView {
    enum class Presence : std::uint8_t { kAway, kOtherDisk, kCatchingUp, kPresent };
    struct Member {
        int id = 0;
        std::string address;
        bool is_voter = false;
        Presence presence = Presence::kAway;
    };

    enum class Work : std::uint8_t {
        kMissing,  ///< It is not connected, is parked, or still catches up.
        kDiffers,
        kWaits,  ///< It is sound, but writes nothing until a switch, a promotion, or the end of a halt.
        kLive,
    };
    struct Application {
        std::string name;
        /// The build that nobody would replace if it went, such as bank.v1. A retired application has none.
        std::string active_build{};
        bool is_halted = false;
        std::map<std::string, Work> replicas{};
    };

    std::string history;
    int leader = 0;
    std::vector<Member> members{};
    std::vector<Application> applications{};
    Words backups{};

    [[nodiscard]] const Member* member(int id) const {
        const auto found = std::ranges::find(members, id, &Member::id);
        return found == members.end() ? nullptr : &*found;
    }
    [[nodiscard]] const Application* application(const std::string& name) const {
        const auto found = std::ranges::find(applications, name, &Application::name);
        return found == applications.end() ? nullptr : &*found;
    }
};

/// A member's directory. All but the first field are empty if no member could start from it.
struct LogFacts {
    bool has_files = false;
    Words histories{};  ///< The present one comes last.
    /// The member whose disk this is, if its own log says so. An empty member that catches up has none yet.
    std::optional<int> member{};
    std::vector<int> voters{};
    std::int64_t term = 0;  ///< the highest that it has promised
    /// The builds that are active at its end, such as bank.v1. Only a restored copy is read for them.
    Words active_builds{};
    /// The environment of the member's unit names this other directory.
    std::optional<std::string> moved_to{};
};

struct UnitState {
    bool is_running = false;
    bool is_enabled = false;
    /// The package has replaced the program that runs.
    bool is_outdated = false;
    /// It differs from that of every other start of the unit. It is empty if it is not known.
    std::string process{};
    std::string fingerprint{};  ///< from the process's environment
};

/// What a service's ports and processors need of the machine. Each text ends with the commands that help.
struct Readiness {
    Words obstacles{};
    Words advice{};  ///< It would work, but not at its best.
    bool needs_root = false;
};

struct ServiceFacts {
    UnitState state;
    Fingerprint started;                           ///< what its process has
    Fingerprint installed;                         ///< what a new one would get
    std::map<std::string, std::string> digests{};  ///< by the items' paths
    Readiness readiness{};
    std::string rejection{};  ///< why its driver does not use the files of its secure-dir
};

/// What a running member says of itself.
struct MemberFacts {
    bool is_ready = false;
    bool leads = false;
    bool knows_leader = false;
    /// Whether its log is empty. It is not known unless the member runs, and has 0.6.0 or later.
    std::optional<bool> is_empty{};
};

/// A dry run proposes this `log-mtu` for a new site whose paths all take it.
inline constexpr int kLongFrame = 8192;

struct SurveyRequest {
    std::string cluster;
    std::vector<Service> services{};  ///< Their items need no files.
    Words names{};                    ///< to resolve
    /// These take longer.
    bool asks_for_log = false;
    bool asks_for_cluster = false;
    bool asks_for_rejections = false;
    std::optional<Words> probed_hosts{};  ///< to try long frames with
};

struct Survey {
    /// Two names of one machine get the same.
    std::string identity;
    std::string programs_folder{};  ///< where `fulmar` lies
    Words package_units{};          ///< the unit files that the package has installed, by their names
    Generations generations{};
    /// All of the cluster's services that are installed.
    Words units{};
    Words running{};
    std::optional<int> member_id{};
    std::string member_address{};
    MemberFacts member{};
    /// What any of its secure-dirs denies, and what all of them do. The latter is nothing without a
    /// secure-dir.
    Denials denied_anywhere{};
    std::optional<Denials> denied_everywhere{};
    std::map<std::string, ServiceFacts> services{};  ///< by the units that were asked for
    std::map<std::string, Words> addresses{};        ///< by name
    std::string backup_history{};
    LogFacts log{};
    std::optional<ClusterView> cluster{};
    std::optional<bool> passes_long_frames{};           ///< to all probed hosts
    std::optional<std::string> loses_long_frames_to{};  ///< a probed host that only short ones reach
    std::optional<bool> has_selinux{};
};

}  // namespace fulmar::site
