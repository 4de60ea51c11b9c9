/// The files of apps/examples/bank, which the build puts into the tool.
#pragma once

#include <string_view>
#include <vector>

namespace fulmar::cli {

struct ProjectFile {
    std::string_view name;
    std::string_view text;
};

[[nodiscard]] std::vector<ProjectFile> project_files();

}  // namespace fulmar::cli
