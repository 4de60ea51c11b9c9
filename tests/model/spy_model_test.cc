// A spy copies a frame and then checks the log's tail, while the real exclusive appender laps it. The payload
// is two relaxed words, because the model keeps no history of plain bytes.
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/bytes.h"
#include "model_test.h"
#include "sequencer/client/spy_check.h"
#include "term/append.h"

#ifndef FULMAR_MODEL_SHADOW
#error "build this against tests/model/shadow: else nothing reaches the scheduler"
#endif

using namespace fulmar;
using model::check;
using model::Program;

namespace {

constexpr std::int32_t kFeedTermLength = 64 * 1024;
constexpr std::int32_t kHalfTerm = kFeedTermLength / 2;
/// The last frame overwrites the first.
constexpr std::uint64_t kFrames = 2 * layout::kPartitionCount + 1;
constexpr std::size_t kFirstWord = wire::kDataHeaderLength;
constexpr std::size_t kLastWord = kHalfTerm - sizeof(std::uint64_t);

struct Variant {
    bool writer_has_fence = true;
    bool checks_after_copy = true;
};

struct Verdicts {
    int accepted = 0;
    int rejected_torn = 0;
};

/// One mapping serves all executions.
layout::LogBuffer fresh_log() {
    static std::vector<std::uint64_t> words(
        static_cast<std::size_t>(layout::log_file_length(kFeedTermLength, layout::kPageSizeMin)) / 8);
    const std::span<std::byte> bytes = std::as_writable_bytes(std::span(words));
    std::memset(bytes.data(), 0, bytes.size());
    layout::LogBuffer log = layout::LogBuffer::create(bytes, {.initial_term_id = 0,
                                                                 .mtu = 65504,
                                                                 .term_length = kFeedTermLength,
                                                                 .session_id = 1,
                                                                 .stream_id = 2});
    log.init_tails(0, 0);
    return log;
}

struct Feed {
    Variant variant;
    layout::LogBuffer log = fresh_log();
    term::ExclusiveAppender appender{log, {.session_id = 1, .stream_id = 2}};

    void publish(std::uint64_t number) {
        term::ClaimedFrame claim;
        std::int64_t end = term::kAdminAction;
        while (end == term::kAdminAction) {
            end = appender.claim(INT64_MAX, kHalfTerm - wire::kDataHeaderLength, claim);
        }
        check(end > 0, "the writer never waits for the spy");
        if (variant.writer_has_fence) {
            // claim() has passed a std::atomic_thread_fence, which the model cannot see.
            model::SimFence::pass(std::memory_order_release);
        }
        base::store_relaxed(claim.frame, kFirstWord, number);
        base::store_relaxed(claim.frame, kLastWord, number);
        term::commit(claim);
    }

    [[nodiscard]] bool is_intact() const { return sequencer::is_copy_intact<model::SimFence>(log, 0); }

    void copy_first_frame(Verdicts& verdicts) const {
        const std::byte* frame = log.at(0);
        if (wire::frame_length_acquire(frame) <= 0) {
            return;
        }
        const bool was_intact = !variant.checks_after_copy && is_intact();
        const auto first = base::load_relaxed<std::uint64_t>(frame, kFirstWord);
        const auto last = base::load_relaxed<std::uint64_t>(frame, kLastWord);
        if (variant.checks_after_copy ? is_intact() : was_intact) {
            check(first == 1 && last == 1, "an accepted copy has no byte of a later lap");
            ++verdicts.accepted;
        } else if (first != last) {
            ++verdicts.rejected_torn;
        }
    }
};

auto lapped_spy(Variant variant, Verdicts& verdicts) {
    return [variant, &verdicts](Program& program) {
        auto feed = std::make_shared<Feed>(Feed{.variant = variant});
        feed->publish(1);
        program.thread([feed] {
            for (std::uint64_t number = 2; number <= kFrames; ++number) {
                feed->publish(number);
            }
        });
        program.thread([feed, &verdicts] { feed->copy_first_frame(verdicts); });
    };
}

/// A false acceptance takes two stale loads: the term count and the tail.
model::Options bounds() {
    model::Options options;
    options.preemptions_max = 2;
    options.stale_loads_max = 2;
    return options;
}

std::string failure_of(Variant variant) {
    Verdicts verdicts;
    return model::explore(bounds(), lapped_spy(variant, verdicts)).failure;
}

}  // namespace

TEST_CASE("model spy: a copy that passes the check is the frame that was published") {
    Verdicts verdicts;
    model::expect_pass(model::explore(bounds(), lapped_spy({}, verdicts)));
    CHECK(verdicts.accepted > 0);
    CHECK(verdicts.rejected_torn > 0);
}

TEST_CASE("model spy: the reader's fence is needed") {
    Verdicts verdicts;
    model::Options options = bounds();
    for (const std::string& site : model::explore(options, lapped_spy({}, verdicts)).ordered_sites) {
        options.weakened_site = site.starts_with("spy_check.h:") ? site : options.weakened_site;
    }
    REQUIRE_FALSE(options.weakened_site.empty());
    CHECK(model::explore(options, lapped_spy({}, verdicts)).failure ==
          "an accepted copy has no byte of a later lap");
}

TEST_CASE("model spy: the writer's fence is needed") {
    CHECK(failure_of({.writer_has_fence = false}) == "an accepted copy has no byte of a later lap");
}

TEST_CASE("model spy: a check before the copy is not enough") {
    CHECK(failure_of({.checks_after_copy = false}) == "an accepted copy has no byte of a later lap");
}
