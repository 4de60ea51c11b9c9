// Listing a directory, and reading its files.
#include <doctest/doctest.h>

#include "archive/directory_listing.h"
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

}  // namespace fulmar::backup::test
