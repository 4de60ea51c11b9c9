#include "order_log.h"
#include "sequencer/order/order_state.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using namespace fulmar::sequencer::test;

namespace {

/// Applies an event as members and readers do. Empty: it could be.
template <class M>
std::string fault_of(OrderState& order, const Bytes& event) {
    const auto decoded = sbe::Decoder<M>::decode(event);
    REQUIRE(decoded);
    Status applied = Done{};
    if constexpr (std::is_same_v<M, Opened>) {
        const SourceState* source = nullptr;
        applied = order.apply(*decoded, source);
    } else {
        applied = order.apply(*decoded);
    }
    return applied ? "" : applied.error().message;
}

}  // namespace

TEST_CASE("order: a gateway's opening begins an epoch, a replica's joins its group's") {
    OrderLog log;
    OrderState order;
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 7)).empty());
    CHECK(fault_of<Opened>(order, log.open("engine", SourceKind::kGroup, 8, "a")).empty());
    CHECK(fault_of<Batch>(order, log.batch(1, 1, {{"x"}, {"y"}})).empty());
    CHECK(fault_of<Batch>(order, log.batch(2, 1, {{"z"}})).empty());
    CHECK(fault_of<Opened>(order, log.open("engine", SourceKind::kGroup, 9, "b")).empty());
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 10)).empty());
    const SourceState& engine = *order.find("engine");
    CHECK(engine.epoch == 1);
    CHECK(engine.sequence == 1);
    CHECK(engine.writers.size() == 2);
    const SourceState& gate = *order.find("gate");
    CHECK(gate.epoch == 2);
    CHECK(gate.sequence == 0);
    CHECK(gate.previous == 2);
    CHECK(gate.previous_index == 4);
    CHECK(gate.writers.size() == 1);
    CHECK(order.index() == 7);
}

TEST_CASE("order: an opening that stayed on trial does not hide the gateway before it") {
    OrderLog log;
    OrderState order;
    const auto open = [&](std::uint64_t open_id, std::string_view step) {
        REQUIRE(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, open_id, step)).empty());
    };
    open(7, gateway_step::kTrial);
    REQUIRE(fault_of<Batch>(order, log.batch(1, 1, {{"x"}, {"y"}})).empty());
    open(8, gateway_step::kTrial);
    REQUIRE(fault_of<Gone>(order, log.gone(1, 2)).empty());
    open(9, gateway_step::kTrial);
    open(9, gateway_step::kTrial);
    open(10, gateway_step::kTrial);
    const SourceState& gate = *order.find("gate");
    CHECK(gate.epoch == 4);
    CHECK(gate.previous == 2);
    CHECK(gate.previous_index == 3);
    // This one opens and gets no message into the order. Its successor must not take the 2 for its count.
    open(10, gateway_step::kConfirm);
    open(11, gateway_step::kTrial);
    CHECK(gate.previous == 0);
    CHECK(gate.previous_index == 9);
}

TEST_CASE("order: its lists follow openings, ends of sessions and departures") {
    OrderLog log;
    OrderState order;
    const auto open = [&](std::string_view name, SourceKind kind, std::uint64_t open_id,
                          std::int64_t session) {
        REQUIRE(fault_of<Opened>(order, log.open(name, kind, open_id, "", session)).empty());
    };
    open("first", SourceKind::kGateway, 1, 11);
    open("engine", SourceKind::kGroup, 2, 12);
    open("second", SourceKind::kGateway, 3, 13);
    std::string applications;
    for (const SourceState& application : order.applications()) {
        applications += application.name;
    }
    CHECK(applications == "engine");
    CHECK(order.gateways_connected() == 2);

    open("first", SourceKind::kGateway, 1, 14);
    order.on_session_end(11);
    CHECK(order.disconnected().empty());
    order.on_session_end(12);
    order.on_session_end(13);
    CHECK((order.disconnected() == std::set<SourceId>{2, 3}));
    CHECK(order.gateways_connected() == 1);

    REQUIRE(fault_of<Gone>(order, log.gone(3, 1)).empty());
    open("engine", SourceKind::kGroup, 4, 15);
    CHECK(order.disconnected().empty());

    OrderState loaded;
    SourceState gateway = *order.find("first");
    gateway.writers.clear();
    REQUIRE(loaded.restore(gateway));
    loaded.restore(order.find("first")->writers.front());
    CHECK(loaded.gateways_connected() == 1);
    loaded.on_session_end(14);
    CHECK((loaded.disconnected() == std::set<SourceId>{1}));
}

TEST_CASE("order: an application without a snapshot needs the whole log") {
    OrderLog log;
    OrderState order;
    REQUIRE(fault_of<Opened>(order, log.open("gate")).empty());
    CHECK(order.needed_from() == INT64_MAX);
    REQUIRE(fault_of<Opened>(order, log.open("engine", SourceKind::kGroup, 8, "a")).empty());
    CHECK(order.needed_from() == 0);
    REQUIRE(fault_of<Gone>(order, log.halted(2)).empty());
    CHECK(order.needed_from() == 0);
    order.restore(ReplicaSnapshot{"a", 4096});
    CHECK(order.needed_from() == 4096);
}

TEST_CASE("order: an opening that is asked for again changes nothing, even by a new connection") {
    OrderLog log;
    OrderState member;
    OrderState reader;
    const auto both = [&](const Bytes& event) {
        CHECK(fault_of<Opened>(member, event).empty());
        CHECK(fault_of<Opened>(reader, event).empty());
    };
    both(log.open("gate", SourceKind::kGateway, 7, "", 100));
    both(log.open("engine", SourceKind::kGroup, 8, "a", 101));
    member.on_session_end(100);
    member.on_session_end(101);
    CHECK_FALSE(member.find("gate")->is_connected());
    CHECK_FALSE(member.find("engine")->is_connected());
    both(log.open("gate", SourceKind::kGateway, 7, "", 102));
    both(log.open("engine", SourceKind::kGroup, 8, "a", 103));
    CHECK(member.find("gate")->is_connected());
    CHECK(member.find("gate")->epoch == 1);
    CHECK(reader.find("gate")->epoch == 1);
    CHECK(member.find("engine")->writers.size() == 1);
}

TEST_CASE("order: a gateway that was fenced takes no place back by a late opening") {
    OrderLog log;
    OrderState order;
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 7)).empty());
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 8)).empty());
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 7)).empty());
    CHECK(order.find("gate")->epoch == 2);
    CHECK(order.find("gate")->has_writer(8));
    CHECK_FALSE(order.find("gate")->has_writer(7));
    CHECK(order.find("gate")->is_fenced(7));
}

TEST_CASE("order: what cannot follow is said") {
    OrderLog log;
    OrderState order;
    CHECK(fault_of<Opened>(order, log.open("gate")).empty());
    SUBCASE("index") {
        ++log.index;
        CHECK(fault_of<Tick>(order, log.tick()) ==
              "the order cannot go on at index 3: the index before it is 1");
    }
    SUBCASE("time") {
        log.time_ns = 1'000;
        CHECK(fault_of<Tick>(order, log.tick()).find("its time is not after") != std::string::npos);
    }
    SUBCASE("sequence") {
        CHECK(fault_of<Batch>(order, log.batch(1, 3, {{"x"}})).find("message 3 of epoch 1 of 'gate'") !=
              std::string::npos);
    }
    SUBCASE("source") {
        CHECK(
            fault_of<Batch>(order, log.batch(2, 1, {{"x"}})).find("nobody has opened") != std::string::npos);
    }
    SUBCASE("count") {
        Bytes batch = log.batch(1, 1, {{"x"}});
        base::store_le(
            batch.data(), sbe::header_length<Batch> + sbe::offset_of<Batch, "count">, std::uint16_t{0});
        CHECK(fault_of<Batch>(order, batch).find("without messages") != std::string::npos);
    }
}

TEST_CASE("order: refusals use up numbers, and who is gone comes back in a new epoch") {
    OrderLog log;
    OrderState order;
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 7)).empty());
    CHECK(fault_of<Refused>(order, log.refused(1, 1, 5)).empty());
    CHECK(order.find(1)->sequence == 5);
    CHECK(order.index() == 2);
    CHECK(fault_of<Gone>(order, log.gone(1)).empty());
    CHECK(order.find(1)->is_gone);
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 7)).empty());
    CHECK_FALSE(order.find(1)->is_gone);
    CHECK(order.find(1)->epoch == 2);
    CHECK(order.find(1)->previous == 5);
}

TEST_CASE("order: a gateway that was halted stays out, and its name can be opened again") {
    OrderLog log;
    OrderState order;
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 7)).empty());
    CHECK(fault_of<Gone>(order, log.halted(1)).empty());
    CHECK(order.find(1)->is_halted);
    CHECK(order.find(1)->is_fenced(7));
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 7)).empty());
    CHECK(order.find(1)->writers.empty());
    CHECK(fault_of<Opened>(order, log.open("gate", SourceKind::kGateway, 8)).empty());
    CHECK_FALSE(order.find(1)->is_halted);
    CHECK(order.find(1)->epoch == 2);
}

TEST_CASE("order: replicas that were halted go on where their application was") {
    OrderLog log;
    OrderState order;
    CHECK(fault_of<Opened>(order, log.open("engine", SourceKind::kGroup, 7)).empty());
    CHECK(fault_of<Batch>(order, log.batch(1, 1, {{"x"}})).empty());
    CHECK(fault_of<Gone>(order, log.halted(1)).empty());
    CHECK(fault_of<Opened>(order, log.open("engine", SourceKind::kGroup, 8)).empty());
    CHECK(order.find(1)->epoch == 1);
    CHECK(fault_of<Batch>(order, log.batch(1, 2, {{"y"}})).empty());
}

TEST_CASE("order: sources come back from a snapshot in their order alone") {
    OrderState order;
    SourceState source;
    source.id = 2;
    source.name = "second";
    CHECK_FALSE(order.restore(source));
    source.id = 1;
    CHECK(order.restore(source));
    source.id = 2;
    CHECK_FALSE(order.restore(source));  // its name is taken
    source.name = "third";
    CHECK(order.restore(source));
    CHECK(order.find("third")->id == 2);
}
