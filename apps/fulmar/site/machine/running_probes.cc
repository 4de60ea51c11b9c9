// What a running service says through its driver's counters, and what its leader says to the tool.
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/site/machine/local_files.h"
#include "apps/fulmar/site/machine/probes.h"
#include "apps/fulmar/site/machine/program_run.h"
#include "apps/fulmar/site/machine/status_json.h"
#include "apps/watch/driver_view.h"
#include "apps/watch/monitor.h"
#include "config/credential_lines.h"
#include "drivers/files/descriptor.h"
#include "drivers/secure_dir/secure_folder.h"
#include "health/link_facts.h"
#include "health/path_troubles.h"
#include "layout/link_counters.h"
#include "metrics/member_reading.h"

namespace fulmar::site {
namespace {

constexpr int kToolTimeout_s = 10;

std::optional<watch::DriverView> living_driver(const std::string& dir) {
    auto driver = watch::DriverView::open(dir);
    const std::int64_t age_ms = driver ? driver->heartbeat_age_ms() : -1;
    return age_ms >= 0 && age_ms <= watch::kDriverSilenceMax ? std::optional(*std::move(driver))
                                                             : std::nullopt;
}

/// Returns the last change of a folder, its files, or the link that names it.  units: since 1970
std::chrono::nanoseconds last_change_of(const std::string& folder) {
    const auto change_of = [](const std::filesystem::path& path) {
        struct stat status {};
        (void)::lstat(path.c_str(), &status);
        return std::chrono::seconds(status.st_ctim.tv_sec) + std::chrono::nanoseconds(status.st_ctim.tv_nsec);
    };
    auto last = std::max(change_of(folder), change_of(folder + "/."));
    std::error_code error;
    for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
         entry.increment(error)) {
        last = std::max(last, change_of(entry->path()));
    }
    return last;
}

/// A driver needs two looks that agree, and then a moment to publish its verdict.
void await_folder_watch(const std::string& folder) {
    constexpr std::chrono::nanoseconds kNeeded(3 * drivers::FolderWatch::kInterval.ns);
    const std::chrono::nanoseconds age =
        std::chrono::system_clock::now().time_since_epoch() - last_change_of(folder);
    std::this_thread::sleep_for(std::min(kNeeded - age, kNeeded));
}

ProgramEnd run_tool(const Service& member, const Words& verb, const Words& options = {}) {
    Words words{own_program()};
    words.insert(words.end(), verb.begin(), verb.end());
    words.insert(
        words.end(), {"--json", "--dir", member.driver_dir, "--timeout", std::to_string(kToolTimeout_s)});
    words.insert(words.end(), options.begin(), options.end());
    // The tool needs a moment more to say why it gives up.
    return run_program({std::move(words), {"FULMAR_CLUSTER="}, seconds(kToolTimeout_s + 2)});
}

std::optional<ClusterView> view_by_tool(const Service& member, const Words& options = {}) {
    auto view = view_in_status(run_tool(member, {"cluster", "status"}, options).output);
    return view ? with_applications(
                      *std::move(view), run_tool(member, {"sequencer", "status"}, options).output)
                : std::nullopt;
}

/// Returns the value for --members.
std::string members_for_clients(const Settings& settings) {
    Words members;
    for (const auto& entry : settings.below("members")) {
        const std::string ingress = settings.text("ingress." + entry.first);
        members.push_back(
            entry.first + "=" + (ingress.empty() ? settings.text("members." + entry.first) : ingress));
    }
    return fmt::format("{}", fmt::join(members, ","));
}

/// Returns the admin's lines, or else those of the first login. A login in rotation has two, and the leader
/// may know only one.
Words lines_to_log_in(const std::string& logins_file) {
    const std::string text = local::read(logins_file);
    const auto logins = config::parse_credential_lines(text);
    if (!logins || logins->empty()) {
        return {};
    }
    const bool has_admin = std::ranges::count(*logins, "admin", &config::CredentialLine::principal) > 0;
    Words own;
    for (const std::string& line : lines_of(text)) {
        const auto login = config::parse_credential_lines(line);
        if (login && !login->empty() &&
            login->front().principal == (has_admin ? "admin" : logins->front().principal)) {
            own.push_back(line + "\n");
        }
    }
    return own;
}

/// The tool takes a login only from a file with one line. That copy is private, and reaches no disk.
std::optional<ClusterView> view_by_login(
    const Service& member, const std::string& members, const std::string& login) {
    std::string path = "/dev/shm/.fulmar-login.XXXXXX";
    const drivers::Descriptor copy(::mkostemp(path.data(), O_CLOEXEC));
    if (!copy.is_open()) {
        return std::nullopt;
    }
    auto view = ::write(copy.get(), login.data(), login.size()) == std::ssize(login)
                    ? view_by_tool(member, {"--members", members, "--credentials-file", path})
                    : std::nullopt;
    (void)::unlink(path.c_str());
    return view;
}

}  // namespace

std::string rejection_of(const Service& service) {
    for (const Item& item : service.items) {
        if (item.use == Use::kLinks) {
            await_folder_watch(item.path);
        }
    }
    Words reasons;
    if (const auto driver = living_driver(service.driver_dir)) {
        driver->counters().for_each([&](const observe::CounterView& counter) {
            if (counter.value > 0 && counter.type_id == layout::counter_type::kLinkFilesRejected) {
                reasons.emplace_back(health::link_text(counter.label));
            } else if (counter.value > 0 && counter.type_id == health::kReloadFailedType) {
                reasons.push_back(fmt::format(
                    "its last reload has failed: correct what `journalctl -u {0}` names there, and run `systemctl reload {0}`",
                    service.unit));
            }
        });
    }
    return fmt::format("{}", fmt::join(reasons, "; "));
}

MemberFacts facts_of_member(const Service& member) {
    const auto driver = living_driver(member.driver_dir);
    if (!driver) {
        return {};
    }
    const metrics::Look look = watch::look_at(*driver);
    for (const metrics::MemberReading& own : metrics::read_members(look)) {
        if (own.id && !own.silence) {
            return {.is_ready = metrics::why_member_is_not_ready(look).empty(),
                .leads = own.leads(),
                .knows_leader = own.leads() || own.health.has_leader};
        }
    }
    return {};
}

std::optional<ClusterView> ask_leader(const Service& member) {
    if (facts_of_member(member).leads) {
        return view_by_tool(member);
    }
    const std::string file = main_file_of(member.unit);
    const auto settings = read_settings(format_of(file), local::read(file), file);
    if (!settings) {
        return std::nullopt;
    }
    const std::string members = members_for_clients(*settings);
    if (settings->text("credentials-file").empty()) {
        return view_by_tool(member, {"--members", members});
    }
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(kToolTimeout_s);
    for (const std::string& login : lines_to_log_in(settings->text("credentials-file"))) {
        if (auto view = view_by_login(member, members, login);
            view || std::chrono::steady_clock::now() > end) {
            return view;
        }
    }
    return std::nullopt;
}

Status give_command(const Step& step) {
    const bool adds = step.kind == Step::Kind::kAddMember;
    const char* const verb = adds ? "add" : step.kind == Step::Kind::kReplaceMember ? "replace" : "remove";
    Words operands{std::to_string(step.member)};
    operands.insert(operands.end(), adds ? 1 : 0, step.name);
    const ProgramEnd end = run_tool(step.service, {"cluster", verb}, operands);
    return end.status == 0 ? Status(Done{}) : fail(ErrorCode::kGeneric, end.reason());
}

}  // namespace fulmar::site
