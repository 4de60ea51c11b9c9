// Listing a directory, and reading its files.
#include <doctest/doctest.h>

#include "archive/directory_listing.h"
#include "backup/file_read.h"
#include "backup_rig.h"

namespace fulmar::backup::test {

TEST_CASE("a listing has each file's length, and makes the names durable only if it syncs") {
    for (const bool syncs : {false, true}) {
        bool is_name_lost = false;
        for (std::uint64_t seed = 1; seed <= 20; ++seed) {
            BackupRig rig(UINT64_MAX, seed);
            rig.write("file", Bytes(7));
            archive::DirectoryListing listing(*rig.hub, "cannot list", syncs);
            rig.run(listing);
            REQUIRE(listing.entries().size() == 1);
            CHECK(listing.entries().front().name == "file");
            CHECK(listing.entries().front().length == 7);
            rig.restart(/*is_power_cut=*/true);
            is_name_lost = is_name_lost || rig.load()->entries().empty();
        }
        CHECK(is_name_lost != syncs);
    }
}

TEST_CASE("a reader hands out each byte once, also to a sink that makes it wait") {
    for (const std::size_t length : {0U, 1U, 1U << 20, (1U << 20) + 1}) {
        BackupRig rig;
        Bytes content(length);
        std::ranges::generate(content, [at = 0]() mutable { return static_cast<std::byte>(++at % 251); });
        rig.write("file", content);
        const FileEntry entry{"file", length, sha256(content)};

        Bytes passed;
        FileRead passing(*rig.hub, entry, [&passed, calls = 0](std::span<const std::byte> bytes) mutable {
            const bool takes = ++calls % 3 == 0;
            passed.insert(passed.end(), bytes.begin(), takes ? bytes.end() : bytes.begin());
            return takes;
        });
        rig.run(passing);
        CHECK(!passing.error());
        CHECK((passed == content));
        CHECK(passing.bytes().size() <= 1U << 20);

        FileRead keeping(*rig.hub, entry);
        rig.run(keeping);
        CHECK(!keeping.error());
        CHECK((keeping.bytes() == content));
    }
}

TEST_CASE("a new file is flushed after each MiB, however its bytes come") {
    Bytes content(5'000'000);
    std::ranges::generate(content, [at = 0]() mutable { return static_cast<std::byte>(++at % 251); });
    for (const std::size_t appended : {0U, 2'400'000U, 5'000'000U}) {
        BackupRig rig;
        NewFile file(*rig.hub, "file.new", 0, NewFile::IfExists::kKeep);
        std::uint64_t most_unsynced = 0;
        const auto turn = [&] {
            file.poll();
            rig.hub->poll(1);
            // The disk counts an appended byte twice: for the length, and for the content.
            most_unsynced = std::max(most_unsynced, rig.disk.unsynced_bytes() / 2);
        };
        for (std::size_t at = 0; at < appended; turn()) {
            at += file.append(std::span(content).subspan(at, 200'000)) ? 200'000 : 0;
        }
        file.complete("file", std::span(content).subspan(appended));
        while (!file.is_done()) {
            turn();
        }
        CHECK(most_unsynced == 1024 * 1024);
        FileRead read(*rig.hub, {"file", content.size(), sha256(content)});
        rig.run(read);
        CHECK(!read.error());
    }
}

TEST_CASE("a reader says how a file differs from its manifest") {
    BackupRig rig;
    rig.write("file", Bytes(7));
    const auto error_for = [&rig](const FileEntry& entry) {
        FileRead read(*rig.hub, entry);
        rig.run(read);
        return read.error().value().message;
    };
    CHECK(error_for({"other", 7}).starts_with("other is missing"));
    CHECK(error_for({"file", 8}).starts_with("file has been changed, since it has 7 bytes"));
    CHECK(error_for({"file", 7}).starts_with("file has been changed, since its SHA-256"));
}

}  // namespace fulmar::backup::test
