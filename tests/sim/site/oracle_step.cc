// What no step may do.
#include <fmt/format.h>

#include "tests/sim/site/oracle.h"

namespace fulmar::site::model {
namespace {

/// Returns whose secret a file below the site's `etc` is, or a draft of one. It is empty for other files.
std::string owner_of_secret(const std::string& file) {
    const std::string name = file.substr(file.starts_with('.') ? 1 : 0);
    const std::string first = name.substr(0, name.find('.'));
    const bool is_secret = first == "logins" || first == "members" || name.starts_with(first + ".login") ||
                           name.ends_with("key.pem") || name.ends_with("/token");
    return !is_secret                                                         ? ""
           : first == "logins" || first == "members" || is_host_folder(first) ? "the member"
                                                                              : first;
}

}  // namespace

StepOracle::StepOracle(Run& run, Cluster& cluster, Computer& computer)
    : run_(run),
      cluster_(cluster),
      computer_(computer),
      generations_(computer.generations()),
      denials_(computer.denials()) {
    // A restore stops the older clusters.
    if (!cluster.orders.empty() && cluster.orders.back().voters().size() >= 3) {
        had_quorum_ = cluster.has_quorum(cluster.orders.back());
        had_replica_ = had_quorum_ && cluster.has_live_replica(cluster.orders.back());
    }
}

/// With --supersede, the new list has the overruled ids too.
void StepOracle::check_nothing_went_back(const Denials& ended) const {
    run_.require(generations_.empty() || computer_.generations().has(generations_.last().id),
        computer_.name + " has lost its generation");
    for (const auto& [file, now] : computer_.denials()) {
        for (const std::string& peer : denials_.contains(file) ? denials_.at(file) : Denials()) {
            run_.require(now.contains(peer) || ended.contains(peer),
                fmt::format("{} on {} no longer denies {}", file, computer_.name, peer));
        }
    }
}

/// The replicas are in the group of the package's user.
void StepOracle::check_secrets() const {
    std::map<std::string, std::string> owners;  // by reader
    for (const auto& [path, node] : computer_.disk.below(places().etc())) {
        const std::string owner = owner_of_secret(path.substr(places().etc().size() + 1));
        const Access& access = node.file.access;
        if (!owner.empty() && !node.is_damaged &&
            (access.readers == Access::Readers::kEverybody ||
                access == Access{Access::Readers::kGroup, kPackageUser} ||
                owners.try_emplace(access.name, owner).first->second != owner)) {
            run_.require(false, fmt::format("others than {} can read {} on {}", owner, path, computer_.name));
        }
    }
    const Node* const log = computer_.disk.find(kLogDir);
    run_.require(
        log == nullptr || log->owner == kPackageUser, computer_.name + "'s log is not its member's alone");
}

void StepOracle::check_service_goes_on() const {
    run_.require(!had_quorum_ || cluster_.has_quorum(cluster_.orders.back()),
        "a step on " + computer_.name + " costs the quorum");
    run_.require(!had_replica_ || cluster_.has_live_replica(cluster_.orders.back()),
        "a step on " + computer_.name + " costs the last replica");
}

}  // namespace fulmar::site::model
