/// How `fulmar dev` notices that an application's build has changed, since the last run or during this one.
/// threads: the main thread.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "apps/fulmar/start/dev_folder.h"
#include "apps/fulmar/start/program.h"
#include "fulmar/result.h"

namespace fulmar::cli {

/// Replays the earlier runs with this build. That changes nothing, whereas replicas that differ would leave
/// their application held. Differences that an operator has accepted do not count.
/// errors: the build cannot be started, disagrees with the log, or fails on it.
[[nodiscard]] Status check_against_log(const Program& program, const DevFolder& folder);

/// Watches the files of running programs.
class BuildWatch {
  public:
    void add(const Program& program);
    /// Returns a line of advice for each file that has changed, and stops watching those files.
    [[nodiscard]] std::vector<std::string> take_changes();

  private:
    struct Build {
        std::filesystem::file_time_type written_at;
        bool is_surely_used = false;
    };

    std::map<std::string, Build> builds_;  // by file
};

}  // namespace fulmar::cli
