/// Runs the `fulmar` tool to read the status, retire names, and check machines.
/// threads: one; each call blocks.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::perf {

class OperatorTool {
  public:
    struct Names {
        std::set<std::string> applications;
        std::set<std::string> gateways;
        std::set<std::string> running;  ///< of both kinds
    };

    /// It takes the tool beside `program`, or else that in PATH.
    OperatorTool(const std::string& program, std::string cluster_file);

    /// errors: the tool has printed why the cluster does not answer.
    [[nodiscard]] Result<Names> names() const;
    /// Returns the members' durability, or `unknown`.
    [[nodiscard]] std::string durability() const;
    /// Retires those of the names that the cluster has.  errors: one line with the commands that are still
    /// needed.
    [[nodiscard]] Status retire(const std::vector<std::string>& wanted) const;
    /// Returns the findings of `fulmar doctor` for this machine and, by ssh, for the others.
    [[nodiscard]] nlohmann::ordered_json ask_doctors(const std::string& own_driver,
        const std::vector<std::string>& machines, const std::string& their_driver) const;

  private:
    std::string tool_;
    std::string cluster_file_;
};

}  // namespace fulmar::perf
