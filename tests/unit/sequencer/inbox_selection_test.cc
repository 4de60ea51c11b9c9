#include "sequencer/order/inbox_selection.h"

#include <algorithm>
#include <array>
#include <string>
#include <vector>

#include "base/prng.h"
#include "order_log.h"
#include "sequencer/order/encoded.h"
#include "sequencer/order/long_answer.h"
#include "sequencer/order/sequenced.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

namespace {

/// Two gateways and an application.
struct SelectionScene {
    static constexpr SourceId kOurs = 1;
    static constexpr SourceId kTheirs = 2;
    static constexpr SourceId kEngine = 3;
    static constexpr std::uint64_t kOpenId = 11;

    SelectionScene() {
        for (const Bytes& event :
            {log.open("ours", SourceKind::kGateway, kOpenId), log.open("theirs", SourceKind::kGateway, 12),
                log.open("engine", SourceKind::kGroup, 13, "a")}) {
            const SourceState* source = nullptr;
            REQUIRE(order.apply(*sbe::Decoder<Opened>::decode(event), source));
        }
    }

    [[nodiscard]] std::vector<Bytes> select(
        std::span<const std::byte> entry, bool wants_published = false) const {
        InboxQueue queue;
        InboxSelection{kOurs, kOpenId, wants_published}.select(entry, order, queue);
        std::vector<Bytes> events;
        for (; queue.has_event(); queue.drop_event()) {
            events.emplace_back(queue.event().begin(), queue.event().end());
        }
        REQUIRE(queue.size() == 0);
        return events;
    }
    [[nodiscard]] bool has_whole(const Bytes& entry) const {
        return select(entry) == std::vector<Bytes>{entry};
    }
    [[nodiscard]] bool lacks(const Bytes& entry) const { return select(entry, true).empty(); }

    /// Returns a batch of the application, whose messages have any recipients, lengths and causes.
    Bytes draw_batch(base::Prng& random) {
        BatchBuilder builder(1'408);
        std::uint64_t cause = random.below(3) * 1'000;
        SourceId to = kOurs;
        for (std::uint64_t left = 1 + random.below(30); left > 0; --left) {
            to = random.chance(0.5) ? to : static_cast<SourceId>(random.below(5));
            cause += cause == 0 ? 0 : random.below(3);
            (void)builder.add(Bytes(random.below(30), static_cast<std::byte>('a' + left % 26)), to, cause);
        }
        Bytes batch = encoded<Batch>(0, [&](sbe::Encoder<Batch>& head) {
            head.set<"leadershipTerm">(7)
                .set<"index">(10'000 + random.below(1'000))
                .set<"time">(random.between(1, 1'000'000))
                .set<"sequence">(1 + random.below(1'000))
                .set<"cause">(builder.cause())
                .set<"source">(kEngine)
                .set<"count">(builder.count())
                .set<"epoch">(2U);
        });
        if (random.chance(0.2)) {
            mark_as_of_timers(batch);
        }
        batch.insert(batch.end(), builder.messages().begin(), builder.messages().end());
        return batch;
    }

    /// Adds a line with all that a reader learns, for each message to one of these recipients.
    static void describe(const Bytes& event, const std::vector<SourceId>& recipients, std::string& lines) {
        const auto batch = sbe::Decoder<Batch>::decode(event);
        REQUIRE(batch);
        const auto messages = std::span(event).subspan(kBatchHeader);
        REQUIRE(is_sound(messages, batch->get<"count">()));
        std::uint64_t last = 0;
        each_message(*batch, messages, [&](const Sequenced& each) {
            last = each.index;
            if (std::ranges::count(recipients, each.to) == 0) {
                return;
            }
            for (const std::uint64_t number : std::array<std::uint64_t, 9>{each.index,
                     static_cast<std::uint64_t>(each.time_ns), each.from, each.to, each.sequence, each.cause,
                     static_cast<std::uint64_t>(batch->get<"leadershipTerm">()), batch->get<"epoch">(),
                     sbe::read_header<SequencerSchema>(event)->version}) {
                lines += std::to_string(number) + " ";
            }
            lines += std::string(each.text()) + "\n";
        });
        CHECK(last_index_of(event) == last);
    }

    [[nodiscard]] static Bytes refusal_of_answer(RefusalReason reason, const std::string& awaited) {
        return encoded<Refused>(awaited.size(), [&](sbe::Encoder<Refused>& event) {
            event.set<"index">(9U).set<"source">(kEngine).set<"reason">(reason);
            event.data<"awaited">(awaited);
        });
    }

    OrderLog log;
    OrderState order;
};

}  // namespace

TEST_CASE_FIXTURE(
    SelectionScene, "inbox selection: the runs hold what a reader of the feed selects, and no more") {
    const std::vector<SourceId> anybody{0, 1, 2, 3, 4};
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        CAPTURE(seed);
        base::Prng random(seed);
        const Bytes batch = draw_batch(random);
        const bool wants_published = seed % 2 == 0;
        std::string from_feed;
        describe(batch, {kOurs, wants_published ? kEverybody : kOurs}, from_feed);
        std::string from_inbox;
        for (const Bytes& run : select(batch, wants_published)) {
            describe(run, anybody, from_inbox);
        }
        REQUIRE(from_inbox == from_feed);
    }
}

TEST_CASE_FIXTURE(SelectionScene, "inbox selection: neighbours with one recipient share an event") {
    CHECK(has_whole(log.batch(kEngine, 1, {{"a", kOurs}, {"", kOurs}, {"c", kOurs}})));
    CHECK(select(log.batch(kEngine, 4, {{"a", kOurs}, {"b", kOurs}, {"c", kTheirs}, {"d", kOurs}})).size() ==
          2);
}

TEST_CASE_FIXTURE(SelectionScene, "inbox selection: a gateway gets its own events, and none of another's") {
    CHECK(has_whole(log.batch(kOurs, 1, {{"a"}, {"b", kEngine}})));
    CHECK(has_whole(log.refused(kOurs, 3)));
    CHECK(has_whole(log.gone(kOurs)));
    CHECK(has_whole(log.halted(kOurs)));
    CHECK(lacks(log.batch(kTheirs, 1, {{"to all"}, {"to it", kOurs}})));
    CHECK(lacks(log.refused(kTheirs, 3)));
    CHECK(lacks(log.gone(kTheirs)));
    CHECK(lacks(log.gone(kEngine)));
    CHECK(lacks(log.state_hash(kEngine, 1, 1)));
    CHECK(lacks(log.tick()));
}

TEST_CASE_FIXTURE(SelectionScene, "inbox selection: only a successor's opening is in the inbox") {
    CHECK(has_whole(log.open("ours", SourceKind::kGateway, kOpenId + 100)));
    CHECK(lacks(log.open("ours", SourceKind::kGateway, kOpenId, gateway_step::kConfirm)));
    CHECK(lacks(log.open("theirs", SourceKind::kGateway, kOpenId + 100)));
}

TEST_CASE_FIXTURE(SelectionScene, "inbox selection: the refusal of a long answer goes to who waits for it") {
    const std::string to_us = to_string(LongAnswer{.cause = 5, .to = kOurs, .length = 1 << 22});
    CHECK(has_whole(refusal_of_answer(RefusalReason::kTooLong, to_us)));
    CHECK(
        lacks(refusal_of_answer(RefusalReason::kTooLong, to_string(LongAnswer{.cause = 5, .to = kTheirs}))));
    CHECK(lacks(refusal_of_answer(RefusalReason::kTooLong, "")));
    CHECK(lacks(refusal_of_answer(RefusalReason::kAway, to_us)));
}

TEST_CASE_FIXTURE(SelectionScene, "inbox selection: a batch that is cut short yields only whole messages") {
    const Bytes batch = log.batch(
        kEngine, 1, {{"the first", kOurs}, {"another's", kTheirs}, {"second", kOurs}, {"the third", kOurs}});
    std::string whole;
    describe(batch, {kOurs}, whole);
    for (std::size_t length = 0; length < batch.size(); ++length) {
        CAPTURE(length);
        std::string selected;
        // The copy lets a sanitizer see a read beyond the end.
        for (const Bytes& run : select(Bytes(batch.data(), batch.data() + length))) {
            describe(run, {kOurs, kTheirs}, selected);
        }
        CHECK(selected.size() < whole.size());
        CHECK(whole.starts_with(selected));
    }
}

TEST_CASE_FIXTURE(
    SelectionScene, "inbox selection: a length beyond the batch selects nothing of what follows") {
    Bytes batch = log.batch(kEngine, 1, {{"ours", kOurs}, {"a secret", kTheirs}});
    for (const std::uint32_t length : {std::uint32_t{25}, std::uint32_t{0x100'0004}, UINT32_MAX}) {
        base::store_le(batch.data(), kBatchHeader, length);
        CHECK(lacks(batch));
    }
}

TEST_CASE_FIXTURE(SelectionScene, "inbox selection: an entry that is no event has no index") {
    Bytes entry = log.tick();
    CHECK(last_index_of(entry) == log.index);
    for (std::size_t length = 0; length < entry.size(); ++length) {
        CHECK(last_index_of(std::span(entry).first(length)) == 0);
    }
    base::store_le(entry.data(), sbe::offset_of<SequencerSchema::Header, "schemaId">, std::uint16_t{1});
    CHECK(last_index_of(entry) == 0);
    CHECK(lacks(entry));
}
