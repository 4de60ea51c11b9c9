#include "sequencer/order/leader_order.h"

#include "order_log.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;
using Verdict = LeaderOrder::Verdict;

namespace {

constexpr SourceId kWriter = 1;

struct LeaderScene {
    LeaderScene() { open(7); }
    const SourceState* open(std::uint64_t open_id) {
        const SourceState* source = nullptr;
        CHECK(applied.apply(
            *sbe::Decoder<Opened>::decode(keep(log.open("gate", SourceKind::kGateway, open_id))), source));
        return source;
    }
    const Bytes& keep(Bytes bytes) { return kept = std::move(bytes); }

    OrderLog log;
    Bytes kept;
    OrderState applied;
};

}  // namespace

TEST_CASE("leader order: each batch is judged once") {
    LeaderScene at;
    LeaderOrder leader(at.applied);
    CHECK(leader.judge(kWriter, 1, 1, 3).verdict == Verdict::kTake);
    CHECK(leader.judge(kWriter, 1, 2, 1).verdict == Verdict::kAhead);
    leader.on_taken(kWriter, 3);
    CHECK(leader.next(kWriter) == 4);
    CHECK(leader.judge(kWriter, 1, 1, 3).verdict == Verdict::kKnown);
    const LeaderOrder::Judged overlapping = leader.judge(kWriter, 1, 2, 5);
    CHECK(overlapping.verdict == Verdict::kTake);
    CHECK(overlapping.known == 2);
    CHECK(leader.judge(kWriter, 2, 1, 1).verdict == Verdict::kClosed);
    CHECK(leader.judge(kWriter, 1, 0, 1).verdict == Verdict::kClosed);
    CHECK(leader.judge(2, 1, 1, 1).verdict == Verdict::kClosed);
    CHECK(leader.judge(0, 0, 1, 1).verdict == Verdict::kClosed);
}

TEST_CASE("leader order: times grow, whatever the clock does") {
    LeaderOrder leader{OrderState()};
    Stamp stamp = leader.stamp(500);
    CHECK(stamp.index == 1);
    CHECK(stamp.time_ns == 500);
    leader.on_appended(stamp, 10);
    stamp = leader.stamp(400);
    CHECK(stamp.index == 11);
    CHECK(stamp.time_ns == 510);
    leader.on_appended(stamp, 1);
    CHECK(leader.stamp(511).time_ns == 511);
    CHECK(leader.stamp(510).time_ns == 511);
}

TEST_CASE("leader order: nothing of a gateway follows its successor's opening") {
    LeaderScene at;
    LeaderOrder leader(at.applied);
    leader.on_taken(kWriter, 5);
    leader.on_opening("gate", at.applied.find(kWriter));
    leader.on_opening("gate", at.applied.find(kWriter));
    CHECK(leader.judge(kWriter, 1, 6, 1).verdict == Verdict::kWait);
    leader.on_opened(*at.open(8));
    CHECK(leader.judge(kWriter, 2, 1, 1).verdict == Verdict::kWait);
    leader.on_opened(*at.open(9));
    CHECK(leader.judge(kWriter, 1, 6, 1).verdict == Verdict::kClosed);
    CHECK(leader.judge(kWriter, 3, 1, 1).verdict == Verdict::kTake);
}

TEST_CASE("leader order: an opening that changes nothing lets its writer go on where it was") {
    LeaderScene at;
    LeaderOrder leader(at.applied);
    leader.on_taken(kWriter, 5);
    leader.on_opening("gate", at.applied.find(kWriter));
    leader.on_opened(*at.open(7));
    CHECK(leader.judge(kWriter, 1, 6, 1).verdict == Verdict::kTake);
}

TEST_CASE("leader order: who is gone writes nothing, under the next leader either") {
    LeaderScene at;
    LeaderOrder leader(at.applied);
    leader.on_gone(kWriter);
    CHECK(leader.judge(kWriter, 1, 1, 1).verdict == Verdict::kClosed);
    CHECK(at.applied.apply(*sbe::Decoder<Gone>::decode(at.keep(at.log.gone(kWriter)))));
    LeaderOrder next(at.applied);
    CHECK(next.judge(kWriter, 1, 1, 1).verdict == Verdict::kClosed);
    next.on_opening("gate", at.applied.find(kWriter));
    next.on_opened(*at.open(8));
    CHECK(next.judge(kWriter, 2, 1, 1).verdict == Verdict::kTake);
}
