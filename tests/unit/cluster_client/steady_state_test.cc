// Once traffic has shown its sizes a client takes no memory.
#include "scripted_cluster.h"
#include "tests/unit/allocations.h"

namespace cluster_client_tests {

using namespace fulmar;
using namespace fulmar::cluster_client::test;
using fulmar::test::allocations;

TEST_CASE("cluster client: commands, questions, messages and replies allocate nothing") {
    Stage at;
    std::size_t heard = 0;
    at.options.on_reply =
        at.options.on_answer = [&](const ClusterReply& reply) { heard += reply.bytes.size(); };
    at.options.on_message = [&](const ClusterEgress& message) { heard += message.bytes.size(); };
    ClusterClient& session = at.connected();
    const std::vector<std::byte> command = bytes_of(std::string(250, 'c'));
    std::size_t taken = 0;
    const auto counted = [&](auto&& action) {
        const std::size_t before = allocations;
        action();
        taken += allocations - before;
    };
    for (int i = 0; i < 2000; ++i) {
        counted([&] {
            CHECK(session.send(command).is_ok());
            CHECK(session.read(command).is_ok());
            CHECK(session.offer(command).is_ok());
        });
        at.step();
        at.client->poll();
        counted([&] { session.poll(at.now()); });
    }
    at.run(milliseconds(10));
    CHECK(session.open_commands() == 0);
    CHECK(heard == 2000 * (253 + 251 + 253));
    CHECK(taken == 0);
}

}  // namespace cluster_client_tests
