// fulmar report packs the status, and a member's settings, errors and counters, into one file for a bug
// report.
#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <sys/utsname.h>
#include <system_error>
#include <thread>
#include <unistd.h>

#include "apps/fulmar/cluster_option.h"
#include "apps/fulmar/status/redaction.h"
#include "apps/fulmar/status/service_watch.h"
#include "apps/fulmar/status/verbs.h"
#include "apps/watch/driver_errors.h"
#include "apps/watch/member_record.h"
#include "apps/watch/monitor.h"
#include "apps/watch/service/service_json.h"
#include "cluster_member/member_counters.h"
#include "drivers/driver_runtime/version.h"
#include "drivers/memory_map/system_clock.h"
#include "metrics/families.h"

namespace fulmar::cli {
namespace {

using nlohmann::ordered_json;

struct ReportFlags {
    std::shared_ptr<StatusOptions> line;
    std::string file;
};

ordered_json machine_part() {
    utsname system{};
    (void)::uname(&system);
    return {{"fulmar", drivers::version_text()}, {"time_ms", drivers::SystemClock().epoch_ms()},
        {"kernel", fmt::format("{} {} {}", system.sysname, system.release, system.machine)},
        {"processors", std::thread::hardware_concurrency()}};
}

ordered_json errors_part(const watch::DriverView& driver) {
    ordered_json list = ordered_json::array();
    (void)watch::for_each_error(driver, [&list](const layout::ErrorRecord& each) {
        list.push_back({{"count", each.observation_count}, {"first_ms", each.first_observation_ms},
            {"last_ms", each.last_observation_ms}, {"error", redacted(each.text)}});
    });
    return list;
}

/// Other counters have labels that a user's program has chosen, or channels.
ordered_json counters_part(const metrics::Look& look) {
    using enum metrics::Family::By;
    constexpr std::array kOurs{kNothing, kPort, kCluster, kMember, kSource, kProcess, kClient};
    ordered_json list = ordered_json::array();
    for (const observe::CounterView& counter : look.counters()) {
        const bool is_ours =
            std::ranges::count(kOurs, metrics::family_of(counter.type_id, counter.key).by) > 0;
        if (counter.type_id == sequencer::counter_type::kFault) {
            list.push_back(redacted(counter.label));
        } else if (is_ours && counter.type_id != cluster::counter_type::kCause) {
            list.push_back(fmt::format("{} = {}", counter.label, counter.value));
        }
    }
    return list;
}

/// All of this is in files that outlast the member.
ordered_json driver_part(const std::string& dir) {
    const watch::MemberRecord record = watch::read_member_record(dir);
    ordered_json part{{"dir", dir}, {"settings", record.settings},
        {"last_failure", record.failure.empty() ? ordered_json() : ordered_json(redacted(record.failure))}};
    const auto driver = watch::DriverView::open(dir);
    if (!driver) {
        part["missing"] = driver.error().message;
        return part;
    }
    part["heartbeat_age_ms"] = driver->heartbeat_age_ms();
    part["errors"] = errors_part(*driver);
    part["counters"] = counters_part(watch::look_at(*driver));
    return part;
}

Status write_new_file(const std::string& path, const std::string& text) {
    const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return fail(ErrorCode::kGeneric, fmt::format("cannot create {}: {}; name another file", path,
                                             std::generic_category().message(errno)));
    }
    const bool is_whole = ::write(fd, text.data(), text.size()) == std::ssize(text);
    if (::close(fd) != 0 || !is_whole) {
        (void)::unlink(path.c_str());
        return fail(
            ErrorCode::kGeneric, "cannot write " + path + ": make room on its disk, or name another file");
    }
    return Done{};
}

int write_report(const ReportFlags& flags, const CLI::App& verb) {
    watch_signals();
    ordered_json all = machine_part();
    std::string dir = flags.line->common.dir;
    if (auto view = ServiceWatch(*flags.line, verb).look()) {
        redact(view->verdict);
        all["status"] = service_json(*view);
        dir = flags.line->is_remote() || view->reader.dir.empty() ? dir : view->reader.dir;
    } else if (stop_requested()) {
        return report("report", view.error());
    } else {
        all["status"] = {{"missing", redacted(view.error().message)}};
    }
    // A cluster file gives --dir only while that driver runs.
    const auto* const file = cluster_in_use();
    if (file != nullptr && !file->driver_dir.empty() && dir == default_directory()) {
        dir = file->driver_dir;
    }
    // The programs of `fulmar dev` have a driver of their own, beside those of its members.
    all["driver"] = driver_part(dir == drivers::project_driver_dir() ? dir + "-0" : dir);

    const std::string path = flags.file.empty() ? fmt::format("fulmar-report-{:%Y%m%d-%H%M%S}.json",
                                                      fmt::gmtime(std::time(nullptr)))
                                                : flags.file;
    const Status written =
        write_new_file(path, all.dump(2, ' ', false, ordered_json::error_handler_t::replace) + '\n');
    if (!written) {
        return report("report", written.error());
    }
    const bool has_member = !all["driver"]["settings"].empty();
    if (flags.line->common.json) {
        print_json({{"file", path}, {"has_member", has_member}});
    } else {
        fmt::print("wrote {}{}\n", base::printable(path),
            has_member
                ? ""
                : "; for a member's settings and errors, run this on its machine too, with its `driver-dir` as --dir");
    }
    return kExitPass;
}

}  // namespace

Run add_report(CLI::App& app) {
    auto flags = std::make_shared<ReportFlags>();
    auto* verb = app.add_subcommand(
        "report", "write status, settings, errors and versions into one file for a bug report");
    verb->add_option(
        "file", flags->file, "the file, which must not exist yet; by default fulmar-report-DATE-TIME.json");
    flags->line = add_status_options(*verb);
    verb->footer(
        "The file has no messages, keys, logins or texts of exceptions. It has names, paths and addresses.\n"
        "Settings and errors are those of this machine's member, and are there after it has ended too.");
    return [flags, verb] { return write_report(*flags, *verb); };
}

}  // namespace fulmar::cli
