// A gateway that resumes, and a reader that finds a place. Both print lines of JSON.
//
//     place_peer gateway FLAGS   opens, prints what it receives, and sends messages
//     place_peer find FLAGS      reads from the place of an index or a time up to that message
#include <chrono>
#include <csignal>
#include <string>
#include <thread>
#include <type_traits>
#include <vector>

#include "apps/examples/example.h"
#include "drivers/output/output.h"
#include "fulmar/sbe/dispatch.h"
#include "fulmar/sequencer.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/locator.h"

namespace place_peer {

using namespace fulmar;
using namespace fulmar::examples;

namespace {

class JsonLine {
  public:
    template <class Number>
    JsonLine& add(std::string_view key, Number value) {
        return add_raw(key, std::to_string(value));
    }
    JsonLine& add_text(std::string_view key, std::string_view text) {
        return add_raw(key, '"' + std::string(text) + '"');
    }
    void print() const { drivers::print_line(text_ + "}"); }

  private:
    JsonLine& add_raw(std::string_view key, const std::string& value) {
        text_ += (text_.empty() ? "{\"" : ",\"") + std::string(key) + "\":" + value;
        return *this;
    }

    std::string text_;
};

void rest_after(int work) {
    if (work == 0) {
        std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
}

int ended(EndReason reason, const Error& error) {
    JsonLine().add_text("ended", to_string(reason)).print();
    return failed(error);
}

void print_opening(const Gateway& gateway) {
    JsonLine line;
    line.add_text("opened", to_string(gateway.bookmark()));
    if (const auto& survived = gateway.survived()) {
        line.add("survived_index", survived->index)
            .add("survived_sequence", survived->sequence)
            .add("is_history_changed", survived->is_history_changed ? 1 : 0);
    }
    line.print();
}

int run_gateway(int argc, char** argv) {
    ClientOptions driver;
    GatewayOptions options{.name = "desk"};
    std::string bookmark;
    std::uint64_t count = 1;
    std::uint32_t length = 8;
    std::uint32_t is_quiet = 0;
    std::uint32_t stays = 0;
    std::uint32_t skips_max = 0;
    CommandLine command("Ends when its messages are in the order, and it has received them.");
    command.add("--dir", driver.dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--name", options.name, "The gateway's name");
    command.add("--from", options.from, "The first index to replay");
    command.add("--bookmark", bookmark, "The bookmark of an earlier run");
    command.add("--count", count, "How many messages it sends");
    command.add("--length", length, "Bytes in a message");
    command.add("--quiet", is_quiet, "1: it does not print what it receives");
    command.add("--stay", stays, "1: it goes on until a signal or an error");
    command.add(
        "--stop-after-skipping", skips_max, "It stops itself once if it reads so much between two messages");
    command.parse(argc, argv);
    stop_on_signal();
    options.bookmark = parse_bookmark(bookmark);
    const auto client = Client::connect(std::move(driver)).value();
    EndReason reason = EndReason::kNone;
    const auto opened = Gateway::open(*client, options, reason);
    if (!opened) {
        return ended(reason, opened.error());
    }
    Gateway& gateway = **opened;
    print_opening(gateway);

    const std::vector<std::byte> message(length);
    const std::uint64_t open_max = (std::uint64_t{4} << 20) / (length + 8) + 1;
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::optional<std::int64_t> skipped;
    const Gateway::Handler hear = [&](const Sequenced& heard) {
        skipped = 0;
        const bool is_own = heard.from == gateway.id();
        received = is_own && heard.index > gateway.previous().index ? heard.sequence : received;
        if (is_quiet == 0) {
            JsonLine()
                .add("index", heard.index)
                .add("time", heard.time_ns)
                .add(is_own ? "sequence" : "answers", is_own ? heard.sequence : heard.answers)
                .add_text("bookmark", to_string(gateway.bookmark()))
                .print();
        }
    };
    for (bool has_told = false; running && !gateway.error() && (stays != 0 || !has_told);) {
        while (sent < count && sent - received < open_max && gateway.send(message)) {
            ++sent;
        }
        const int work = gateway.poll(client->now(), hear);
        if (skipped && skips_max > 0 && (*skipped += work) > skips_max) {
            skips_max = 0;
            (void)std::raise(SIGSTOP);
        }
        rest_after(work);
        if (received == count && !std::exchange(has_told, true)) {
            JsonLine().add_text("done", to_string(gateway.bookmark())).print();
        }
    }
    return gateway.error() ? ended(gateway.end_reason(), *gateway.error()) : 0;
}

/// Applies an event to the order, or only advances its index if the sources have no details.
Status advance(sequencer::Located& located, std::span<const std::byte> message) {
    using namespace sequencer;
    Status applied = Done{};
    (void)sbe::dispatch<LogEvents>(message, [&]<class M>(const sbe::Decoder<M>& event) {
        const SourceState* source = nullptr;
        if (!located.has_details) {
            std::uint16_t count = 1;
            if constexpr (std::is_same_v<M, Batch>) {
                count = event.template get<"count">();
            }
            located.order.restore(located.order.index() + count, event.template get<"time">() + count - 1);
        } else if constexpr (std::is_same_v<M, Opened>) {
            applied = located.order.apply(event, source);
        } else {
            applied = located.order.apply(event);
        }
    });
    return applied;
}

int find_place(int argc, char** argv) {
    using namespace sequencer;
    ClientOptions driver;
    cluster_client::Visitor::Options members;
    std::int64_t index = 0;
    std::int64_t time_ns = 0;
    CommandLine command("Prints the place, and the last index of the entry that holds what was asked for.");
    command.add("--dir", driver.dir, "The driver's directory");
    command.require("--members", members.members, "0=host:port,1=host:port,...");
    command.add("--index", index, "The index to find; without it and --time, the oldest one");
    command.add("--time", time_ns, "The time to find, in nanoseconds");
    command.parse(argc, argv);
    stop_on_signal();
    const auto client = Client::connect(std::move(driver)).value();
    cluster_client::Visitor visitor(*client, members);
    const LocateBy by = time_ns != 0 ? LocateBy::kTime : index != 0 ? LocateBy::kIndex : LocateBy::kOldest;
    Locator locator(visitor, {.by = by, .value = std::max(index, time_ns), .needs_details = false});
    while (running && !locator.poll(client->now())) {
        rest_after(0);
    }
    if (locator.error()) {
        return ended(locator.error()->reason, *locator.error());
    }
    Located& located = locator.result();
    FeedReader reader(*client,
        {.members = members.members,
            .position = located.trace.position,
            .history = located.trace.history,
            .term = located.trace.term,
            .visitor = &visitor},
        static_cast<std::uint64_t>(client->now().ns));
    Status applied = Done{};
    const auto is_reached = [&] {
        return located.order.index() > located.place.index &&
               static_cast<std::int64_t>(located.order.index()) >= index &&
               located.order.time_ns() >= time_ns;
    };
    const FeedReader::Handler take = [&](std::span<const std::byte> message, std::int64_t) {
        if (is_reached() || !applied) {
            return false;
        }
        applied = advance(located, message);
        return true;
    };
    while (running && applied && !is_reached() && !reader.error()) {
        rest_after(reader.poll(client->now(), take, 256));
    }
    if (!applied || reader.error()) {
        return applied ? ended(reader.error()->reason, *reader.error()) : failed(applied.error());
    }
    JsonLine()
        .add("place_index", located.place.index)
        .add("place_time", located.place.time_ns)
        .add("has_details", located.has_details ? 1 : 0)
        .add("sources", located.order.sources().size())
        .add("index", located.order.index())
        .add("time", located.order.time_ns())
        .add("bytes", reader.position() - located.place.position)
        .print();
    return 0;
}

}  // namespace

extern "C" int place_peer_main(int argc, char** argv) {
    const std::string_view role = argc > 1 ? argv[1] : "";
    if (role == "gateway" || role == "find") {
        return (role == "find" ? find_place : run_gateway)(argc - 1, argv + 1);
    }
    drivers::print_error_line("usage: place_peer gateway|find --help");
    return 2;
}

}  // namespace place_peer
