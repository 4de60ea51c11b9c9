#include "sequencer/client/gateway/inbox.h"

#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "fulmar/sbe/encoder.h"
#include "sequencer/order/batch.h"

using namespace fulmar;
using namespace fulmar::sequencer;

namespace {

constexpr SourceId kOwn = 3;
constexpr SourceId kOther = 4;
constexpr std::uint32_t kEpoch = 2;

struct Line {
    std::string text;
    SourceId to = kEverybody;
    std::uint64_t cause = 0;
};

/// A log that a gateway reads, and what it hears.
struct Reading {
    explicit Reading(std::uint64_t from = 0)
        : inbox({.name = "desk", .id = kOwn, .epoch = kEpoch, .open_id = 77, .opened_at = 1}, from) {}

    template <class M, class Fill>
    void log(Fill&& fill, std::span<const std::byte> rest = {}) {
        std::vector<std::byte> buffer(1000);
        sbe::Encoder<M> event(buffer);
        event.template set<"index">(index).template set<"time">(static_cast<std::int64_t>(index * 100));
        fill(event);
        buffer.resize(event.finish()->size());
        buffer.insert(buffer.end(), rest.begin(), rest.end());
        const auto hear = [this](const Sequenced& message) {
            heard += std::to_string(message.index) + (message.is_refused ? " refused " : " ") +
                     std::string(reinterpret_cast<const char*>(message.bytes.data()), message.bytes.size()) +
                     (message.answers != 0 ? " answers " + std::to_string(message.answers) : "") + "\n";
            last = message;
            if (throws) {
                throw std::runtime_error("the handler has failed");
            }
        };
        // A feed offers a message again if its handler has thrown.
        for (int tries = 0; tries < 10; ++tries) {
            try {
                inbox.take(buffer, hear);
                return;
            } catch (const std::runtime_error&) {
                ++caught;
            }
        }
    }
    void write(SourceId source, std::uint64_t sequence, const std::vector<Line>& lines, int more = 0) {
        BatchBuilder batch(4096);
        for (const Line& line : lines) {
            REQUIRE(batch.add(std::as_bytes(std::span(line.text)), line.to, line.cause));
        }
        log<Batch>(
            [&](auto& event) {
                event.template set<"source">(source)
                    .template set<"epoch">(kEpoch)
                    .template set<"sequence">(sequence)
                    .template set<"cause">(batch.cause())
                    .template set<"count">(static_cast<std::uint16_t>(batch.count() + more));
            },
            batch.messages());
        index += lines.size();
    }
    std::string take_heard() { return std::exchange(heard, {}); }

    Inbox inbox;
    bool throws = false;
    int caught = 0;
    std::uint64_t index = 10;
    std::string heard;
    Sequenced last;
};

}  // namespace

TEST_CASE("inbox: hands out the owner's messages, those to it and to everybody") {
    Reading at;
    at.write(kOwn, 1, {{"buy"}, {"sell"}});
    at.write(kOther, 1, {{"done", kOwn, 11}, {"secret", kOther, 11}, {"trade", kEverybody, 11}});
    CHECK(at.take_heard() == "10 buy\n11 sell\n12 done answers 2\n14 trade answers 2\n");
    CHECK(at.last.from == kOther);
    CHECK(at.last.sequence == 3);
    CHECK(at.last.cause == 11);
    CHECK(at.last.time_ns == 1202);
    CHECK(at.inbox.sequenced() == 2);
    at.write(kOther, 4, {{"of another's", kEverybody, 13}});
    CHECK(at.take_heard() == "15 of another's\n");
}

TEST_CASE("inbox: what is not in the order comes as a refusal with the reason") {
    Reading at;
    at.write(kOwn, 1, {{"one"}});
    at.log<Refused>([](auto& event) {
        event.template set<"source">(kOwn)
            .template set<"epoch">(kEpoch)
            .template set<"sequence">(std::uint64_t{2})
            .template set<"count">(std::uint16_t{2})
            .template set<"reason">(RefusalReason::kTooLong);
    });
    CHECK(at.take_heard() ==
          "10 one\n11 refused it is longer than the log takes\n11 refused it is longer than the log takes\n");
    CHECK(at.last.sequence == 3);
    CHECK(at.last.is_refused);
    CHECK(at.inbox.sequenced() == 3);
}

TEST_CASE("inbox: a requester hears of a long answer to itself, as the log stores that") {
    std::vector<LongAnswer> heard;
    Inbox inbox({.name = "desk",
                    .id = kOwn,
                    .on_long_answer = [&](SourceId, const LongAnswer& each) { heard.push_back(each); }},
        0);
    const std::string own = "cause=17 to=" + std::to_string(kOwn) + " length=3000000 last=1";
    for (const std::string& awaited :
        {std::string(), std::string("cause=17 to=99 length=5 last=1"), own.substr(0, 20), own}) {
        std::vector<std::byte> buffer(1000);
        sbe::Encoder<Refused> event(buffer);
        event.set<"source">(kOther).set<"count">(1).set<"reason">(RefusalReason::kTooLong);
        event.data<"awaited">(awaited);
        CHECK(inbox.take(*event.finish(), [](const Sequenced&) {}) == 0);
    }
    REQUIRE(heard.size() == 1);
    CHECK((heard[0] == LongAnswer{17, kOwn, 3'000'000, true}));
    CHECK(sequencer::to_string(heard[0]) == own);
}

TEST_CASE("inbox: a batch whose messages do not end with it is skipped, and its owner hears so") {
    Reading at;
    at.write(kOther, 1, {{"a"}}, 1);
    CHECK(at.take_heard().empty());
    at.write(kOwn, 1, {{"b"}}, 1);
    CHECK(at.take_heard() == "12 refused its batch is malformed\n12 refused its batch is malformed\n");
}

TEST_CASE("inbox: a handler that throws gets each message and each refusal once") {
    Reading calm;
    Reading failing;
    failing.throws = true;
    for (Reading* each : {&calm, &failing}) {
        const std::uint64_t first = each->index;
        each->write(kOwn, 1, {{"one"}, {"two"}});
        each->write(kOther, 1, {{"a", kOwn, first}, {"b", kOwn, first + 1}});
        each->log<Refused>([](sbe::Encoder<Refused>& refused) {
            refused.set<"sequence">(3).set<"source">(kOwn).set<"count">(2).set<"epoch">(kEpoch);
            refused.set<"reason">(RefusalReason::kTooLong);
        });
    }
    CHECK(failing.caught == 6);
    CHECK(failing.heard == calm.heard);
    CHECK(failing.last.sequence == 4);
}

TEST_CASE("inbox: begins at the index that was asked for, and knows what was before") {
    Reading at(12);
    at.write(kOwn, 1, {{"buy"}, {"sell"}});
    at.write(kOther, 1, {{"bought", kOwn, 10}});
    CHECK(at.take_heard() == "12 bought answers 1\n");
}

TEST_CASE("inbox: another gateway of the name ends this one, a repeated request of its own does not") {
    Reading at;
    const auto opened = [&](std::uint64_t open_id, std::string_view name) {
        at.log<Opened>([&](auto& event) {
            event.template set<"openId">(open_id);
            event.template data<"name">(name);
        });
    };
    opened(78, "other");
    opened(77, "desk");
    CHECK_FALSE(at.inbox.error());
    opened(78, "desk");
    REQUIRE(at.inbox.error());
    CHECK(at.inbox.error()->message.find("another gateway has opened 'desk'") == 0);
}

TEST_CASE("inbox: a gateway that the log has given up hears so") {
    Reading at;
    const auto gone = [&](std::uint32_t epoch) {
        at.log<Gone>([&](auto& event) { event.template set<"source">(kOwn).template set<"epoch">(epoch); });
    };
    gone(kEpoch - 1);
    CHECK_FALSE(at.inbox.error());
    gone(kEpoch);
    REQUIRE(at.inbox.error());
    CHECK(at.inbox.error()->message.find("'desk'") != std::string::npos);
}

TEST_CASE("inbox: goes back for the cause of an answer, and delivers nothing twice") {
    Reading at(12);
    at.index = 12;
    at.write(kOther, 1, {{"news"}});
    CHECK(at.inbox.handled() == 12);
    at.inbox.rewind();
    at.index = 10;
    at.write(kOwn, 7, {{"buy"}, {"sell"}});
    CHECK(at.inbox.handled() == 12);
    at.write(kOther, 1, {{"news"}});
    at.write(kOther, 2, {{"done", kOwn, 11}});
    CHECK(at.take_heard() == "12 news\n13 done answers 8\n");
}
