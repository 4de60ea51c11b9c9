#include "drivers/bindings/c/own_driver.h"

#include <cstdio>
#include <cstdlib>
#include <map>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>
#include <utility>

#include "drivers/bindings/c/handles.h"
#include "drivers/client_runtime/private_driver.h"
#include "drivers/driver_runtime/media_driver.h"

namespace fulmar::c {
namespace {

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

/// Nobody reads this driver's error log, and the program's handlers may be gone at the exit.
void print(const std::string& line) {
    (void)std::fputs(("fulmar: " + line + "\n").c_str(), stderr);
}

}  // namespace

Result<std::shared_ptr<OwnDriver>> OwnDriver::unless_found(
    std::string& dir, const drivers::Sealing& sealing) {
    if (drivers::is_driver_named(dir)) {
        return std::shared_ptr<OwnDriver>();
    }
    const std::lock_guard guard(running->mutex);
    std::shared_ptr<OwnDriver> own = running->by_sealing[sealing].lock();
    if (own == nullptr) {
        if (drivers::probe_driver({}) && drivers::is_suitable_driver({}, sealing)) {
            return own;
        }
        MediaDriverOptions options = drivers::own_driver_options(sealing);
        options.on_error = [](const Error& error) {
            // A sender that is refused would look like one that is not there. The driver must not wait
            // for a full pipe, and its error log has the line too.
            pollfd output{STDERR_FILENO, POLLOUT, 0};
            if (error.code == ErrorCode::kInvalidChannel && ::poll(&output, 1, 0) > 0) {
                print(error.message);
            }
        };
        FULMAR_TRY(driver, drivers::start_driver(std::move(options)));
        running->by_sealing[sealing] = own = std::make_shared<OwnDriver>(std::move(driver), sealing);
    }
    dir = own->driver_->dir();
    return own;
}

void OwnDriver::drain_at_end() {
    const std::lock_guard guard(mutex_);
    drains_ = true;
}

std::optional<std::string> OwnDriver::look_for_late_driver(Instant now) {
    const std::lock_guard guard(mutex_);
    return late_driver_.look(now, sealing_);
}

void OwnDriver::end() {
    const std::lock_guard guard(mutex_);
    if (const std::int64_t left = std::exchange(drains_, false) ? driver_->drain() : 0; left > 0) {
        report_left(drivers::undelivered_text(left));
    }
    driver_->close();
}

}  // namespace fulmar::c
