// How often a member flushes its disk for a command. Every sync of a file or of the directory counts as one
// flush, from the first command to the last answer, also those of the segments in the background.
#include "cluster_scene.h"

using namespace fulmar;
using namespace fulmar::cluster;
using namespace fulmar::cluster::test;

namespace {

/// One member, and one client that sends a command a millisecond after the answer to the one before.
double flushes_a_command(int commands) {
    ClusterScene scene(1);
    scene.cut_power(0);
    scene.empty_disk(0);
    scene.options.segment_length = 4 << 20;  // The ring has its full length then.
    scene.start(0);
    scene.connect();
    const std::uint64_t before = scene.disk(0).flushes();
    for (int i = 0; i < commands; ++i) {
        scene.await_answer();
    }
    return static_cast<double>(scene.disk(0).flushes() - before) / commands;
}

}  // namespace

TEST_CASE("flushes: a durable command takes one") {
    const double flushes = flushes_a_command(10'000);
    MESSAGE(flushes << " flushes a command");
    CHECK(flushes >= 1.0);
    CHECK(flushes <= 1.1);
}
