#include "fulmar/pipeline.h"

#include <cstring>

#include "fulmar/sequencer_bench.h"
#include "scripted_application.h"
#include "sequencer/application/application_host.h"

namespace fulmar::sequencer::test::pipelines {

/// An application or a stage whose state is N numbers, each in a record and a call of its own.
template <class Base, std::size_t N>
class Numbers : public Base {
  public:
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(bytes_of(numbers[next_++ % N]));
        return next_ % N == 0;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        REQUIRE(record.size() == sizeof(std::uint64_t));
        std::memcpy(&numbers[next_++ % N], record.data(), record.size());
        return Done{};
    }
    std::uint64_t state_hash() const override { return base::digest(bytes_of(numbers)); }

    std::array<std::uint64_t, N> numbers{};

  private:
    std::size_t next_ = 0;
};

std::uint64_t number_in(std::span<const std::byte> bytes) {
    return base::load_le<std::uint64_t>(bytes.data(), 0);
}
/// Each stage has its own `phase`, so no two stages' timers have the same deadline.
std::int64_t soon(const Turn& turn, std::int64_t phase) {
    return (turn.time_ns() / 50'000 + 1) * 50'000 + phase;
}

/// Rejects some numbers, depending on all that later stages have written.
class Filter final : public Numbers<Stage, 1> {
    void on_message(const Sequenced& message, Turn& turn) override {
        if ((number_in(message.bytes) + numbers[0]) % 5 != 0) {
            return pass(message);
        }
        turn.reply(raw("no"));
        turn.schedule(1, soon(turn, 0));
    }
    void on_timer(std::uint64_t timer, Turn& turn) override { turn.publish(bytes_of(numbers[0] + timer)); }
    void on_written(SourceId to, std::span<const std::byte> bytes) override {
        numbers[0] += to + number_in(bytes);
    }
};

/// Doubles even numbers, and holds odd ones back until its timer passes their sum on.
class Gather final : public Numbers<Stage, 2> {
    void on_message(const Sequenced& message, Turn& turn) override {
        const std::uint64_t number = number_in(message.bytes);
        if (number % 2 == 0) {
            return pass({.from = message.from, .bytes = bytes_of(2 * number)});
        }
        numbers = {numbers[0] + number, message.from};
        number % 7 == 0 ? turn.cancel(UINT64_MAX) : turn.schedule(UINT64_MAX, soon(turn, 1));
    }
    void on_timer(std::uint64_t timer, Turn&) override {
        REQUIRE(timer == UINT64_MAX);
        pass({.from = static_cast<SourceId>(numbers[1]), .bytes = bytes_of(std::exchange(numbers[0], 0))});
    }
};

class Total final : public Numbers<Application, 1> {
    void on_message(const Sequenced& message, Turn& turn) override {
        turn.reply(bytes_of(numbers[0] += number_in(message.bytes)));
        numbers[0] % 3 == 0 ? turn.cancel(1) : turn.schedule(1, soon(turn, 2));
    }
    void on_timer(std::uint64_t timer, Turn& turn) override { turn.publish(bytes_of(numbers[0] += timer)); }
    void on_source(const SequencerSource&, SourceEvent, Turn& turn) override {
        turn.reply(bytes_of(numbers[0]));
    }
};

/// Does what the three stages do.
class AllThree final : public Numbers<Application, 4> {
  public:
    explicit AllThree(std::array<int, 3>& fired) : fired_(fired) {}

  private:
    void on_message(const Sequenced& message, Turn& turn) override {
        const std::uint64_t number = number_in(message.bytes);
        if ((number + seen_) % 5 == 0) {
            turn.reply(raw("no"));
            turn.schedule(0, soon(turn, 0));
        } else if (number % 2 == 0) {
            add(message.from, 2 * number, turn);
        } else {
            held_ += number;
            sender_ = message.from;
            number % 7 == 0 ? turn.cancel(1) : turn.schedule(1, soon(turn, 1));
        }
    }
    void on_timer(std::uint64_t timer, Turn& turn) override {
        ++fired_.at(timer);
        if (timer == 0) {
            turn.publish(bytes_of(seen_ + 1));
        } else if (timer == 1) {
            add(static_cast<SourceId>(sender_), std::exchange(held_, 0), turn);
        } else {
            ++total_;
            tell(kEverybody, turn);
        }
    }
    void on_source(const SequencerSource& source, SourceEvent, Turn& turn) override { tell(source.id, turn); }
    void add(SourceId from, std::uint64_t number, Turn& turn) {
        total_ += number;
        tell(from, turn);
        total_ % 3 == 0 ? turn.cancel(2) : turn.schedule(2, soon(turn, 2));
    }
    void tell(SourceId to, Turn& turn) {
        turn.send(to, bytes_of(total_));
        seen_ += to + total_;
    }

    std::array<int, 3>& fired_;
    std::uint64_t& seen_ = numbers[0];
    std::uint64_t& held_ = numbers[1];
    std::uint64_t& sender_ = numbers[2];
    std::uint64_t& total_ = numbers[3];
};

TEST_CASE("pipeline: three stages put the same messages into the order as one application") {
    std::array<int, 3> fired{};
    std::uint64_t snapshots = 0;
    std::uint64_t crashes = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        CAPTURE(seed);
        const auto order_of = [&](const SequencerBench::Factory& make) {
            std::vector<std::tuple<std::uint64_t, SourceId, std::uint64_t, std::string>> order;
            SequencerBench bench(seed);
            bench.group("sum", make, {.replicas = 3});
            bench.watch([&](const Sequenced& each) {
                order.emplace_back(each.index, each.to, each.cause, text_of(each.bytes));
            });
            const auto input = [seed](std::uint64_t number) {
                const std::uint64_t value = base::digest(number, seed) % 1000;
                return Bytes(bytes_of(value).begin(), bytes_of(value).end());
            };
            const auto outcome = bench.run(input, 2000);
            CHECK_MESSAGE(outcome.is_equal, outcome.text);
            CHECK(outcome.outputs > 1000);
            snapshots += outcome.snapshots;
            crashes += outcome.crashes;
            return order;
        };
        const auto of_stages = order_of([] {
            return std::make_unique<Pipeline>(
                Pipeline::Stages{std::make_shared<Filter>(), std::make_shared<Gather>()},
                std::make_shared<Total>());
        });
        const auto of_one = order_of([&] { return std::make_unique<AllThree>(fired); });
        CHECK((of_stages == of_one));
    }
    CHECK(std::ranges::min(fired) > 100);
    CHECK(snapshots > 20);
    CHECK(crashes > 20);
}

struct Records final : SnapshotWriter {
    explicit Records(Application& application) {
        while (!application.take_snapshot(*this, 1)) {
        }
    }
    void write(std::span<const std::byte> record) override { all.push_back(text_of(record)); }
    Status load_into(Application&& application) const {
        for (const std::string& record : all) {
            REQUIRE(record.size() <= kRecordMax);
            FULMAR_TRY_VOID(application.load_snapshot(raw(record), 1));
        }
        return Done{};
    }
    std::vector<std::string> all;
};

TEST_CASE("pipeline: snapshots") {
    const auto filter = std::make_shared<Filter>();
    const auto saved = std::make_shared<Scripted>();
    const auto loaded = std::make_shared<Scripted>();
    filter->numbers = {0x3132333435363738};
    saved->heard = {"a", std::string(SnapshotWriter::kRecordMax, 'b'), "c"};
    Pipeline pipeline({filter}, saved);
    Records records(pipeline);

    SUBCASE("their layout never changes") {
        using namespace std::string_literals;
        CHECK((records.all == std::vector{"\x89 fulmar pipeline 1"s, "a\0"s, "\0"s, saved->heard[1], "c\0"s,
                                  "87654321\1"s}));
    }
    SUBCASE("a new version may add a stage in front") {
        const auto second = std::make_shared<Filter>();
        REQUIRE(records.load_into(Pipeline({std::make_shared<Gather>(), second}, loaded)));
        CHECK(second->numbers == filter->numbers);
        CHECK((loaded->heard == saved->heard));
    }
    SUBCASE("a plain application's goes to the last stage") {
        REQUIRE(Records(*saved).load_into(Pipeline({std::make_shared<Filter>()}, loaded)));
        CHECK((loaded->heard == saved->heard));
    }
    SUBCASE("the state of a removed stage is refused") {
        CHECK_FALSE(records.load_into(Pipeline({}, loaded)));
    }
    SUBCASE("a damaged record is refused") {
        for (const std::string& record :
            {std::string(), std::string("\xff"), std::string(24, '\0') + "\xff"}) {
            records.all.back() = record;
            CHECK_FALSE(records.load_into(Pipeline({}, loaded)));
        }
    }
    SUBCASE("the hash covers each stage") {
        const std::uint64_t first = pipeline.state_hash();
        ++filter->numbers[0];
        const std::uint64_t second = pipeline.state_hash();
        saved->heard.pop_back();
        CHECK(first != second);
        CHECK(second != pipeline.state_hash());
    }
}

TEST_CASE("pipeline: each stage gets a refusal once, and a pass out of turn ends the replica") {
    struct Eager final : Numbers<Stage, 1> {
        void on_message(const Sequenced& message, Turn&) override {
            numbers[0] += message.is_refused ? 1 : 0;
            pass(message);
        }
        void on_written(SourceId, std::span<const std::byte> bytes) override {
            if (text_of(bytes) == "again") {
                pass({});
            }
        }
    };
    const auto first = std::make_shared<Eager>();
    const auto last = std::make_shared<Scripted>();
    Pipeline pipeline({first}, last);
    ApplicationHost host;
    const Replica& replica = host.add("app", 1, pipeline);
    OrderLog log;
    for (const Bytes& event : {log.open("gate"), log.open("app", SourceKind::kGroup),
             log.batch(1, 1, {{"reply x"}}), log.refused(2, 1)}) {
        REQUIRE(host.apply(event, host.position() + 1));
    }
    host.on_live();
    CHECK(first->numbers[0] == 1);
    CHECK(last->heard.size() == 4);
    CHECK(last->live == 4);
    REQUIRE(host.apply(log.batch(1, 2, {{"reply again"}}), host.position() + 1));
    REQUIRE(replica.error());
    CHECK(replica.error()->message.find("outside its turn") != std::string::npos);
}

}  // namespace fulmar::sequencer::test::pipelines
