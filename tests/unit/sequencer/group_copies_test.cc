// Replicas race to write the same messages. The order takes from each what continues its own messages.
#include "sequencer/order/group_copies.h"

#include <array>
#include <string>

#include <doctest/doctest.h>

#include "sequencer/order/output_sum.h"

using namespace fulmar;
using namespace fulmar::sequencer;

namespace {

struct CopyReplica {
    Outbox outbox;

    void write(std::string_view text, SourceId to = 1, std::uint64_t cause = 5) {
        outbox.add(std::as_bytes(std::span(text)), to, cause);
    }
    /// Their sum, for a leader that has them already.
    [[nodiscard]] std::uint32_t sum_of(std::uint64_t first, std::uint64_t last) const {
        std::uint32_t sum = 0;
        for (; first <= last; ++first) {
            const Outbox::Message message = outbox.at(first);
            sum += output_sum(first, message.bytes, message.to, message.cause);
        }
        return sum;
    }
};

/// Checksums after their way through a BatchRequest.
CopySums as_received(const CopySums& sums) {
    std::array<std::byte, kBatchHeader> header{};
    sbe::Encoder<BatchRequest> request(header);
    sums.write(request);
    REQUIRE(request.finish());
    return CopySums::read(*sbe::Decoder<BatchRequest>::decode(header));
}

/// A leader's side of it.
struct CopyLeader {
    GroupCopies copies;
    std::uint64_t next = 1;

    CopyLeader() { copies.begin(0); }
    /// Whether the batch is taken, but for what is there already.
    bool offer(const CopyReplica& from, std::uint64_t first, std::uint16_t count) {
        const CopySums read = as_received(CopySums::of(from.outbox, first, count));
        const std::uint32_t known = first < next ? from.sum_of(first, next - 1) : 0;
        if (!copies.continues(read, known)) {
            return false;
        }
        copies.take(read, known, first + count - 1);
        next = first + count;
        return true;
    }
};

}  // namespace

TEST_CASE("group copies: replicas that write the same take turns as they like") {
    CopyReplica a;
    CopyReplica b;
    CopyLeader leader;
    for (int i = 0; i < 10; ++i) {
        a.write(std::to_string(i));
        b.write(std::to_string(i));
    }
    CHECK(leader.offer(a, 1, 2));
    CHECK(leader.offer(b, 3, 2));
    CHECK(leader.offer(a, 4, 3));  // one of them is there already
    a.outbox.release(4);
    CHECK(leader.offer(a, 7, 1));
    CHECK(leader.offer(b, 5, 4));
    b.outbox.release(8);
    CHECK(leader.offer(b, 9, 2));
}

TEST_CASE("group copies: nothing is taken of a replica behind a message that it wrote otherwise") {
    CopyReplica right;
    CopyReplica wrong;
    CopyLeader leader;
    right.write("one");
    wrong.write("one");
    right.write("two");
    SUBCASE("by its bytes") {
        wrong.write("too");
    }
    SUBCASE("by its length") {
        wrong.write(std::string_view("two\0", 4));
    }
    SUBCASE("by its receiver") {
        wrong.write("two", 2);
    }
    SUBCASE("by its cause") {
        wrong.write("two", 1, 6);
    }
    right.write("three");
    wrong.write("three");
    CHECK(leader.offer(right, 1, 2));
    CHECK_FALSE(leader.offer(wrong, 3, 1));
    CHECK_FALSE(leader.offer(wrong, 2, 2));
    CHECK_FALSE(leader.offer(wrong, 1, 3));
    CHECK(leader.offer(right, 3, 1));
}

TEST_CASE("group copies: a leader that knows nothing of the messages before takes who has compared them") {
    CopyReplica a;
    a.write("one");
    a.write("two");
    a.write("three");
    CopyLeader leader;
    leader.copies.begin(2);
    leader.next = 3;
    CHECK_FALSE(leader.offer(a, 3, 1));
    a.outbox.release(1);
    CHECK_FALSE(leader.offer(a, 2, 2));
    a.outbox.release(2);
    CHECK(leader.offer(a, 3, 1));
}

TEST_CASE("group copies: who has compared nothing for long has to read first") {
    CopyReplica a;
    CopyReplica slow;
    CopyLeader leader;
    for (std::uint64_t i = 1; i <= 5'000; ++i) {
        a.write("x");
        slow.write("x");
        REQUIRE(leader.offer(a, i, 1));
        a.outbox.release(i);
    }
    slow.write("y");
    CHECK_FALSE(leader.offer(slow, 5'001, 1));
    slow.outbox.release(4'000);
    CHECK(leader.offer(slow, 5'001, 1));
}

TEST_CASE("group copies: the sums are right whichever messages were summed before") {
    CopyReplica a;
    const auto check = [&a](std::uint64_t first, std::uint16_t count) {
        const CopySums sums = CopySums::of(a.outbox, first, count);
        CHECK(sums.before == a.sum_of(a.outbox.first(), first - 1));
        CHECK(sums.after == a.sum_of(a.outbox.first(), first + count - 1));
    };
    for (std::size_t i = 0; i < 200; ++i) {
        a.write(std::string(i, 'x'));
    }
    check(1, 3);
    a.outbox.release(10);
    check(15, 5);
    check(11, 2);
    a.outbox.release(12);
    check(18, 100);
    a.outbox.renumber(3);
    check(6, 150);
    a.outbox.restart(0);
    a.write("again");
    check(1, 1);
}

TEST_CASE("group copies: programs that say nothing are taken as they come") {
    CopyReplica a;
    a.write("one");
    a.write("two");
    GroupCopies copies;
    copies.begin(0);
    const CopySums nothing = as_received({});
    CHECK(copies.continues(nothing, 0));
    copies.take(nothing, 0, 1);
    CHECK_FALSE(copies.continues(CopySums::of(a.outbox, 2, 1), 0));
    a.outbox.release(1);
    CHECK(copies.continues(CopySums::of(a.outbox, 2, 1), 0));
}
