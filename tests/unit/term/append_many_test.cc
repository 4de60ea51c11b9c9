#include "term/append_many.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <doctest/doctest.h>

#include "base/prng.h"
#include "log_fixture.h"
#include "term/unblock.h"

using namespace fulmar;
using namespace fulmar::term;
using namespace fulmar::term::testing;

namespace {

/// A log with a producer of either kind.
struct BatchLog : TestLog {
    explicit BatchLog(bool is_exclusive_log, std::int32_t term_offset = 0)
        : TestLog(7, 0, term_offset), is_exclusive(is_exclusive_log) {
        log.set_connected(true);
        if (is_exclusive) {
            appender = ExclusiveAppender(log, kIds);
        }
    }

    template <class... Hook>
    Appended many(Buffers messages, std::int64_t limit = kNoLimit, Hook... hook) {
        return is_exclusive ? appender.append_many(limit, messages, 99, hook...)
                            : append_many_concurrent(log, kIds, limit, messages, 99, hook...);
    }
    Appended one_by_one(Buffers messages, std::int64_t limit) {
        const auto one = [&](std::span<const std::byte> message) {
            return is_exclusive ? appender.append(limit, message, 99)
                                : append_concurrent(log, kIds, limit, Buffers(&message, 1),
                                      static_cast<std::int32_t>(message.size()), 99);
        };
        Appended all{0, log.producer_position()};
        for (; all.count < messages.size(); ++all.count) {
            all.result = one(messages[all.count]);
            all.result = all.result == kAdminAction ? one(messages[all.count]) : all.result;
            if (all.result < 0) {
                break;
            }
        }
        return all;
    }

    bool is_exclusive;
    ExclusiveAppender appender;
};

}  // namespace

TEST_CASE("term: a batch gives the same frames and answers as its messages one by one") {
    const std::vector<std::byte> bytes = numbered_body(kTermLength);
    for (const bool is_exclusive : {false, true}) {
        CAPTURE(is_exclusive);
        BatchLog batched(is_exclusive);
        BatchLog single(is_exclusive);
        base::Prng prng(1);
        std::int64_t position = 0;
        std::array<int, 3> endings{};
        for (int round = 0; round < 400; ++round) {
            std::vector<std::span<const std::byte>> batch(prng.below(60));
            for (auto& message : batch) {
                // Mostly short. Some need fragments, and a few are too long.
                const std::uint64_t longest = prng.below(20) == 0 ? 9000 : prng.below(4) == 0 ? 1500 : 70;
                const std::uint64_t begin = prng.below(100);
                message = std::span(bytes).subspan(begin, prng.below(longest));
            }
            const std::int64_t limit = position + prng.between(0, kTermLength / 2);
            const Appended got = batched.many(batch, limit);
            const Appended expected = single.one_by_one(batch, limit);
            REQUIRE(got.count == expected.count);
            REQUIRE(got.result == expected.result);
            ++endings[got.result >= 0 ? 0 : got.result == kBackPressured ? 1 : 2];
            const std::int64_t begin = position;
            while (position < single.log.producer_position()) {
                const std::int32_t length = single.length_at(position);
                const auto compared =
                    static_cast<std::size_t>(single.padding_at(position) ? wire::kDataHeaderLength : length);
                REQUIRE(std::memcmp(batched.log.at(position), single.log.at(position), compared) == 0);
                position += wire::align_frame(length);
            }
            REQUIRE(batched.log.producer_position() == position);
            REQUIRE(batched.length_at(position) == 0);
            for (std::int64_t at = begin; at < position && !is_exclusive; at += wire::kFrameAlignment) {
                std::memset(batched.log.at(at), 0, wire::kFrameAlignment);
            }
        }
        CHECK(position > 10 * kTermLength);
        CHECK(*std::ranges::min_element(endings) > 5);
    }
}

TEST_CASE("term: all of a run becomes padding when its producer dies in it") {
    const std::vector<std::byte> body(100, std::byte{0x7F});
    const std::array<std::span<const std::byte>, 3> batch{body, body, body};
    for (const bool is_exclusive : {false, true}) {
        for (const DieAt death : {DieAt{KillPoint::kAfterTail}, DieAt{KillPoint::kAfterNegativeLength},
                 DieAt{KillPoint::kBeforeCommit, 1}, DieAt{KillPoint::kBeforeCommit, 2},
                 DieAt{KillPoint::kBeforeCommit, 3}}) {
            CAPTURE(is_exclusive);
            CAPTURE(static_cast<int>(death.point));
            BatchLog test(is_exclusive);
            for (std::int64_t at = 32; at < 1024 && is_exclusive; at += wire::kFrameAlignment) {
                test.scribble_length(at, wire::kFrameAlignment);  // an earlier lap
            }
            const Appended answer = test.many(batch, kNoLimit, death);
            CHECK(answer.count == 0);
            CHECK(answer.result == kClosed);
            // Aeron's drivers pad by this length too.
            CHECK(test.length_at(0) == (death.point == KillPoint::kAfterTail ? 0 : -480));
            CHECK(unblock(test.log, 0) == UnblockResult::kUnblocked);
            CHECK(test.padding_at(0));
            CHECK(test.length_at(0) == 480);
            CHECK(test.length_at(480) == 0);
        }
    }
}

TEST_CASE("term: a batch does not wait for another producer's rotation") {
    const std::vector<std::byte> body(32);
    const std::array<std::span<const std::byte>, 2> batch{body, body};
    BatchLog test(false);
    test.log.tail_release(0, layout::RawTail::pack(8, 0));
    const Appended answer = test.many(batch);
    CHECK(answer.count == 0);
    CHECK(answer.result == kAdminAction);
}
