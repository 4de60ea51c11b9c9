#include "agent/driver_directory.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "layout/loss_report.h"
#include "ring/shm_mpsc_ring.h"

namespace fulmar::agent {
namespace {

/// A driver's last heartbeat when it ends in order.
constexpr std::int64_t kSaidGoodBye = -1;

std::string cnc_path(const std::string& dir) {
    return dir + "/" + std::string(layout::kCncFileName);
}

Unexpected<Error> is_active(port::MemoryMap& memory, const std::string& dir) {
    std::string whose;
    if (const auto mapping = memory.open(cnc_path(dir), false)) {
        if (const auto cnc = layout::CncFile::open((*mapping)->bytes())) {
            whose = " (process " + std::to_string(cnc->pid()) + ")";
        }
    }
    return fail(ErrorCode::kGeneric,
        "a driver is active in " + dir + whose +
            ": stop it, or choose another directory with --dir (in a member, with --driver-dir)");
}

/// Where a driver's heartbeat is.
Result<ring::ShmMpscRing> commands_in(std::span<std::byte> cnc_file) {
    FULMAR_TRY(cnc, layout::CncFile::open(cnc_file));
    return ring::ShmMpscRing::attach(cnc.to_driver());
}

/// The heartbeat of the driver in `dir`. Where that is still starting, or died at it, when it started.
std::optional<std::int64_t> heartbeat_in(port::MemoryMap& memory, const std::string& dir) {
    if (!memory.exists(cnc_path(dir))) {
        return std::nullopt;
    }
    const auto mapping = memory.open(cnc_path(dir), false);
    if (!mapping || (*mapping)->bytes().size() < layout::kCncHeaderLength) {
        return 0;
    }
    const auto bytes = (*mapping)->bytes();
    if (layout::cnc_version_acquire(bytes) == 0) {
        return base::load_relaxed<std::int64_t>(bytes.data(), layout::cnc_field::kStartTimestampMs);
    }
    const auto commands = commands_in(bytes);
    const std::int64_t heartbeat = commands ? commands->consumer_heartbeat_ms() : 0;
    return heartbeat == kSaidGoodBye ? std::nullopt : std::optional(heartbeat);
}

/// Clients that still hold on to a dead driver's file need not wait for their time-out.
void say_good_bye_for(port::MemoryMap& memory, const std::string& dir) {
    const auto mapping = memory.open(cnc_path(dir), true);
    if (!mapping) {
        return;
    }
    if (auto commands = commands_in((*mapping)->bytes())) {
        commands->set_consumer_heartbeat_ms(kSaidGoodBye);
    }
}

/// What a dead driver left, and nothing else: the directory may be one that somebody chose by mistake.
Status delete_own_files(port::MemoryMap& memory, const DriverOptions& options) {
    for (const std::string_view name : {layout::kCncFileName, layout::kLossReportFileName,
             layout::kHistoryFileName, layout::kBellsFileName}) {
        const std::string path = options.dir + "/" + std::string(name);
        if (memory.exists(path)) {
            FULMAR_TRY_VOID(memory.remove(path));
        }
    }
    FULMAR_TRY_VOID(memory.remove_directory(wake::Bells::folder_of(options.dir)));
    FULMAR_TRY_VOID(memory.remove_directory(log_root(options) + "/publications"));
    return memory.remove_directory(log_root(options) + "/images");
}

}  // namespace

std::string log_root(const DriverOptions& options) {
    if (options.log_dir.empty()) {
        return options.dir;
    }
    std::string name = options.dir;
    while (!name.empty() && name.back() == '/') {
        name.pop_back();
    }
    return options.log_dir + "/" + name.substr(name.rfind('/') + 1);
}

Result<port::DirectoryHold> claim_directory(
    port::MemoryMap& memory, port::Clock& clock, const DriverOptions& options, const port::TellWait& tell) {
    FULMAR_TRY_VOID(memory.make_directory(options.dir));
    FULMAR_TRY(hold, memory.hold_directory(options.dir));
    if (hold == nullptr) {
        return is_active(memory, options.dir);
    }
    if (!port::is_abandoned(
            memory, clock, std::max(port::kHeartbeatInterval, options.timer_interval),
            [&] { return heartbeat_in(memory, options.dir); }, "the driver of " + options.dir, tell)) {
        return is_active(memory, options.dir);
    }
    say_good_bye_for(memory, options.dir);
    if (options.dir_delete_on_start) {
        FULMAR_TRY_VOID(delete_directory(memory, options));
        FULMAR_TRY_VOID(memory.make_directory(options.dir));
        FULMAR_TRY(anew, memory.hold_directory(options.dir));
        if (anew == nullptr) {
            return is_active(memory, options.dir);
        }
        hold = std::move(anew);
    } else {
        FULMAR_TRY_VOID(delete_own_files(memory, options));
    }
    FULMAR_TRY_VOID(memory.make_directory(log_root(options) + "/publications"));
    FULMAR_TRY_VOID(memory.make_directory(log_root(options) + "/images"));
    return hold;
}

base::TakePages pages_of(port::Mapping& mapping) {
    return [&mapping](std::span<std::byte> part) { return mapping.reserve(part).has_value(); };
}

Result<SharedFiles> create_shared_files(
    port::MemoryMap& memory, const DriverOptions& options, std::int64_t now_ms) {
    FULMAR_TRY(length, layout::cnc_file_length(options.cnc_lengths, options.page_size));
    SharedFiles files;
    FULMAR_TRY(cnc_mapping, memory.create_growing(cnc_path(options.dir), length));
    files.cnc_mapping = std::move(cnc_mapping);
    const std::int64_t queues = std::int64_t{layout::kCncHeaderLength} + options.cnc_lengths.to_driver +
                                options.cnc_lengths.to_clients;
    if (!files.cnc_mapping->reserve(files.cnc_mapping->bytes().first(static_cast<std::size_t>(queues)))) {
        return fail(ErrorCode::kStorageSpace, options.dir + ": " + std::to_string(queues) +
                                                  " bytes are needed, free some or choose another --dir");
    }
    layout::CncParams params;
    params.lengths = options.cnc_lengths;
    params.client_liveness_timeout_ns = options.client_liveness_timeout.ns;
    params.start_timestamp_ms = now_ms;
    params.pid = options.pid;
    params.file_page_size = options.page_size;
    FULMAR_TRY(cnc, layout::CncFile::create(files.cnc_mapping->bytes(), params));
    files.cnc = cnc;
    files.life_signs = memory.life_signs(cnc_path(options.dir));
    if (files.life_signs != nullptr && files.life_signs->show(layout::kDriversLifeSign)) {
        cnc.show_life_sign();
    }
    const std::string report = options.dir + "/" + std::string(layout::kLossReportFileName);
    FULMAR_TRY(loss_report, memory.create_growing(report, options.loss_report_length));
    files.loss_report = std::move(loss_report);
    FULMAR_TRY(history, memory.create_growing(options.dir + "/" + std::string(layout::kHistoryFileName),
                            options.history_length));
    files.history = std::move(history);
    // The driver has counters of its own from the start, and readers look at the first record of each
    // section, whether there is one or not.
    const auto first_step = [](std::span<std::byte> section) {
        return section.first(std::min(section.size(), base::GrowingMemory::kStepBytes));
    };
    for (const auto section : {cnc.counter_metadata(), cnc.counter_values(), cnc.error_log()}) {
        FULMAR_TRY_VOID(files.cnc_mapping->reserve(first_step(section)));
    }
    FULMAR_TRY_VOID(files.loss_report->reserve(first_step(files.loss_report->bytes())));
    return files;
}

Status delete_directory(port::MemoryMap& memory, const DriverOptions& options) {
    if (const std::string logs = log_root(options); logs != options.dir) {
        FULMAR_TRY_VOID(memory.remove_directory(logs));
    }
    return memory.remove_directory(options.dir);
}

}  // namespace fulmar::agent
