// Warns when an account has bought or sold more than it may.
#include "observe.h"
#include "risk.h"

using namespace fulmar::examples;

int main(int argc, char** argv) {
    exchange::SequencerFlags flags;
    std::int64_t limit = 1000;
    CommandLine command("Warns when an account of an exchange has bought or sold more than it may.");
    flags.add_to(command);
    command.add("--limit", limit, "How much an account may own or owe of an instrument");
    command.parse(argc, argv);
    stop_on_signal();

    auto client = flags.await_driver("exchange_risk");
    if (!client || *client == nullptr) {
        return client ? 0 : failed(client.error());
    }
    exchange::Risk risk(limit, [](const std::string& warning) { fulmar::drivers::print_line(warning); });
    return exchange::observe(**client, flags, "risk", risk, [] {});
}
