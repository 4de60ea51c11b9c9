/// All that a plan is made from: what the folder wants, what the machines have, and what the leader says.
/// threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "apps/fulmar/site/deploy/part.h"
#include "apps/fulmar/site/description.h"

namespace fulmar::site {

struct DeployOptions {
    std::string part{};     ///< empty: all
    std::string machine{};  ///< only this one of the part's
    Words superseded{};
    bool is_dry_run = false;
    bool restarts = false;
    bool waits = true;
    /// How a message names the command, such as `prod/deploy`.
    std::string command = "deploy";
};

/// The restored logs that lie in the hosts' subfolders.
struct Copies {
    Words parts;
    LogFacts log;
};

struct Wanted {
    std::string cluster;
    Generations generations{};
    Denials denials{};
    std::vector<Part> parts{};
    std::vector<int> removed_members{};
    std::optional<Restore> restore{};
    std::optional<Copies> copies{};
    /// It is false for a subfolder that is installed alone, which says nothing of the others.
    bool is_whole_site = true;
    Words undenied{};           ///< the removed hosts whose certificates still work
    bool is_unfounded = false;  ///< See kUnfoundedFile.

    [[nodiscard]] const Part* part(const std::string& name) const;
    /// Returns whether the hosts are to run that build's application, but only other versions of it.
    [[nodiscard]] bool lacks_build(const std::string& build) const;
};

struct Target {
    std::string machine;
    Words names{};  ///< all by which the site knows it
    Words parts{};  ///< A former machine has none.
    std::optional<Survey> survey{};
    std::string failure{};  ///< why the deploy goes on without it
    /// Those that it is to run, of the parts that this deploy sends.
    std::vector<Service> services{};

    [[nodiscard]] bool answers() const { return survey.has_value() && failure.empty(); }
    /// These need an answer, and a service that was asked for.
    [[nodiscard]] const Survey& found() const {
        return survey.value();
    }  // NOLINT(bugprone-unchecked-optional-access)
    [[nodiscard]] const ServiceFacts& facts_of(const Service& service) const {
        return found().services.at(service.unit);
    }
    /// Returns the paths of the service's items that the machine has otherwise.
    [[nodiscard]] Words differing_items(const Service& service) const;
    [[nodiscard]] bool runs(const std::string& unit) const { return contains(found().running, unit); }
};

/// What a step has set going, and the next one must not overtake.
struct Awaited {
    enum class Kind : std::uint8_t { kLeader, kMember, kReplica, kBackup };

    Kind kind = Kind::kLeader;
    std::string machine{};
    Service service{};
    int member = 0;
};

/// It lasts for one deploy.
struct Progress {
    /// By machine and unit.
    std::set<std::pair<std::string, std::string>> checked;
    std::set<std::pair<std::string, std::string>> started;
    std::vector<Awaited> awaited;
    bool is_founding = false;  ///< This deploy has removed kUnfoundedFile.
};

struct Situation {
    Wanted wanted;
    DeployOptions options;
    std::vector<Target> targets;  ///< The members' hosts come first.
    std::optional<ClusterView> cluster;
    Progress progress;
    /// Leaders of two histories answer on these machines. There is no `cluster` then.
    Words rivals;

    [[nodiscard]] bool is_in_scope(const std::string& part) const {
        return options.part.empty() || options.part == part;
    }
    /// Returns null for another machine than a member's host.
    [[nodiscard]] const Part* host_on(const Target& target) const;
    /// Returns whether a machine that answers still has a member that the site has removed.
    [[nodiscard]] bool has_former_member(const Target& target) const;
    /// Returns null unless the member's host answers.
    [[nodiscard]] const Target* target_of(int member) const;
    /// Returns a host whose member knows a leader, the leader's own if it can.
    [[nodiscard]] const Target* contact() const;
    /// Returns whether only its log can tell if a takeover has left the host's member behind.
    [[nodiscard]] bool needs_log_of(const Target& target) const;
    [[nodiscard]] ClusterView::Presence presence_of(int member) const;
    [[nodiscard]] ClusterView::Work work_of(const Service& replica) const;
    /// Returns an empty text once it has happened.
    [[nodiscard]] std::string why_not_yet(const Awaited& awaited) const;
};

}  // namespace fulmar::site
