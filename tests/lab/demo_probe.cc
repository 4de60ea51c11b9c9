// Answers the two questions that the demo's labs put to the tool, so that the demo need not build the tool.
//
//     demo_probe cluster status --json --dir DIR
//     demo_probe sequencer log --json --dir DIR --members MEMBERS
//
// It prints the keys that those labs read. The log must still have its beginning.
#include <cstdio>
#include <fmt/format.h>
#include <string>
#include <string_view>

#include "apps/fulmar/stored/order_events.h"
#include "drivers/flags/flags.h"
#include "drivers/output/escapes.h"
#include "fulmar/client.h"
#include "fulmar/waiter.h"
#include "operator_client/calls.h"
#include "operator_client/local_connection.h"
#include "sequencer/client/feed_reader.h"

using namespace fulmar;

namespace {

Status print_status(Client& client) {
    FULMAR_TRY(answers, client.add_subscription(cluster::kOperatorChannel, cluster::kOperatorAnswerStream));
    FULMAR_TRY(requests,
        client.add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorRequestStream));
    operator_client::LocalConnection connection(
        client, {std::move(answers), std::move(requests)}, {}, seconds(30));
    operator_client::StatusCall call(connection);
    for (Waiter waiter(client);; waiter.idle(0)) {
        const auto polled = call.poll(client.now());
        if (!polled) {
            return Unexpected{Error(polled.error())};
        }
        if (const auto& answer = *polled) {
            const operator_client::MemberStatus& status = *answer;
            fmt::print(R"({{"term":{},"log_begin":{},"position":{},"state_hash":"{:016x}"}})"
                       "\n",
                status->get<"term">(), status->get<"beginPosition">(), status->get<"appliedPosition">(),
                status->get<"stateHash">());
            return Done{};
        }
    }
}

void print_event(const cli::OrderEvent& event) {
    std::string line = fmt::format(R"({{"index":{},"event":"{}")", event.index, event.kind);
    for (const cli::OrderEvent::Detail& detail : event.details) {
        line += fmt::format(R"(,"{}":)", detail.key);
        if (const auto* number = std::get_if<std::uint64_t>(&detail.value)) {
            line += std::to_string(*number);
        } else {
            drivers::append_json_string(std::get<std::string>(detail.value), line);
        }
    }
    fmt::print("{}}}\n", line);
}

/// Runs until an error or a signal ends it.
Status print_order(Client& client, const std::string& members) {
    constexpr int kMessagesPerPoll = 256;
    sequencer::FeedReader reader(
        client, {.members = members}, static_cast<std::uint64_t>(client.next_correlation_id()));
    cli::OrderEvents events;
    Status taken = Done{};
    const sequencer::FeedReader::Handler take = [&](std::span<const std::byte> message, std::int64_t) {
        taken = events.take(message, print_event);
        return static_cast<bool>(taken);
    };
    for (Waiter waiter(client); taken && !reader.error();) {
        const int messages = reader.poll(client.now(), take, kMessagesPerPoll);
        if (messages == 0) {
            (void)std::fflush(stdout);
        }
        waiter.idle(messages);
    }
    FULMAR_TRY_VOID(taken);
    return Unexpected{Error(*reader.error())};
}

}  // namespace

int main(int argc, char** argv) {
    ClientOptions options;
    std::string members;
    bool is_json = false;
    drivers::Flags flags("Prints a member's status or a sequencer's order, for scripts/demo.");
    drivers::Flags* status = flags.add_subcommand("cluster", "")->add_subcommand("status", "");
    drivers::Flags* log = flags.add_subcommand("sequencer", "")->add_subcommand("log", "");
    for (drivers::Flags* verb : {status, log}) {
        verb->add_option("--dir", options.dir, "the driver's directory");
        verb->add_flag("--json", is_json, "print JSON, as it always does");
    }
    log->add_option("--members", members, "0=host:port,1=host:port,...");
    if (const auto exit_status = flags.parse(argc, argv)) {
        return *exit_status;
    }
    const auto client = Client::connect(std::move(options));
    const Status done = !client ? Unexpected{client.error()}
                        : *log  ? print_order(**client, members)
                                : print_status(**client);
    if (!done) {
        fmt::print(stderr, "demo_probe: {}\n", done.error().message);
    }
    return done ? 0 : 1;
}
