#include "apps/fulmar/site/machine/trial.h"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <memory>
#include <netdb.h>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/hosts.h"
#include "apps/fulmar/site/machine/local_files.h"
#include "apps/fulmar/site/machine/program_run.h"
#include "apps/fulmar/site/machine/systemd.h"
#include "apps/fulmar/site/machine/users.h"
#include "drivers/files/descriptor.h"

namespace fulmar::site::local {
namespace {

/// A copy lies at its installed path below this folder, which only root may enter.
Result<std::string> make_scratch() {
    for (const std::string parent : {"/var/tmp", "/tmp", "/usr/local/lib"}) {
        std::string path = parent + "/.fulmar-trial.XXXXXX";
        struct statvfs mount {};
        if (::statvfs(parent.c_str(), &mount) == 0 && (mount.f_flag & ST_NOEXEC) == 0 &&
            ::mkdtemp(path.data()) != nullptr) {
            return path;
        }
    }
    return fail(ErrorCode::kStorageSpace,
        "cannot try the service, since /var/tmp is full, missing or runs no programs: correct that, and deploy again");
}

/// Puts the scratch folder before each path of an item. Other paths still name the machine's own files.
std::string naming_copies(std::string text, const Service& service, const std::string& scratch) {
    for (const Item& item : service.items) {
        for (const char end : item.files.empty() ? "" : std::string_view("\"'/, \t\r\n")) {
            text = replaced(std::move(text), item.path + end, scratch + item.path + end);
        }
    }
    return text;
}

Status copy_item(const Item& item, const std::string& scratch, const auto& write_copy) {
    for (const auto& [name, file] : item.files) {
        const std::string path = scratch + item.path + (name.empty() ? "" : "/" + name);
        if (const Status written =
                write_copy(path, file.content.bytes ? *file.content.bytes : "", file.access);
            !written) {
            return fail(ErrorCode::kStorageSpace, written.error().message);
        }
    }
    return Done{};
}

/// A member's secrets must not stay on a machine where it cannot run.
Status check_own_address(const Service& member) {
    const Item& file = member.items.front();
    const auto settings =
        read_settings(Format::kToml, file.files.contains("") ? *file.files.at("").content.bytes : "", "");
    const std::string host = settings ? host_in(settings->text("members." + settings->text("id"))) : "";
    const addrinfo hints{.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM};
    addrinfo* found = nullptr;
    if (!member.ports.empty() || ::getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) {
        return Done{};
    }
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> address(found, ::freeaddrinfo);
    const drivers::Descriptor socket(::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    if (::bind(socket.get(), found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRNOTAVAIL) {
        return fail(ErrorCode::kGeneric, "it does not have the member's address " + host +
                                             ": give it that address, or install the member on its own host");
    }
    return Done{};
}

Status try_settings(const Service& service, const std::string& scratch) {
    // The service's user may not exist yet, and the programs refuse a secret that everybody can read.
    const Access for_root{Access::Readers::kGroup, name_of_group(0)};
    for (const Item& item : service.items) {
        FULMAR_TRY_VOID(
            copy_item(item, scratch, [&](const std::string& path, const std::string& bytes, const Access&) {
                return write(path,
                    item.use == Use::kSettings ? naming_copies(bytes, service, scratch) : bytes, for_root);
            }));
    }
    const bool is_member = service.kind == Service::Kind::kMember;
    const std::string name = is_member ? "fulmar-node" : "fulmard";
    const std::string beside = std::filesystem::path(own_program()).replace_filename(name);
    const Words variables =
        is_member ? variables_of(service.unit) : Words{"FULMAR_DIR=" + service.driver_dir};
    constexpr std::string_view kDir = "FULMAR_NODE_DIR=";
    std::string dir = service.data_dir;
    for (const std::string& each : variables) {
        dir = each.starts_with(kDir) ? data_dir_of(service.unit, each.substr(kDir.size())) : dir;
    }
    const auto check = [&](const std::string& file, bool checks_log, bool has_variables = true) {
        Words words{::access(beside.c_str(), X_OK) == 0 ? beside : name, "--config", file, "--print-config"};
        if (checks_log) {
            words.insert(words.end(), {"--check-log", "--dir", dir});
        }
        return run_program({.words = std::move(words),
            .variables = has_variables ? variables : Words{},
            .inherits_variables = false,
            .folder = scratch});
    };
    const std::string installed = main_file_of(service.unit);
    ProgramEnd end = check(scratch + installed, is_member);
    // If the installed file does not fit the log either, and the variables make no difference to that, the
    // member has the setting from a command line of its own.
    if (end.status != 0 && is_member && check(installed, false).status == 0) {
        const ProgramEnd before = check(installed, true);
        if (before.status != 0 && before.reason() == check(installed, true, false).reason()) {
            end = check(scratch + installed, false);
        }
    }
    return end.status == 0 ? Status(Done{}) : fail(ErrorCode::kGeneric, replaced(end.reason(), scratch, ""));
}

constexpr std::string_view kStandbyOption = "--standby-until-vote";

bool is_standby(const Service& replica) {
    return std::ranges::any_of(replica.items, [&](const Item& item) {
        return item.path == main_file_of(replica.unit) && item.files.contains("") &&
               item.files.at("").content.bytes->find(kStandbyOption) != std::string::npos;
    });
}

Status try_build(const Service& replica, const std::string& scratch) {
    const Item& build = replica.items.front();
    constexpr Account kUsualNobody{65534, 65534};
    FULMAR_TRY_VOID(copy_item(build, scratch, write));
    (void)::chmod(scratch.c_str(), 0711);  // It has no secrets.
    const std::filesystem::path copy = scratch + build.path;
    const std::string name = copy.filename();
    const std::filesystem::path program = build.files.contains("") ? copy : copy / name;
    const auto nobody = find_account("nobody");
    const auto run_with = [&](const char* option) {
        return run_program({.words = {program.string(), option},
            .inherits_variables = false,
            .folder = program.parent_path(),
            .account = nobody ? *nobody : kUsualNobody});
    };
    const ProgramEnd end = run_with("--identify");
    if (end.status == 0 && is_standby(replica) &&
        run_with("--help").output.find(kStandbyOption) == std::string::npos) {
        return fail(ErrorCode::kGeneric,
            name +
                " is too old for a standby zone: build it with this release, and add it again by `fulmar site application`");
    }
    if (end.status == 0) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "{} does not run on this machine: {}; install what it lacks for all users, such as python3-fulmar or default-jre-headless",
            name, replaced(end.reason(), scratch, "")));
}

}  // namespace

Status try_out(const Service& service) {
    if (service.kind == Service::Kind::kBackup || service.items.empty()) {
        return Done{};
    }
    FULMAR_TRY_VOID(service.kind == Service::Kind::kMember ? check_own_address(service) : Done{});
    FULMAR_TRY(scratch, make_scratch());
    Status tried = service.kind == Service::Kind::kReplica ? try_build(service, scratch)
                                                           : try_settings(service, scratch);
    std::error_code ignored;  // The trial's result says more.
    std::filesystem::remove_all(scratch, ignored);
    return tried;
}

}  // namespace fulmar::site::local
