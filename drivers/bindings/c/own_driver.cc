#include "drivers/bindings/c/own_driver.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <pthread.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "drivers/driver_runtime/inline_directory.h"
#include "drivers/sequencer_runtime/lasting_client.h"
#include "layout/counters.h"

namespace fulmar::c {
namespace {

/// A subscriber that takes nothing for so long loses the rest.
constexpr Duration kDeliveryPatience = seconds(5);
constexpr std::size_t kOwedMax = 4096;

struct Running {
    std::mutex mutex;
    std::weak_ptr<OwnDriver> driver;
};
/// It is never destroyed, since other threads may run during the exit. A forked child gets a new one.
Running* running = new Running;

void end_at_exit() {
    const std::lock_guard guard(running->mutex);
    if (const auto driver = running->driver.lock()) {
        driver->end();
    }
}

/// The handler is registered with the library's loading, so it runs after those of the library's users.
[[maybe_unused]] const bool has_handlers =
    std::atexit(end_at_exit) == 0 && ::pthread_atfork(nullptr, nullptr, [] { running = new Running; }) == 0;

bool is_set(const char* variable) {
    const char* value = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): nothing here sets it
    return value != nullptr && *value != '\0';
}

/// The program may have Fulmar's C++ libraries too, which number their drivers apart from this library.
std::string unused_directory() {
    std::string dir = drivers::new_inline_directory({});
    while (::access(dir.c_str(), F_OK) == 0) {
        dir = drivers::new_inline_directory({});
    }
    return dir;
}

}  // namespace

Result<std::shared_ptr<OwnDriver>> OwnDriver::unless_found(std::string& dir) {
    if (!dir.empty() || is_set("FULMAR_DIR") || is_set("AERON_DIR")) {
        return std::shared_ptr<OwnDriver>();
    }
    const std::lock_guard guard(running->mutex);
    std::shared_ptr<OwnDriver> own = running->driver.lock();
    if (own == nullptr) {
        if (drivers::probe_driver({})) {
            return own;
        }
        FULMAR_TRY(driver,
            MediaDriver::start({.threading = MediaDriverOptions::Threading::kShared,
                .dir = unused_directory(),
                .settings = {"dir-delete-on-shutdown=true", "term-buffer-sparse-file=true",
                    "counters-buffer-length=1m", "shared-idle-strategy=wake", "timer-interval=100ms"}}));
        running->driver = own = std::make_shared<OwnDriver>(std::move(driver));
    }
    dir = own->driver_->dir();
    return own;
}

void OwnDriver::owe(std::int64_t publication) {
    const std::lock_guard guard(mutex_);
    if (owed_.size() == kOwedMax) {
        owed_.erase(owed_.begin());
    }
    owed_.push_back(publication);
}

void OwnDriver::end() {
    const std::lock_guard guard(mutex_);
    if (!owed_.empty()) {
        deliver();
        owed_.clear();
    }
    driver_->close();
}

/// A publication's counters go when its receivers have acknowledged its end, or have left.
void OwnDriver::deliver() {
    const auto client = Client::connect({.dir = driver_->dir(), .own_thread = false});
    std::int64_t sent_before = 0;
    for (Instant end = Instant::never(); client && (*client)->now() < end;) {
        const CountersReader counters = (*client)->counters();
        std::int64_t sent = 0;
        std::erase_if(owed_, [&](std::int64_t publication) {
            const auto position = counters.find(layout::counter_type::kSenderPosition, publication);
            sent += position ? counters.value(*position) + 1 : 0;
            return !position;
        });
        if (owed_.empty()) {
            return;
        }
        end = std::exchange(sent_before, sent) != sent ? (*client)->now() + kDeliveryPatience : end;
        (void)(*client)->poll();
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

}  // namespace fulmar::c
