#include <doctest/doctest.h>

#include "fulmar/bookmark.h"

TEST_CASE("bookmark: its text gives it back, and no other text is read") {
    const fulmar::Bookmark bookmark{0xab, UINT64_MAX, 700, UINT32_MAX};
    const std::string history = "00000000000000abffffffffffffffff";
    CHECK(to_string(bookmark) == history + ":700:4294967295");
    CHECK(fulmar::parse_bookmark(to_string(bookmark)) == bookmark);
    const fulmar::Bookmark with_term{0xab, UINT64_MAX, 700, 2, 9};
    CHECK(to_string(with_term) == history + ":700:2:9");
    CHECK(fulmar::parse_bookmark(to_string(with_term)) == with_term);
    for (const char* rest : {"", ":", "::", ":700", ":700:", ":700:4294967296", ":-1:1", "0:700:1", ":700:1 ",
             ":700:1:", ":700::9", ":700:1:-9", ":700:1:9:1"}) {
        CHECK_FALSE(fulmar::parse_bookmark(history + rest));
    }
    CHECK_FALSE(fulmar::parse_bookmark(""));
    CHECK_FALSE(fulmar::parse_bookmark(history.substr(1) + "g:700:1"));
}
