#include "layout/link_notice.h"

#include <doctest/doctest.h>

namespace fulmar::layout {

TEST_CASE("link notice: a history that was left behind keeps its released text") {
    const std::string released = "0123456789abcdef00000000000000ff@4096 ffffffffffffffff0000000000000000@0 ";
    std::vector<NoticedHistory> histories{{{0x0123456789abcdef, 0xff}, 4096}, {{UINT64_MAX, 0}, 0}};
    CHECK(encode_link_notice(histories) == released);
    CHECK(decode_link_notice(released) == histories);

    // A released member looks for its own id with an `@` after it, so the present history must have none.
    histories.insert(histories.begin(), {{1, 2}});
    const std::string with_present = "00000000000000010000000000000002 " + released;
    CHECK(encode_link_notice(histories) == with_present);
    CHECK(decode_link_notice(with_present) == histories);
}

TEST_CASE("link notice: a word that cannot be read is ignored") {
    const std::string id = "00000000000000010000000000000002";
    const std::vector<NoticedHistory> sound{{{1, 2}, 64}};
    for (const std::string& word :
        {std::string(), std::string("later=1"), id.substr(1), id.substr(1) + "@5", id + "0",
            "x" + id.substr(1), id + "@", id + "@-1", id + "@5x", id + "#5", id + "@9223372036854775808"}) {
        CAPTURE(word);
        CHECK(decode_link_notice(word + " " + id + "@64 ") == sound);
    }
    CHECK(decode_link_notice(id + "@64 " + id + "@12") == sound);  // The last word may have been cut.
}

TEST_CASE("link notice: the last histories are left out if they do not fit") {
    std::vector<NoticedHistory> histories;
    for (std::uint64_t id = 0; id < 10; ++id) {
        histories.push_back({{id, id}, 1'000'000});
    }
    const std::string notice = encode_link_notice(histories);
    histories.resize(kLinkNoticeMax / (32 + std::string_view("@1000000 ").size()));
    CHECK(decode_link_notice(notice) == histories);
}

}  // namespace fulmar::layout
