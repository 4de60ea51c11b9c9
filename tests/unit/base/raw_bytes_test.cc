#include "base/raw_bytes.h"

#include <algorithm>
#include <malloc.h>
#include <sys/resource.h>

#include <doctest/doctest.h>

namespace fulmar::base {
namespace {

long page_faults() {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    return usage.ru_minflt;
}

}  // namespace

TEST_CASE("raw bytes: who makes room does not touch it") {
    mallopt(M_PERTURB, 0);  // Meson has the C library fill what it hands out
    constexpr std::size_t kLength = 64 << 20;
    const long before = page_faults();
    RawBytes bytes(kLength);
    const long made = page_faults();
    std::ranges::fill(bytes, std::byte{7});
    const long filled = page_faults();
    CHECK(made - before < (filled - made) / 2);
}

TEST_CASE("raw bytes: more room keeps what was there") {
    RawBytes bytes(100, std::byte{7});
    bytes.resize(1 << 20);
    CHECK(std::count(bytes.begin(), bytes.begin() + 100, std::byte{7}) == 100);
}

}  // namespace fulmar::base
