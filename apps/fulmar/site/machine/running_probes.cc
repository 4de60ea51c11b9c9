// Reads a running service's state from its driver's counters, and sends it a deploy's commands.
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <thread>
#include <utility>

#include "apps/fulmar/site/machine/probes.h"
#include "apps/fulmar/site/machine/program_run.h"
#include "apps/watch/driver_view.h"
#include "apps/watch/monitor.h"
#include "cluster_member/member_counters.h"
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
                .knows_leader = own.leads() || own.health.has_leader,
                .is_empty = !own.own.is_set(cluster::counter_type::kLogWritten)};
        }
    }
    return {.is_empty = true};  // A member that has just started has no counters yet.
}

Status give_command(const Step& step) {
    const bool adds = step.kind == Step::Kind::kAddMember;
    const bool founds = step.kind == Step::Kind::kFound;
    const char* const verb = adds                                      ? "add"
                             : founds                                  ? "found"
                             : step.kind == Step::Kind::kReplaceMember ? "replace"
                                                                       : "remove";
    Words words{own_program(), "cluster", verb, "--dir", step.service.driver_dir, "--timeout",
        std::to_string(kToolTimeout_s)};
    words.insert(words.end(), founds ? 0 : 1, std::to_string(step.member));
    words.insert(words.end(), adds ? 1 : 0, step.name);
    // The tool needs a moment more to say why it gives up.
    const ProgramEnd end = run_program({std::move(words), {"FULMAR_CLUSTER="}, seconds(kToolTimeout_s + 2)});
    return end.status == 0 ? Status(Done{}) : fail(ErrorCode::kGeneric, end.reason());
}

}  // namespace fulmar::site
