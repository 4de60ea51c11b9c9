// Whether an application's replicas that differ from the order outnumber those that agree.
#include "order_log.h"
#include "sequencer/order/order_state.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

namespace {

/// A group's replicas as members know them. A replica's session is its number.
class Replicas {
  public:
    OrderState order;
    OrderLog log;

    void open(std::int64_t session) {
        const auto event = log.open("engine", SourceKind::kGroup, static_cast<std::uint64_t>(session) + 100,
            std::string(1, static_cast<char>('a' + session)), session);
        const SourceState* source = nullptr;
        REQUIRE(order.apply(*sbe::Decoder<Opened>::decode(event), source));
    }
    void differ(std::int64_t session, std::uint64_t at_index) {
        REQUIRE(order.apply(*sbe::Decoder<Diverged>::decode(log.diverged(1, session, at_index, 153, 170))));
    }
    /// An operator lets it go on.
    void settle() {
        REQUIRE(
            order.apply(*sbe::Decoder<Instruction>::decode(log.instruct(ControlVerb::kContinue, "engine"))));
    }
    void halt() { REQUIRE(order.apply(*sbe::Decoder<Gone>::decode(log.halted(1)))); }
    [[nodiscard]] const Dispute& dispute() const { return order.find("engine")->dispute; }
};

}  // namespace

TEST_CASE("dispute: most replicas decide") {
    Replicas at;
    for (const int each : {1, 2, 3}) {
        at.open(each);
    }
    at.differ(1, 3);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kNone);
    at.differ(1, 3);  // it says so again, as its leader died
    CHECK(at.dispute().verdict() == Dispute::Verdict::kNone);
    at.differ(3, 3);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kOutnumbered);
    CHECK(at.dispute().witnesses().size() == 2);
    CHECK(at.dispute().find(3)->own_digest == 153);
    CHECK(at.dispute().find(2) == nullptr);
}

TEST_CASE("dispute: of two replicas there is no majority, nor of one and the order") {
    Replicas at;
    at.open(1);
    SUBCASE("two") {
        at.open(2);
    }
    at.differ(1, 1);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kEven);
}

TEST_CASE("dispute: it stays when replicas come and go, and does not begin by that") {
    Replicas at;
    for (const int each : {1, 2, 3, 4, 5}) {
        at.open(each);
    }
    at.differ(1, 5);
    at.differ(2, 5);
    at.order.on_session_end(3);
    at.order.on_session_end(4);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kNone);
    at.differ(5, 5);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kOutnumbered);
    at.open(6);
    at.open(7);
    at.open(8);
    at.open(9);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kOutnumbered);
}

TEST_CASE("dispute: replicas that have left are no witnesses") {
    Replicas at;
    for (const int each : {1, 2, 3}) {
        at.open(each);
    }
    at.differ(1, 3);
    at.order.on_session_end(1);
    at.open(4);
    at.differ(2, 3);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kNone);
    CHECK(at.dispute().witnesses().size() == 1);
    at.order.on_session_end(3);
    at.differ(3, 3);  // it was on its way when the session ended
    CHECK(at.dispute().witnesses().size() == 1);
}

TEST_CASE("dispute: what an operator has decided is not asked again") {
    Replicas at;
    for (const int each : {1, 2, 3}) {
        at.open(each);
    }
    at.differ(1, 3);
    at.differ(2, 3);
    at.settle();
    CHECK(at.dispute().verdict() == Dispute::Verdict::kNone);
    // Replicas that start again find the same difference again.
    at.open(1);
    at.differ(1, 3);
    at.differ(2, 2);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kNone);
    // Another difference is another question: one replica agrees, and one does not.
    at.open(4);
    at.differ(4, at.log.index);
    CHECK(at.dispute().verdict() == Dispute::Verdict::kEven);
}

TEST_CASE("dispute: it ends when an operator halts the application") {
    Replicas at;
    at.open(1);
    at.open(2);
    at.open(3);
    at.differ(1, 3);
    at.differ(2, 3);
    at.halt();
    CHECK(at.dispute().verdict() == Dispute::Verdict::kNone);
    CHECK(at.dispute().witnesses().empty());
}
