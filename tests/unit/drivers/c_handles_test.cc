// Threads open, use and close the handles of the C library at once, for the thread sanitizer.
#include <atomic>
#include <thread>

#include <doctest/doctest.h>

#include "drivers/bindings/c/handles.h"

namespace {

struct Counted final : fulmar::c::Object {
    static constexpr fulmar::c::Kind kKind = fulmar::c::Kind::kGateway;

    Counted(std::shared_ptr<fulmar::c::Turnstile> turnstile, int& shared)
        : Object(kKind, std::move(turnstile)), steps(shared) {}
    ~Counted() override { ++steps; }
    Counted(const Counted&) = delete;
    Counted& operator=(const Counted&) = delete;
    void rouse() override {}

    int& steps;
};

}  // namespace

TEST_CASE("c handles: calls and closes of one client's objects never overlap, and each object ends once") {
    using namespace fulmar::c;
    constexpr int kObjects = 500;
    const auto turnstile = std::make_shared<Turnstile>();
    int steps = 0;
    std::atomic<int> calls = 0;
    std::atomic<void*> newest = nullptr;
    const auto call_and_close = [&](const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            void* const handle = newest.load(std::memory_order_relaxed);
            calls += guarded([&] { ++Use<Counted>(handle)->steps; }) == FULMAR_OK ? 1 : 0;
            close_handle(handle, Counted::kKind);
            std::this_thread::yield();
        }
    };
    {
        const std::jthread first(call_and_close);
        const std::jthread second(call_and_close);
        for (int count = 0; count < kObjects; ++count) {
            newest.store(add_object(std::make_unique<Counted>(turnstile, steps)), std::memory_order_relaxed);
            while (Pin(newest.load(std::memory_order_relaxed), Counted::kKind).object() != nullptr) {
                std::this_thread::yield();
            }
        }
    }
    CHECK(calls > 0);
    CHECK(steps == calls + kObjects);
}
