#include "apps/watch/lost_directory.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <sys/stat.h>
#include <utility>

#include "archive_server/counters.h"
#include "drivers/workers/periodic.h"
#include "layout/counters.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::watch {
namespace {

/// Returns 0 if the file is missing, and nothing if that cannot be told.
std::optional<std::uint64_t> inode_of_cnc(const std::string& dir) {
    struct stat file {};
    if (::stat((dir + "/" + std::string(layout::kCncFileName)).c_str(), &file) == 0) {
        return file.st_ino;
    }
    return errno == ENOENT ? std::optional<std::uint64_t>(0) : std::nullopt;
}

bool has_clients(const DriverView& driver, const std::string& program) {
    constexpr std::array kCountsOfClients{archive::counter_type::kControlSessions,
        archive::counter_type::kRecordingSessions, archive::counter_type::kReplaySessions,
        sequencer::counter_type::kGatewaysOpen};
    bool has_one = false;
    driver.counters().for_each([&](const observe::CounterView& counter) {
        const auto is_named = [&counter](const std::string& name) {
            return counter.label.find(" name=" + name + " ") != std::string_view::npos;
        };
        // A member waits for an archive on its driver, so that archive must not wait for the member.
        has_one |= counter.type_id == layout::counter_type::kClientHeartbeat
                       ? !is_named(program) && !is_named("fulmar-node")
                       : counter.value > 0 && std::ranges::count(kCountsOfClients, counter.type_id) > 0;
    });
    return has_one;
}

}  // namespace

LostDirectory::LostDirectory(const std::string& dir, std::string program)
    : dir_(dir),
      program_(std::move(program)),
      driver_(DriverView::open(dir)),
      inode_(inode_of_cnc(dir).value_or(0)),
      thread_(drivers::start_periodic(seconds(1), [this] { look(); })) {}

bool LostDirectory::is_gone() const {
    return driver_ && inode_of_cnc(dir_).value_or(inode_) != inode_;
}

void LostDirectory::look() {
    was_gone_.store(is_gone(), std::memory_order_relaxed);
    if (was_gone() && !has_clients(*driver_, program_)) {
        is_abandoned_.store(true, std::memory_order_relaxed);
    }
}

Error LostDirectory::error() const {
    return {ErrorCode::kGeneric,
        dir_ +
            " was deleted while in use, so no new client can connect; if logind did that at a logout, set "
            "RemoveIPC=no in /etc/systemd/logind.conf or run as a system user, and start again"};
}

}  // namespace fulmar::watch
