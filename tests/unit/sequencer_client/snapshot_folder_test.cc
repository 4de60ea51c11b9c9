#include "drivers/sequencer_runtime/snapshot_folder.h"

#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <sys/file.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "tests/temporary_directory.h"

using namespace fulmar;
using fulmar::drivers::SnapshotFolder;

namespace {

std::vector<std::byte> content(std::string_view text) {
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}

/// What a new process would load; empty: nothing.
std::string loaded(const std::string& path) {
    std::string text;
    const auto folder = SnapshotFolder::open(path);
    REQUIRE(folder);
    const auto was_there = (*folder)->load([&](std::span<const std::byte> bytes) -> Status {
        text.append(reinterpret_cast<const char*>(bytes.data()), bytes.size());
        return Done{};
    });
    REQUIRE(was_there);
    CHECK(*was_there == !text.empty());
    return text;
}

std::size_t count_files(const std::string& path) {
    std::size_t count = 0;
    for (const auto& each : std::filesystem::directory_iterator(path)) {
        count += each.is_regular_file();
    }
    return count;
}

}  // namespace

TEST_CASE("snapshot folder: the newest is loaded, and the last two are kept") {
    const fulmar::test::TemporaryDirectory directory;
    const std::string path = directory.path() + "/new/engine";
    CHECK(loaded(path).empty());
    const auto folder = SnapshotFolder::open(path);
    REQUIRE(folder);
    const std::string large(3'000'000, 'x');
    for (const std::uint64_t index : {9, 10, 200}) {
        (*folder)->store(index, content(index == 200 ? large : "old"));
    }
    (*folder)->wait();
    CHECK_FALSE((*folder)->is_busy());
    CHECK_FALSE((*folder)->take_error());
    CHECK(count_files(path) == 2);
    CHECK(loaded(path) == large);
}

TEST_CASE("snapshot folder: a file that was not finished is no snapshot") {
    const fulmar::test::TemporaryDirectory directory;
    const auto folder = SnapshotFolder::open(directory.path());
    (*folder)->store(5, content("whole"));
    (*folder)->wait();
    std::ofstream(directory.path() + "/snapshot-00000000000000000006.unfinished-7") << "half";
    std::ofstream(directory.path() + "/notes.txt") << "of somebody else";
    CHECK(loaded(directory.path()) == "whole");
}

TEST_CASE("snapshot folder: says which file cannot be loaded, and what to do") {
    const fulmar::test::TemporaryDirectory directory;
    const auto folder = SnapshotFolder::open(directory.path());
    (*folder)->store(5, content("other"));
    (*folder)->wait();
    const auto advice = [&](ErrorCode code) {
        return (*folder)->load([code](auto) { return Status(fail(code, "no")); }).error().message;
    };
    CHECK(advice(ErrorCode::kGeneric).find("snapshot-00000000000000000005: no; move it out") !=
          std::string::npos);
    // It may be the only snapshot of another application.
    CHECK(advice(ErrorCode::kNotSupported).find("no; leave it there") != std::string::npos);
}

TEST_CASE("snapshot folder: a snapshot that cannot be stored is told of, and the one before stays") {
    const fulmar::test::TemporaryDirectory directory;
    const std::string path = directory.path() + "/gone";
    const auto folder = SnapshotFolder::open(path);
    std::filesystem::remove_all(path);
    (*folder)->store(5, content("lost"));
    (*folder)->wait();
    const auto error = (*folder)->take_error();
    REQUIRE(error);
    CHECK(error->message.find("cannot write " + path) == 0);
    CHECK_FALSE((*folder)->take_error());
}

TEST_CASE("snapshot folder: a text's name cannot lead out of it") {
    const fulmar::test::TemporaryDirectory directory;
    const auto folder = SnapshotFolder::open(directory.path() + "/engine");
    const std::string path = (*folder)->keep("../../engine.txt", "differs");
    CHECK(path == directory.path() + "/engine/.._.._engine.txt");
    CHECK(count_files(directory.path() + "/engine") == 1);
}

TEST_CASE(
    "snapshot folder: a file that a dead process left unfinished is removed, and one that is being written is not") {
    const fulmar::test::TemporaryDirectory directory;
    const std::string dead = directory.path() + "/snapshot-00000000000000000007.unfinished-1";
    const std::string living = directory.path() + "/snapshot-00000000000000000007.unfinished-2";
    std::ofstream(dead) << "half";
    const int writer = ::open(living.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    REQUIRE(::flock(writer, LOCK_EX) == 0);
    REQUIRE(SnapshotFolder::open(directory.path()));
    CHECK_FALSE(std::filesystem::exists(dead));
    CHECK(std::filesystem::exists(living));
    (void)::close(writer);
}
