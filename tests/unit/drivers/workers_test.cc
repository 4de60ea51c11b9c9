// Jobs on real worker threads, so that TSan sees their hand-over.
#include <filesystem>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/storage_file/file_storage.h"
#include "drivers/workers/worker_threads.h"
#include "port/job.h"
#include "tests/temporary_directory.h"
#include "tests/unit/drivers/storage_run.h"

using namespace fulmar;

TEST_CASE("workers: an owner that waits for a job sees its result, and may destroy the job at once") {
    drivers::WorkerThreads workers;
    for (int round = 1; round <= 1000; ++round) {
        int result = 0;
        port::Job(workers, [&] { result = round; }).wait();
        REQUIRE(result == round);
    }
}

TEST_CASE("workers: long files that a worker makes and removes are written by the storage's thread") {
    using Op = port::StorageRequest::Op;
    constexpr std::uint64_t kLength = 1 << 20;
    const test::TemporaryDirectory directory;
    auto storage = drivers::FileStorage::create(
        {.directory = directory.path(), .engine = drivers::FileStorage::Engine::kCalls});
    REQUIRE(storage);
    const std::vector<std::byte> data(64, std::byte{7});
    for (int round = 0; round < 20; ++round) {
        const std::string name = "f" + std::to_string(round);
        const auto made = test::run(**storage, {.op = Op::kCreate, .length = kLength, .name = name});
        REQUIRE(made.ok());
        CHECK(std::filesystem::file_size(directory.path() + "/" + name) == kLength);
        CHECK(test::run(**storage, {.op = Op::kWrite, .file = made.file, .data = data}).ok());
        CHECK(test::run(**storage, {.op = Op::kClose, .file = made.file}).ok());
        CHECK(test::run(**storage, {.op = Op::kRemove, .name = name}).ok());
    }
    CHECK(std::filesystem::is_empty(directory.path()));
}
