/// Where the scripts are that make a machine ready, for messages that recommend them.
/// threads: any; reads files, so never on a data path.
#pragma once

#include <filesystem>
#include <string>

namespace fulmar::pmd_glue {

/// The script that was installed with this program or by the tarball, such as /usr/share/fulmar/scripts/nic,
/// or else the one of a checkout, scripts/nic. It is one word for a shell.
[[nodiscard]] inline std::string script_path(const std::string& name) {
    std::error_code error;
    const auto own = std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
    for (const auto& prefix : {own, std::filesystem::path("/opt/fulmar")}) {
        if (const std::string path = prefix / "share/fulmar/scripts" / name;
            std::filesystem::exists(path, error)) {
            return path.find(' ') == std::string::npos ? path : "'" + path + "'";
        }
    }
    return "scripts/" + name;
}

}  // namespace fulmar::pmd_glue
