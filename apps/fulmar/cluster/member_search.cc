#include "apps/fulmar/cluster/member_search.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/cluster_option.h"
#include "apps/fulmar/command.h"
#include "apps/fulmar/host_check.h"
#include "apps/watch/driver_view.h"
#include "base/printable.h"
#include "cluster/error_file.h"
#include "config/advice.h"
#include "fulmar/client.h"
#include "layout/cnc.h"
#include "layout/link_counters.h"

namespace fulmar::cli {

namespace {

/// The kind of data that a verb reads. The default directory wins if it has such data.
enum class Sought : std::uint8_t {
    kDriverFiles,  ///< of a driver that runs or has ended
    kDriver,       ///< one that runs
    kMember,
    kMembersLog,
    kMembersSecureDir,
};

struct SearchingVerb {
    std::string_view name;
    Sought sought;
    const char* option = "--dir";  ///< The search fills it in.
    const char* unless = nullptr;  ///< With this option the verb does not search.
    bool takes_ended = false;      ///< If no member runs, it reads the files that one has left.
    bool goes_on = false;          ///< It has other work, so a search that fails does not end it.

    [[nodiscard]] bool needs_member() const { return sought >= Sought::kMember; }
    [[nodiscard]] bool takes_driver_dir() const { return sought <= Sought::kMember; }
    [[nodiscard]] bool is_positional() const { return option[0] != '-'; }
};

constexpr auto kSearchingVerbs = std::to_array<SearchingVerb>({
    {.name = "status", .sought = Sought::kMember, .takes_ended = true},
    {.name = "cluster status", .sought = Sought::kMember},
    {.name = "cluster members", .sought = Sought::kMember},
    {.name = "sequencer status", .sought = Sought::kMember},
    {.name = "report", .sought = Sought::kMember, .takes_ended = true, .goes_on = true},
    {.name = "top", .sought = Sought::kDriver, .takes_ended = true},
    {.name = "archive list", .sought = Sought::kDriver, .unless = "--archive"},
    {.name = "doctor", .sought = Sought::kDriverFiles, .goes_on = true},
    {.name = "stat", .sought = Sought::kDriverFiles},
    {.name = "streams", .sought = Sought::kDriverFiles},
    {.name = "channels", .sought = Sought::kDriverFiles},
    // An exporter may start before its driver, and must not serve another one instead.
    {.name = "metrics", .sought = Sought::kDriverFiles, .unless = "--http"},
    {.name = "fault", .sought = Sought::kDriverFiles, .unless = "SPEC"},
    {.name = "errors", .sought = Sought::kDriverFiles, .takes_ended = true},
    {.name = "history", .sought = Sought::kDriverFiles, .takes_ended = true},
    {.name = "loss", .sought = Sought::kDriverFiles, .takes_ended = true},
    {.name = "log", .sought = Sought::kDriverFiles, .unless = "FILE", .takes_ended = true},
    {.name = "cluster log", .sought = Sought::kMembersLog, .option = "DIR"},
    {.name = "cluster verify", .sought = Sought::kMembersLog, .option = "DIR"},
    {.name = "sequencer log",
        .sought = Sought::kMembersLog,
        .option = "--member-dir",
        .unless = "--backup-dir"},
    {.name = "secure status", .sought = Sought::kMembersSecureDir, .option = "DIR"},
});

/// The running verb, if it may search.
const SearchingVerb* g_searching_verb = nullptr;

CLI::App& verb_named(CLI::App& app, std::string_view name) {
    const std::size_t space = name.find(' ');
    CLI::App& outer = *app.get_subcommand(std::string(name.substr(0, space)));
    return space == std::string_view::npos ? outer : verb_named(outer, name.substr(space + 1));
}

bool has_option_given(const CLI::App& verb, const char* name) {
    const CLI::Option* const option = name != nullptr ? verb.get_option_no_throw(name) : nullptr;
    return option != nullptr && option->count() > 0;
}

bool has_dir_variable() {
    return std::ranges::any_of(std::array{"FULMAR_DIR", "AERON_DIR"}, [](const char* name) {
        const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing changes it
        return value != nullptr && *value != 0;
    });
}

bool directory_has(const std::string& dir, std::string_view file) {
    return ::access(fmt::format("{}/{}", dir, file).c_str(), F_OK) == 0;
}

bool has_had_member(const std::string& dir) {
    return directory_has(dir, cluster::kErrorFileName);
}

/// If this user may not even enter a directory, only the name that a deployment gives it shows a member.
bool has_closed_member(const std::string& dir) {
    return ::access(fmt::format("{}/{}", dir, layout::kCncFileName).c_str(), R_OK) != 0 && errno == EACCES &&
           (has_had_member(dir) || std::filesystem::path(dir).filename().string().starts_with("fulmar-node"));
}

/// A variable may name the driver of the user's programs, which does not keep a verb from finding a member.
bool keeps_default(const SearchingVerb& verb, const std::string& dir) {
    if (verb.needs_member()) {
        return is_member_running(dir) || (has_dir_variable() && has_had_member(dir));
    }
    return has_dir_variable() || (verb.sought == Sought::kDriver ? is_driver_running(dir)
                                                                 : directory_has(dir, layout::kCncFileName));
}

/// Returns the members that run, or else those that are closed to this user, or else those that have ended.
std::vector<std::string> members_to_choose_from(const SearchingVerb& verb, const std::string& usual) {
    std::vector<std::string> found = shared_directories(is_member_running);
    if (found.empty()) {
        found = shared_directories(has_closed_member);
    }
    if (found.empty() && verb.takes_ended && !has_dir_variable() &&
        !directory_has(usual, layout::kCncFileName)) {
        found = shared_directories(has_had_member);
    }
    return found;
}

/// Returns the value of the verb's option that names the member whose driver is in `dir`.
Result<std::string> option_for_member(const SearchingVerb& verb, const std::string& dir) {
    const auto refuse = [&dir](const std::string& why) {
        return fail(ErrorCode::kGeneric, fmt::format("this machine's member in {} {}", dir, why));
    };
    if (has_closed_member(dir)) {
        return refuse(
            "is closed to this user: run the command as the member's user, or join its group, which needs the member's umask 007");
    }
    if (verb.takes_driver_dir()) {
        return dir;
    }
    FULMAR_TRY(driver, watch::DriverView::open(dir));
    if (verb.sought == Sought::kMembersSecureDir) {
        const auto folder = driver.counters().find(layout::counter_type::kLinkFolder, 0);
        if (!folder) {
            return refuse("has no `secure-dir`: name a folder as DIR");
        }
        return driver.counters().label(*folder).substr(layout::kLinkLabelStart.size());
    }
    const std::vector<std::filesystem::path> logs = HostCheck(driver.cnc().pid()).data_directories();
    if (logs.size() != 1) {
        return refuse(
            fmt::format("does not show this user where its log is: give the `dir` of its configuration as {}",
                verb.option));
    }
    return logs.front().string();
}

Error several_members(const SearchingVerb& verb, const std::vector<std::string>& dirs) {
    std::vector<std::string> choices;
    for (const std::string& dir : dirs) {
        const auto value = verb.takes_driver_dir() ? Result<std::string>(dir) : option_for_member(verb, dir);
        choices.push_back(value ? fmt::format("{} {}", verb.option, config::shell_word(*value))
                                : fmt::format("the {} of the one in {}", verb.option, dir));
    }
    return {ErrorCode::kGeneric, fmt::format("this machine has {} members: name one, with {}", dirs.size(),
                                     fmt::join(choices, " or "))};
}

void tell_member_once(const SearchingVerb& verb, const std::string& dir) {
    static std::string told;
    if (std::exchange(told, dir) != dir) {
        fmt::print(stderr, "fulmar {}: asking this machine's member in {}{}\n", verb.name,
            base::printable(config::shell_word(dir)), is_driver_running(dir) ? "" : ", which is not running");
    }
}

/// The files that a driver has left long ago must not pass for those of the member.
void tell_of_passed_member(const SearchingVerb& verb, const std::string& usual) {
    if (has_dir_variable() || !watch::DriverView::open(usual) || is_driver_running(usual)) {
        return;
    }
    if (const auto running = shared_directories(is_member_running); running.size() == 1) {
        fmt::print(stderr,
            "fulmar {}: the driver in {} is not running; for this machine's member, give --dir {}\n",
            verb.name, base::printable(usual), base::printable(config::shell_word(running.front())));
    }
}

Status fill_in_member(const SearchingVerb& verb, CLI::App& parsed) {
    const std::string usual = default_directory();
    std::vector<std::string> dirs{usual};
    if (!keeps_default(verb, usual)) {
        g_searching_verb = &verb;
        // Its member may be about to start, so it is left to search_member_again().
        if (has_option_given(parsed, "--wait")) {
            return Done{};
        }
        dirs = members_to_choose_from(verb, usual);
    } else if (verb.takes_driver_dir()) {
        tell_of_passed_member(verb, usual);
        return Done{};
    }
    if (dirs.size() > 1) {
        return Unexpected{several_members(verb, dirs)};
    }
    if (dirs.empty()) {
        return verb.is_positional()
                   ? fail(ErrorCode::kGeneric,
                         fmt::format(
                             "{} is required, since no member runs on this machine; see fulmar {} --help",
                             verb.option, verb.name))
                   : Status(Done{});
    }
    FULMAR_TRY(value, option_for_member(verb, dirs.front()));
    parsed.get_option(verb.option)->add_result(value)->run_callback();
    tell_member_once(verb, dirs.front());
    return Done{};
}

}  // namespace

void add_member_search(CLI::App& app) {
    for (const SearchingVerb& verb : kSearchingVerbs) {
        CLI::Option* const option = verb_named(app, verb.name).get_option(verb.option)->required(false);
        option->description(option->get_description() + "; without it, this machine's only member is found");
    }
}

int search_member(CLI::App& app, std::string_view name) {
    const auto* const verb = std::ranges::find(kSearchingVerbs, name, &SearchingVerb::name);
    if (verb == kSearchingVerbs.end() || cluster_in_use() != nullptr) {
        return kExitPass;
    }
    CLI::App& parsed = verb_named(app, name);
    if (std::ranges::any_of(std::array{verb->option, verb->unless, "--dir", "--members"},
            [&parsed](const char* option) { return has_option_given(parsed, option); })) {
        return kExitPass;
    }
    const Status filled = fill_in_member(*verb, parsed);
    if (filled) {
        return kExitPass;
    }
    return report(name, filled.error(),
        verb->goes_on              ? kExitPass
        : verb->takes_driver_dir() ? kExitFailed
                                   : kExitUsage);
}

std::string search_member_again(const std::string& dir) {
    if (g_searching_verb == nullptr || is_member_running(dir)) {
        return dir;
    }
    const std::vector<std::string> running = shared_directories(is_member_running);
    if (running.size() != 1) {
        return dir;
    }
    tell_member_once(*g_searching_verb, running.front());
    return running.front();
}

}  // namespace fulmar::cli
