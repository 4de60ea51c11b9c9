#include "layout/log_pages.h"

#include <algorithm>
#include <vector>

#include <doctest/doctest.h>

#include "base/bytes.h"
#include "layout/log_buffer.h"

namespace layout_tests {

using namespace fulmar;

namespace {

constexpr std::int32_t kPagedTerm = 256 * 1024;
constexpr std::int64_t kPagedLap = std::int64_t{layout::kPartitionCount} * kPagedTerm;

/// A file whose pages are only counted.
struct Pages {
    explicit Pages(std::int64_t start)
        : taken(file.size() / layout::kPageSizeMin),
          pages(file, kPagedTerm, start, [this](std::span<std::byte> part) { return take(part); }) {}

    bool take(std::span<std::byte> part) {
        ++requests;
        if (is_full) {
            return false;
        }
        const auto first = static_cast<std::size_t>(part.data() - file.data()) / layout::kPageSizeMin;
        const auto end =
            base::align_up<std::size_t>(
                static_cast<std::size_t>(part.data() - file.data()) + part.size(), layout::kPageSizeMin) /
            layout::kPageSizeMin;
        std::fill(taken.begin() + static_cast<std::ptrdiff_t>(first),
            taken.begin() + static_cast<std::ptrdiff_t>(end), true);
        return true;
    }
    [[nodiscard]] bool has(std::int64_t position) const {
        return taken[static_cast<std::size_t>(position % kPagedLap) / layout::kPageSizeMin];
    }

    std::vector<std::byte> file = std::vector<std::byte>(
        static_cast<std::size_t>(layout::log_file_length(kPagedTerm, layout::kPageSizeMin)));
    std::vector<bool> taken;
    bool is_full = false;
    int requests = 0;
    layout::LogPages pages;
};

}  // namespace

TEST_CASE("log_pages: a new log has its metadata, the beginning of each term, and what was asked for") {
    const std::int64_t start = 5 * kPagedTerm + 96;
    Pages log(start);
    REQUIRE(log.pages.open(start + 100'000));
    CHECK(log.taken.back());
    for (int term = 0; term < layout::kPartitionCount; ++term) {
        CHECK(log.has(std::int64_t{term} * kPagedTerm));
    }
    for (std::int64_t at = start; at <= start + 100'000; at += 32) {
        REQUIRE(log.has(at));
    }
    CHECK_FALSE(log.has(start + 200'000));
}

TEST_CASE("log_pages: whoever may go up to a position finds pages as far as it, and one header further") {
    Pages log(0);
    REQUIRE(log.pages.open(0));
    for (std::int64_t at = 0; at < 2 * kPagedLap; at += 4064) {
        REQUIRE(log.pages.cover(at));
        REQUIRE(log.has(at));
        REQUIRE(log.has(at + 31));
    }
    const int requests = log.requests;
    CHECK(log.pages.cover(100 * kPagedLap));
    CHECK(log.requests == requests);
}

TEST_CASE(
    "log_pages: a full file system stops the limit where claims still have pages, and is asked again later") {
    constexpr std::int64_t kClaim = kPagedTerm / 4;
    Pages log(0);
    REQUIRE(log.pages.open(kClaim));
    log.is_full = true;
    const std::int64_t limit = log.pages.limit(kPagedTerm / 2, 0, kClaim);
    CHECK(limit >= 0);
    CHECK(limit < kPagedTerm / 2);
    CHECK(log.has(limit + kClaim + 31));
    CHECK(log.pages.lacks_space());
    const int requests = log.requests;
    CHECK(log.pages.limit(kPagedTerm / 2, 0, kClaim) == limit);
    CHECK(log.requests == requests);
    log.is_full = false;
    log.pages.try_again();
    CHECK(log.pages.limit(kPagedTerm / 2, 0, kClaim) == kPagedTerm / 2);
    CHECK_FALSE(log.pages.lacks_space());
}

TEST_CASE("log_pages: another thread takes the pages of a log that moves, and an idle log asks for none") {
    for (const std::int64_t start : {0, 65'504, 5 * kPagedTerm + 96}) {
        Pages log(start);
        REQUIRE(log.pages.open(start));
        int asked = 0;
        const auto supply = log.pages.share([&] { ++asked; });
        REQUIRE(log.pages.cover(start + 10'000));
        CHECK(asked == 0);
        for (std::int64_t at = start; at < start + 2 * kPagedLap; at += 4064) {
            const int requests = log.requests;
            REQUIRE(log.pages.cover(at));
            REQUIRE(log.requests == requests);
            REQUIRE(log.has(at + 31));
            supply->take_wanted();
        }
        CHECK(asked <= 6);
    }
}

TEST_CASE("log_pages: the owner takes what the other thread has not, and waits when there is no space") {
    constexpr std::int64_t kClaim = kPagedTerm / 4;
    Pages log(0);
    REQUIRE(log.pages.open(kClaim));
    const auto supply = log.pages.share([] {});
    REQUIRE(log.pages.cover(kPagedTerm));
    CHECK(log.has(kPagedTerm));
    log.is_full = true;
    supply->take_wanted();
    CHECK_FALSE(log.pages.lacks_space());
    const std::int64_t limit = log.pages.limit(2 * kPagedTerm, kPagedTerm, kClaim);
    CHECK(log.pages.lacks_space());
    CHECK(log.has(limit + kClaim + 31));
    CHECK_FALSE(log.has(limit + kClaim + 64));
}

TEST_CASE("log_pages: a log that has all its pages never asks") {
    layout::LogPages pages;
    CHECK(pages.cover(1'000'000'000'000));
    CHECK(pages.limit(77, 0, 1 << 20) == 77);
}

}  // namespace layout_tests
