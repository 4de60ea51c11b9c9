/// Where the scripts are that make a machine ready, for messages that recommend them.
/// threads: any; reads files, so never on a data path.
#pragma once

#include <filesystem>
#include <string>

namespace fulmar::pmd_glue {

/// The script that was installed with this program, such as /usr/share/fulmar/scripts/nic, or else the one of
/// a checkout, scripts/nic.
[[nodiscard]] inline std::string script_path(const std::string& name) {
    std::error_code error;
    const auto prefix = std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
    const auto installed = prefix / "share/fulmar/scripts" / name;
    return std::filesystem::exists(installed, error) ? installed.string() : "scripts/" + name;
}

}  // namespace fulmar::pmd_glue
