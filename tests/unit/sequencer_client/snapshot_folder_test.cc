#include "drivers/sequencer_runtime/snapshot_folder.h"

#include <array>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <sys/file.h>
#include <unistd.h>

#include <doctest/doctest.h>

#include "tests/temporary_directory.h"
#include "tests/unit/skip.h"

using namespace fulmar;
using fulmar::drivers::SnapshotFolder;
using fulmar::sequencer::snapshot_name;

namespace {

void store_text(
    SnapshotFolder& folder, std::uint64_t index, std::string_view text, std::string_view suffix = "") {
    const auto file = folder.create().value();
    REQUIRE(file->append(std::as_bytes(std::span(text))));
    folder.store(file, index, suffix);
    folder.wait();
}

std::string text_in(const sequencer::SnapshotFile& file) {
    std::string text(file.length() + 1, ' ');
    text.resize(file.read(0, std::as_writable_bytes(std::span(text))).value());
    return text;
}

/// Returns how much of the file is dirty or being written, if the kernel tells that.  units: bytes
std::optional<std::uint64_t> unflushed_in(int fd) {
    constexpr long kCachestat = 451;  // Linux 6.5
    std::array<std::uint64_t, 2> whole_file{};
    std::array<std::uint64_t, 5> pages{};  // cached, dirty, being written, and two more
    if (::syscall(kCachestat, fd, whole_file.data(), pages.data(), 0) != 0) {
        return std::nullopt;
    }
    return (pages[1] + pages[2]) * static_cast<std::uint64_t>(::getpagesize());
}

std::size_t count_files(const std::string& path) {
    std::size_t count = 0;
    for (const auto& each : std::filesystem::directory_iterator(path)) {
        count += each.is_regular_file();
    }
    return count;
}

}  // namespace

TEST_CASE("snapshot folder: the last two of each application are kept") {
    const fulmar::test::TemporaryDirectory directory;
    const std::string path = directory.path() + "/new/engine";
    const auto folder = SnapshotFolder::lock(path).value();
    const std::string large(3'000'000, 'x');
    store_text(*folder, 5, "other", "-1f");
    for (const std::uint64_t index : {9U, 10U, 200U}) {
        store_text(*folder, index, index == 200 ? large : "old");
    }
    CHECK_FALSE(folder->is_busy());
    CHECK_FALSE(folder->take_error());
    CHECK(count_files(path) == 3);
    CHECK(folder->names() ==
          std::vector{snapshot_name(5, "-1f"), snapshot_name(10, ""), snapshot_name(200, "")});
    CHECK(text_in(*folder->open("snapshot-00000000000000000200").value()) == large);
    store_text(*folder, 7, "of a replica that has begun earlier");
    CHECK(folder->names() ==
          std::vector{snapshot_name(5, "-1f"), snapshot_name(7, ""), snapshot_name(200, "")});
}

TEST_CASE("snapshot folder: a file that was not finished, or was set aside, is no snapshot") {
    const fulmar::test::TemporaryDirectory directory;
    const auto folder = SnapshotFolder::lock(directory.path()).value();
    store_text(*folder, 5, "whole");
    store_text(*folder, 8, "damaged");
    folder->set_aside(snapshot_name(8, ""));
    REQUIRE(folder->create());
    CHECK(count_files(directory.path()) == 2);
    std::ofstream(directory.path() + "/snapshot-00000000000000000006.unfinished-7") << "half";
    std::ofstream(directory.path() + "/notes.txt") << "of somebody else";
    CHECK(folder->names() == std::vector{snapshot_name(5, "")});
}

TEST_CASE("snapshot folder: one replica at a time uses it") {
    const fulmar::test::TemporaryDirectory directory;
    auto first = SnapshotFolder::lock(directory.path()).value();
    CHECK(SnapshotFolder::lock(directory.path()).error().message.starts_with("another replica keeps"));
    first.reset();
    CHECK(SnapshotFolder::lock(directory.path()));
}

TEST_CASE("snapshot folder: a snapshot that cannot be written or stored is reported") {
    const fulmar::test::TemporaryDirectory directory;
    const std::string path = directory.path() + "/gone";
    const auto folder = SnapshotFolder::lock(path).value();
    const auto file = folder->create().value();
    std::filesystem::remove_all(path);
    CHECK(folder->create().error().message.starts_with("cannot write " + path));
    folder->store(file, 5, "");
    folder->wait();
    const auto error = folder->take_error();
    REQUIRE(error);
    CHECK(error->message.starts_with("cannot rename a file to " + path));
    CHECK_FALSE(folder->take_error());
}

TEST_CASE("snapshot folder: a temporary file has no name") {
    const fulmar::test::TemporaryDirectory directory;
    SnapshotFolder temporary(directory.path(), -1);
    CHECK_FALSE(temporary.has_folder());
    const auto file = temporary.create().value();
    REQUIRE(file->append(std::as_bytes(std::span(std::string_view("state")))));
    CHECK(text_in(*file) == "state");
    CHECK(count_files(directory.path()) == 0);
}

TEST_CASE("snapshot folder: no file has over 2 MiB unflushed") {
    const fulmar::test::TemporaryDirectory directory;
    const std::vector<std::byte> piece(300'000, std::byte{1});
    for (const auto& file : {drivers::DiskFile::create(directory.path() + "/named").value(),
             drivers::DiskFile::create_unnamed(directory.path()).value()}) {
        if (!unflushed_in(file->descriptor())) {
            fulmar::test::skip_case("the kernel does not count a file's dirty pages");
            return;
        }
        while (file->length() < 6'000'000) {
            REQUIRE(file->append(piece));
            REQUIRE(unflushed_in(file->descriptor()).value() <= 2 * 1024 * 1024);
        }
    }
}

TEST_CASE("snapshot folder: a text's name cannot lead out of it") {
    const fulmar::test::TemporaryDirectory directory;
    const auto folder = SnapshotFolder::lock(directory.path() + "/engine").value();
    CHECK(
        folder->keep("../../engine.txt", "differs").value() == directory.path() + "/engine/.._.._engine.txt");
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
    REQUIRE(SnapshotFolder::lock(directory.path()));
    CHECK_FALSE(std::filesystem::exists(dead));
    CHECK(std::filesystem::exists(living));
    (void)::close(writer);
}
