#include "perf/e2e/scale_subject.h"

#include <chrono>
#include <filesystem>
#include <fmt/format.h>
#include <thread>
#include <unistd.h>

#include "layout/counters.h"
#include "perf/e2e/node.h"

namespace fulmar::perf {

ScaleSubject::ScaleSubject(const ScaleOptions& options)
    : options_(options), folder_(fmt::format("{}/fulmar-perf-scale-{}", options.logs, ::getpid())) {}

ScaleSubject::~ScaleSubject() {
    std::error_code ignored;
    std::filesystem::remove_all(folder_, ignored);
}

void ScaleSubject::poll_or_sleep() {
    if (poll() == 0) {
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

Status ScaleSubject::await(const char* what, const std::function<bool()>& condition) {
    return wait(what, condition, false);
}

Status ScaleSubject::await_asleep(const char* what, const std::function<bool()>& condition) {
    return wait(what, condition, true);
}

Status ScaleSubject::wait(const char* what, const std::function<bool()>& condition, bool may_sleep) {
    const Instant deadline = Node::clock_now() + seconds(60);
    while (!condition()) {
        if (stop_requested() || Node::clock_now() > deadline) {
            return fail(ErrorCode::kGeneric, fmt::format("the measurement gave up waiting for {}", what));
        }
        if (may_sleep) {
            poll_or_sleep();
        } else if (poll() == 0) {
            std::this_thread::yield();  // The thread that makes files may need this core.
        }
    }
    return Done{};
}

MediaDriverOptions ScaleSubject::driver_options() const {
    MediaDriverOptions driver;
    driver.settings = {"counters-buffer-length=32m", "term-buffer-sparse-file=false", "so-rcvbuf=4m",
        "publication-linger-timeout=0ns", "image-liveness-timeout=3s"};
    driver.settings.insert(driver.settings.end(), options_.settings.begin(), options_.settings.end());
    driver.on_error = [](const Error& error) {
        fmt::print(stderr, "fulmar-perf: driver: {}\n", error.message);
    };
    return driver;
}

Result<std::unique_ptr<Client>> ScaleSubject::connect(const std::string& dir) {
    ClientOptions client;
    client.dir = dir;
    client.name = "fulmar-perf";
    client.own_thread = false;
    client.has_inline_driver = options_.dir.empty();
    client.resource_linger = milliseconds(1);
    client.on_wait = [this] {
        if (poll() == 0) {
            std::this_thread::yield();
        }
    };
    return Client::connect(std::move(client));
}

std::string ScaleSubject::address(int port) {
    return fmt::format("127.{}.{}.1:{}", 1 + ::getpid() / 250 % 250, ::getpid() % 250, port);
}

std::string ScaleSubject::channel(int port) const {
    return options_.is_udp ? "aeron:udp?term-length=64k|endpoint=" + address(port)
                           : "aeron:ipc?term-length=64k";
}

std::int64_t ScaleSubject::mapped_bytes(const Client& client) {
    return client.counters().value(static_cast<std::int32_t>(layout::SystemCounter::kBytesCurrentlyMapped));
}

}  // namespace fulmar::perf
