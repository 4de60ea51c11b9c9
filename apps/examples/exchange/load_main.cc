// Sends random orders to an exchange, and prints as JSON whether each was answered once, and how soon. The
// exit status is 1 if anything was lost or came twice, or if no order was accepted.
#include <algorithm>
#include <cerrno>
#include <nlohmann/json.hpp>
#include <sys/prctl.h>
#include <system_error>

#include "load.h"
#include "observe.h"
#include "text.h"

using namespace fulmar::examples;

namespace {

nlohmann::ordered_json result_of(const exchange::Load& load) {
    const exchange::Ledger& ledger = load.ledger();
    const double seconds = static_cast<double>(load.duration().ns) / 1e9;
    const auto& rtt = load.round_trips();
    return {{"pass", load.has_passed()}, {"requests", load.sent()}, {"accepted", load.accepted()},
        {"refused", load.refused()}, {"lost", ledger.unanswered()}, {"duplicated", ledger.surplus_answers()},
        {"contradictions", ledger.contradictions()}, {"open_orders", ledger.open_orders()},
        {"seconds", seconds}, {"longest_pause_ns", load.longest_pause().ns},
        {"rate", seconds > 0 ? static_cast<double>(rtt.total()) / seconds : 0},
        {"rtt_ns", {{"p50", rtt.value_at_percentile(50)}, {"p90", rtt.value_at_percentile(90)},
                       {"p99", rtt.value_at_percentile(99)}, {"p999", rtt.value_at_percentile(99.9)},
                       {"p9999", rtt.value_at_percentile(99.99)}, {"max", rtt.max()}}}};
}

}  // namespace

int main(int argc, char** argv) {
    exchange::SequencerFlags flags;
    exchange::Load::Options options;
    std::string name = "load";
    std::string out;
    std::uint32_t answer_timeout_s = 30;
    CommandLine command("Sends random orders to an exchange and checks that each is answered once.");
    flags.add_to(command);
    command.add("--name", name, "Of this gateway; a later one of the same name takes its place");
    command.add("--rate", options.rate, "Requests a second; 0: as many as the exchange takes");
    command.add("--count", options.count, "How many requests");
    command.add(
        "--open", options.open, "Fills the books with so many orders first, and keeps that number open");
    command.add("--seed", options.seed, "Seed of the random orders");
    command.add_time("--patience", answer_timeout_s, fulmar::seconds(1),
        "Seconds without an answer after which it gives up");
    command.add("--out", out, "File for the exchange's answers: index, number of the request, text");
    command.parse(argc, argv);
    stop_on_signal();

    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(
        out.empty() ? nullptr : std::fopen(out.c_str(), "w"), &std::fclose);
    if (!out.empty() && file == nullptr) {
        return failed({fulmar::ErrorCode::kGeneric,
            "cannot write " + out + ": " + std::generic_category().message(errno)});
    }
    if (file != nullptr) {
        // Whoever reads along sees each answer when it has come.
        (void)std::setvbuf(file.get(), nullptr, _IOLBF, 0);
    }
    auto client = connect(flags.driver.dir, "exchange_load");
    if (!client) {
        return failed(client.error());
    }
    flags.sequencer.connect_timeout =
        std::max(flags.sequencer.connect_timeout, fulmar::seconds(answer_timeout_s));
    auto gateway = fulmar::Gateway::open(**client, {.sequencer = flags.sequencer, .name = name});
    if (!gateway) {
        return failed(gateway.error());
    }
    fulmar::Instant now = (*client)->now();
    exchange::Load load(options, (*gateway)->previous().index, now);
    const auto send = [&](std::span<const std::byte> request) { return (*gateway)->send(request); };
    const auto hear = [&](const fulmar::Sequenced& message) {
        if (message.to != (*gateway)->id() && !message.is_refused) {
            return;
        }
        if (file != nullptr) {
            std::fprintf(file.get(), "%llu %llu %s\n", static_cast<unsigned long long>(message.index),
                static_cast<unsigned long long>(message.answers), exchange::text_of(message.bytes).c_str());
        }
        load.hear(message, now);
    };
    // A request that leaves late counts as slow, so the sleep before it must end on time.
    (void)::prctl(PR_SET_TIMERSLACK, 1000);
    fulmar::Waiter waiter(**client);
    while (running && !load.is_answered() && !(*gateway)->error() &&
           now - load.last_answer() < fulmar::seconds(answer_timeout_s)) {
        now = (*client)->now();
        int work = load.send_due(now, send);
        work += (*gateway)->poll(now, hear);
        waiter.idle(work, earlier(load.next_due(now), (*gateway)->next_due(now)));
    }
    std::printf("%s\n", result_of(load).dump(2).c_str());
    if ((*gateway)->error()) {
        return failed(*(*gateway)->error());
    }
    if (load.accepted() == 0) {
        return failed({fulmar::ErrorCode::kGeneric,
            "no order was accepted: " + (load.refused() > 0 ? load.refusal() : "no engine accepted one") +
                "; see `fulmar sequencer status --members " + flags.sequencer.members + "`"});
    }
    return load.has_passed() ? 0 : 1;
}
