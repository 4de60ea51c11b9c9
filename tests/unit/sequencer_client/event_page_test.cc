#include "sequencer/client/replica/event_page.h"

#include <doctest/doctest.h>

namespace fulmar::sequencer::test {
namespace {

constexpr std::uint64_t kFatalCall = EventMark::tag(0, Callback::kMessage) + 7;

/// Two processes die in one call. The arguments are the machine's kills when each of three processes begins.
Failure after_two_deaths(std::uint64_t first, std::uint64_t second, std::uint64_t third) {
    EventPage page;
    for (const std::uint64_t memory_kills : {first, second}) {
        page.recover(memory_kills);
        CHECK(page.witnessed(0).empty());
        page.mark().set(kFatalCall);
    }
    page.recover(third);
    REQUIRE(page.witnessed(0).size() == 1);
    return page.witnessed(0).front().failure;
}

}  // namespace

TEST_CASE("event page: a death is blamed on memory if the kernel has killed during the last process") {
    CHECK(after_two_deaths(3, 4, 5) == Failure::kExhausts);
    CHECK(after_two_deaths(3, 3, 3) == Failure::kDies);
    CHECK(after_two_deaths(3, 4, 4) == Failure::kDies);
}

TEST_CASE("event page: a process that runs out of memory and then dies in that call counts once") {
    EventPage page;
    page.exhausted().set(kFatalCall);
    CHECK_FALSE(page.is_blank());
    page.mark().set(kFatalCall);
    page.recover();
    page.recover();
    CHECK(page.witnessed(0).empty());
    page.exhausted().set(kFatalCall);
    page.recover();
    REQUIRE(page.witnessed(0).size() == 1);
    CHECK(page.witnessed(0).front().sentence() == "runs out of memory at index 7 in on_message");
}

}  // namespace fulmar::sequencer::test
