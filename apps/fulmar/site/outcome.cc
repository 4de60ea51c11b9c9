#include "apps/fulmar/site/outcome.h"

#include <algorithm>
#include <array>
#include <climits>
#include <ctime>
#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>
#include <pwd.h>
#include <sys/file.h>
#include <unistd.h>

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
    // A version control system keeps no modes.
    using std::filesystem::perms;
    std::error_code unknown;
    if ((std::filesystem::status(options.dir, unknown).permissions() & perms::others_exec) != perms::none &&
        folder.has("admin.login") &&
        (std::filesystem::status(folder.shown("admin.login"), unknown).permissions() & perms::others_read) !=
            perms::none) {
        fmt::print(stderr,
            "fulmar: warning: every user can read the site's secrets: run `chmod -R go-rwx {}`\n",
            options.word());
    }
    FULMAR_TRY(opened, site::Site::open(folder));
    warn_of_routers(opened.description());
    return opened;
}

void warn_of_routers(const site::Description& described) {
    if (const std::string warning = site::router_warning(described); !warning.empty()) {
        fmt::print(stderr, "fulmar: warning: {}\n", warning);
    }
}

site::Author present_author() {
    std::array<char, HOST_NAME_MAX + 1> machine{};
    (void)::gethostname(machine.data(), machine.size() - 1);
    const passwd* const user =
        ::getpwuid(::getuid());  // NOLINT(concurrency-mt-unsafe): the tool has one thread here
    std::string name =
        fmt::format("{}@{}", user != nullptr ? user->pw_name : std::to_string(::getuid()), machine.data());
    std::ranges::replace_if(
        name, [](unsigned char each) { return each <= ' '; }, '_');
    return {std::move(name), fmt::format("{:%FT%TZ}", fmt::gmtime(std::time(nullptr)))};
}

std::string missing_certificates(const site::Keyring& keyring) {
    std::vector<std::string> dirs = keyring.dirs();
    std::erase_if(dirs, [&](const std::string& dir) { return keyring.certificate_in(dir).has_value(); });
    return dirs.empty() ? ""
                        : fmt::format(". First put key.pem and certificate.pem of your own authority into {}",
                              fmt::join(dirs, ", "));
}

}  // namespace fulmar::cli
