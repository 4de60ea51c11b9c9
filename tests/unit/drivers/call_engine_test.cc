// This program replaces fdatasync, so that a sync can last for as long as a test wants.
#include <atomic>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/storage_file/io_engine.h"

namespace {

constexpr int kSlowFile = 1'000;
std::atomic<bool> is_disk_stuck{true};

}  // namespace

extern "C" int fdatasync(int fd) {  // NOLINT(readability-inconsistent-declaration-parameter-name)
    if (fd >= kSlowFile) {
        is_disk_stuck.wait(true);
    }
    return 0;
}

namespace fulmar::drivers {

TEST_CASE("call engine: a sync does not wait behind the slow syncs of other files") {
    struct Synced final : IoSink {
        void on_done(IoJob& job, std::int64_t /*result*/) override { files.push_back(job.fd); }
        std::vector<int> files;
    } synced;
    std::vector<IoJob> jobs{{.fd = kSlowFile}, {.fd = kSlowFile + 1}, {.fd = kSlowFile + 2}, {.fd = 7}};
    const auto engine = make_call_engine();
    for (IoJob& job : jobs) {
        engine->begin(job);
    }
    engine->wait(seconds(20));
    (void)engine->poll(synced);
    CHECK(synced.files == std::vector{7});

    is_disk_stuck = false;
    is_disk_stuck.notify_all();
    while (synced.files.size() < jobs.size()) {
        engine->wait(seconds(1));
        (void)engine->poll(synced);
    }
}

}  // namespace fulmar::drivers
