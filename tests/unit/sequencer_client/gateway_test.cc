// A gateway gathers short messages until it is polled or flushed.
#include "scripted_sequencer.h"
#include "sequencer/client/gateway/gateway_core.h"

TEST_CASE("gateway: a flush sends gathered messages without a poll, and nothing twice") {
    fulmar::sequencer::test::Stage stage;
    fulmar::sequencer::test::ScriptedSequencer sequencer(stage);
    fulmar::GatewayOptions options;
    options.sequencer.members = fulmar::cluster_client::test::kEndpoints;
    options.sequencer.channel = fulmar::cluster_client::test::kEgressChannel;
    options.name = "desk";
    fulmar::Gateway::Core gateway(*stage.client, options);
    const auto step = [&] {
        stage.step();
        stage.client->poll();
    };
    const auto deliver = [&] {
        for (int round = 0; round < 20; ++round) {
            step();
        }
        return sequencer.texts();
    };
    for (int round = 0; !gateway.writer().is_open(); ++round) {
        REQUIRE(round < 1000);
        step();
        (void)gateway.begin(stage.now());
    }

    REQUIRE(gateway.send(std::as_bytes(std::span(std::string_view("buy")))).is_ok());
    CHECK(deliver().empty());
    CHECK(gateway.flush() > 0);
    CHECK(deliver() == std::vector<std::string>{"desk: buy"});
    CHECK(gateway.flush() == 0);
    CHECK(deliver().size() == 1);
}

TEST_CASE("gateway: a `from` beyond the end of the order is reported, and hides no new message") {
    fulmar::sequencer::test::Stage stage;
    fulmar::cluster_client::Visitor visitor(
        *stage.client, {.members = std::string(fulmar::cluster_client::test::kEndpoints)});
    int reports = 0;
    fulmar::GatewayOptions options;
    options.sequencer.on_error = [&reports](const fulmar::Error&) { ++reports; };
    for (const std::uint64_t from : {40U, 41U, 999U}) {
        options.from = from;
        fulmar::sequencer::GatewayStart start(visitor, options, {.index = 40});
        CHECK(start.poll(stage.now()));
        CHECK(start.from() <= 41);
        CHECK(reports == (from > 41 ? 1 : 0));
    }
}
