// Once traffic has shown its sizes a writer takes no memory.
#include "scripted_sequencer.h"
#include "sequencer/client/source_writer.h"
#include "tests/unit/allocations.h"

using namespace fulmar;
using namespace fulmar::sequencer;
using fulmar::sequencer::test::ScriptedSequencer;
using fulmar::sequencer::test::Stage;
using fulmar::test::allocations;

TEST_CASE("source writer: messages allocate nothing") {
    Stage stage;
    ScriptedSequencer sequencer(stage);
    Outbox outbox;
    SourceWriter::Options options;
    options.sequencer.members = cluster_client::test::kEndpoints;
    options.sequencer.channel = cluster_client::test::kEgressChannel;
    options.name = "desk";
    SourceWriter writer(*stage.client, options, outbox);
    const std::vector<std::byte> message(64);
    std::size_t taken = 0;
    // At the end of a term the stream takes nothing for a moment, which shows how much there is to keep.
    constexpr int kRounds = 3000;
    constexpr int kFirstTerms = 1500;
    for (int round = 0; round < kRounds; ++round) {
        stage.step();
        stage.client->poll();
        const std::size_t before = allocations;
        for (int i = 0; i < 40 && writer.is_open(); ++i) {
            outbox.add(message, kEverybody, 0);
            writer.send(false);
        }
        writer.poll(stage.now());
        writer.send(true);
        outbox.release(writer.sequenced());
        taken += round < kFirstTerms ? 0 : allocations - before;
    }
    CHECK(sequencer.order.find("desk")->sequence > 50'000);
    CHECK(taken == 0);
}
