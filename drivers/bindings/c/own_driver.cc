#include "drivers/bindings/c/own_driver.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <pthread.h>
#include <thread>
#include <utility>

#include "drivers/cluster_file/private_driver.h"
#include "drivers/sequencer_runtime/lasting_client.h"
#include "layout/counters.h"

namespace fulmar::c {
namespace {

/// A subscriber that takes nothing for so long loses the rest.
constexpr Duration kDeliveryPatience = seconds(5);
/// It is longer than the driver's timer, by which a publisher's position is shown.
constexpr Duration kRepairTime = milliseconds(250);
constexpr std::size_t kOwedMax = 4096;

struct Running {
    std::mutex mutex;
    std::map<drivers::Sealing, std::weak_ptr<OwnDriver>> by_sealing;
};
/// It is never destroyed, since other threads may run during the exit. A forked child gets a new one.
Running* running = new Running;

void end_at_exit() {
    const std::lock_guard guard(running->mutex);
    for (const auto& [sealing, each] : running->by_sealing) {
        if (const auto driver = each.lock()) {
            driver->end();
        }
    }
}

/// The handler is registered with the library's loading, so it runs after those of the library's users.
[[maybe_unused]] const bool has_handlers =
    std::atexit(end_at_exit) == 0 && ::pthread_atfork(nullptr, nullptr, [] { running = new Running; }) == 0;

bool is_set(const char* variable) {
    const char* value = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): nothing here sets it
    return value != nullptr && *value != '\0';
}

}  // namespace

Result<std::shared_ptr<OwnDriver>> OwnDriver::unless_found(
    std::string& dir, const drivers::Sealing& sealing) {
    if (!dir.empty() || is_set("FULMAR_DIR") || is_set("AERON_DIR")) {
        return std::shared_ptr<OwnDriver>();
    }
    const std::lock_guard guard(running->mutex);
    std::shared_ptr<OwnDriver> own = running->by_sealing[sealing].lock();
    if (own == nullptr) {
        if (drivers::probe_driver({}) && drivers::is_suitable_driver({}, sealing)) {
            return own;
        }
        FULMAR_TRY(driver, drivers::start_private_driver(sealing));
        running->by_sealing[sealing] = own = std::make_shared<OwnDriver>(std::move(driver));
    }
    dir = own->driver_->dir();
    return own;
}

void OwnDriver::owe(std::int64_t publication, bool is_closed) {
    const std::lock_guard guard(mutex_);
    owed_[publication] = is_closed;
    if (owed_.size() > kOwedMax) {
        owed_.erase(owed_.begin());
    }
}

void OwnDriver::end() {
    const std::lock_guard guard(mutex_);
    if (!owed_.empty()) {
        deliver();
        owed_.clear();
    }
    driver_->close();
}

/// A closed publication's counters go when its receivers have acknowledged its end, or have left. Of one that
/// is open at the exit, they show only that all is sent.
void OwnDriver::deliver() {
    const auto client = Client::connect({.dir = driver_->dir(), .own_thread = false});
    std::int64_t sent_before = 0;
    for (Instant progress_at = Instant::never(); client && !owed_.empty();) {
        const CountersReader counters = (*client)->counters();
        const auto position = [&](std::int32_t type, std::int64_t publication) {
            const auto counter = counters.find(type, publication);
            return counter ? counters.value(*counter) : -1;
        };
        std::erase_if(owed_, [&](const auto& each) {
            return position(layout::counter_type::kSenderPosition, each.first) < 0;
        });
        std::int64_t sent = 0;
        bool is_waiting = false;
        for (const auto& [publication, is_closed] : owed_) {
            const std::int64_t reached = position(layout::counter_type::kSenderPosition, publication);
            sent += reached + 1;
            is_waiting = is_waiting || is_closed ||
                         reached < position(layout::counter_type::kPublisherPosition, publication);
        }
        const Instant now = (*client)->now();
        progress_at = std::exchange(sent_before, sent) != sent ? now : progress_at;
        if (now - std::min(now, progress_at) >= (is_waiting ? kDeliveryPatience : kRepairTime)) {
            return;
        }
        (void)(*client)->poll();
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

}  // namespace fulmar::c
