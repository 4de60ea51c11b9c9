#include "apps/fulmar/site/outcome.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <sys/file.h>

#include "apps/fulmar/command.h"
#include "base/printable.h"
#include "config/advice.h"

namespace fulmar::cli {

std::string FolderOptions::word(const std::string& file) const {
    return config::shell_word(file.empty() ? dir : (std::filesystem::path(dir) / file).string());
}

int tell(std::string_view verb, const FolderOptions& options, const Result<SiteOutcome>& outcome) {
    if (!outcome) {
        return report(verb, outcome.error());
    }
    if (options.json) {
        print_json(
            {{"pass", true}, {"folder", options.dir}, {"outcome", outcome->text}, {"next", outcome->next}});
        return kExitPass;
    }
    fmt::print("{}.{}\n", base::printable(outcome->text), outcome->next.empty() ? "" : " Next:");
    for (const std::string& command : outcome->next) {
        fmt::print("  {}\n", command);
    }
    return kExitPass;
}

void lock_folder(const FolderOptions& options) {
    if (const int lock = ::open(options.dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); lock >= 0) {
        (void)::flock(lock, LOCK_EX);
    }
}

Result<site::Site> open_site(const FolderOptions& options, site::Folder& folder) {
    if (!folder.is_site()) {
        return fail(ErrorCode::kGeneric,
            options.dir +
                " is no site that this user can read: give the folder that `fulmar init` has written");
    }
    FULMAR_TRY(cluster, drivers::read_cluster_file(options.dir));
    FULMAR_TRY_VOID(drivers::check_name("the name in cluster.toml", cluster.name));
    return site::Site(folder, std::move(cluster));
}

std::string missing_certificates(const site::Keyring& keyring) {
    std::vector<std::string> dirs = keyring.dirs();
    std::erase_if(dirs, [&](const std::string& dir) { return keyring.certificate_in(dir).has_value(); });
    return dirs.empty() ? ""
                        : fmt::format(". First put key.pem and certificate.pem of your own authority into {}",
                              fmt::join(dirs, ", "));
}

}  // namespace fulmar::cli
