/// An operator who knows nothing but the words of the status, and follows the first remedy that they name.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "tests/sim/bugs/bugs_counts.h"
#include "tests/sim/cluster_host.h"

namespace fulmar::sim {

class ObedientOperator {
  public:
    /// What it can do besides giving commands. Each returns false if there is nothing to do.
    struct Means {
        std::function<bool(std::uint32_t process)> kill;
        std::function<bool()> correct_build;
        std::function<bool()> restart_replicas;
        std::function<bool(const std::string& replica)> end_replica;
    };

    ObedientOperator(const WorldTime& time, Verdict& verdict, BugCounts& counts, Means means)
        : time_(time), verdict_(verdict), counts_(counts), means_(std::move(means)) {}

    /// Reads the leader's status, and may act on it.
    void look(ClusterHost& leading);
    /// It does nothing for so long.
    void leave_for(Duration absence) { idle_until_ = time_.now + absence; }
    /// It repeats this command while there is no remedy to follow. An empty one ends that.
    void plan(std::string command) { planned_ = std::move(command); }
    /// Returns a line of the last status about the application, or nothing.
    [[nodiscard]] std::string worry() const { return seen_.empty() ? "" : seen_.begin()->first; }

  private:
    /// Returns false if the line names nothing that it can do.
    bool follow(const std::string& line, ClusterHost& leading);
    /// command: the words after `fulmar sequencer`.
    bool paste(const std::string& command, ClusterHost& leading);

    const WorldTime& time_;
    Verdict& verdict_;
    BugCounts& counts_;
    const Means means_;
    std::map<std::string, Instant> seen_;     // the lines of the last status, and since when each stands
    std::map<std::string, Instant> refused_;  // commands, and when each is worth another try
    bool is_told_to_correct_ = false;
    std::string planned_;
    Instant idle_until_;
    Instant answer_due_;
    const cluster::Member* commanded_ = nullptr;  // It has yet to answer.
};

}  // namespace fulmar::sim
