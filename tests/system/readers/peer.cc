// Programs that are slow or go past limits, for the tests of this folder.
//
// `replica FLAGS` runs an application that obeys and answers each message: `reply N` is answered with N
// bytes, `max` with the limit, `sleep MS` after that time, and `record N` makes its snapshots hold a record
// of N bytes. The variable LOAD_MS says how long a snapshot takes to load. `ask FLAGS` sends such messages
// one after another, and prints each answer. `stall FLAGS` stands still in a gateway's handler while another
// gateway overwrites the feed. `observe FLAGS` runs the application without any name until it is live.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "apps/examples/example.h"
#include "fulmar/sequencer.h"

namespace readers_peer {

using namespace fulmar;
using namespace fulmar::examples;

namespace {

constexpr std::byte kFill{'#'};

std::span<const std::byte> as_bytes(std::string_view text) {
    return std::as_bytes(std::span(text));
}

std::string as_text(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

bool is_filled(std::span<const std::byte> bytes, std::byte fill) {
    return std::ranges::count(bytes, fill) == std::ssize(bytes);
}

void pause_ms(std::size_t length) {
    std::this_thread::sleep_for(std::chrono::milliseconds(length));
}

void say(const std::string& line) {
    std::printf("%s\n", line.c_str());
    std::fflush(stdout);
}

class Obedient final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override {
        if (message.is_refused) {
            return turn.send(message.to, as_bytes("refused: " + as_text(message.bytes)));
        }
        std::istringstream words(as_text(message.bytes));
        std::string verb;
        std::size_t number = 0;
        words >> verb >> number;
        if (verb == "reply") {
            return turn.reply(std::vector(number, kFill));
        }
        if (verb == "sleep") {
            pause_ms(number);
        } else if (verb == "record") {
            record_length_ = number;
        }
        turn.reply(as_bytes(std::to_string(verb == "max" ? turn.max_length() : message.bytes.size())));
    }
    void on_live(std::uint64_t) override { say("caught up"); }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(std::vector(record_length_, kFill));
        return true;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing here changes the environment
        if (const char* length = std::getenv("LOAD_MS")) {
            pause_ms(std::stoul(length));
        }
        record_length_ = record.size();
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return record_length_; }

  private:
    std::size_t record_length_ = 1;
};

/// `longest` stands for a message of the greatest length, and `longer` for one that has a byte more.
std::string message_for(const std::string& word, const Gateway& gateway) {
    if (word == "longest" || word == "longer") {
        return std::string(gateway.max_length() + (word == "longer" ? 1 : 0), 'x');
    }
    return word;
}

int ask(Client& client, Gateway& gateway, const std::string& messages) {
    std::istringstream list(messages);
    for (std::string word; std::getline(list, word, ',') && !gateway.error();) {
        if (const SendResult sent = gateway.send(as_bytes(message_for(word, gateway))); !sent) {
            say(sent.is_bad_length() ? "too long" : "not sent");
            continue;
        }
        bool is_answered = false;
        const auto hear = [&](const Sequenced& message) {
            if (message.to == gateway.id() || message.is_refused) {
                is_answered = true;
                say(is_filled(message.bytes, kFill) ? std::to_string(message.bytes.size()) + " bytes"
                                                    : as_text(message.bytes));
            }
        };
        while (running && !is_answered && !gateway.error()) {
            pause_ms(gateway.poll(client.now(), hear) > 0 ? 0 : 1);
        }
    }
    say("end: " + std::string(to_string(gateway.end_reason())));
    return 0;
}

/// Returns when the order has them.
void write(Client& client, Gateway& gateway, int count, const std::vector<std::byte>& message) {
    constexpr std::uint64_t kOpenMax = 50;
    while (running && !gateway.error() && (count > 0 || gateway.open_messages() > 0)) {
        while (count > 0 && gateway.open_messages() < kOpenMax && gateway.send(message)) {
            --count;
        }
        pause_ms(gateway.poll(client.now(), [](const Sequenced&) {}) > 0 ? 0 : 1);
    }
}

/// The log's terms have 1 MiB. `slow` must be told every message of `other`, unchanged.
int stall(Client& client, Gateway& slow, Gateway& other) {
    constexpr int kFirst = 5;
    constexpr int kLater = 4000;
    const std::vector first(100, std::byte{'a'});
    const std::vector later(1000, std::byte{'b'});
    // By then it reads the member's memory.
    for (const Instant end = client.now() + seconds(1); client.now() < end; pause_ms(1)) {
        (void)slow.poll(client.now(), [](const Sequenced&) {});
    }
    write(client, other, kFirst, first);
    int told = 0;
    int wrong = 0;
    const auto hear = [&](const Sequenced& message) {
        if (++told == 1) {
            write(client, other, kLater, later);
            pause_ms(1000);  // the client frees images that have ended twice a second
        }
        wrong += std::ranges::equal(message.bytes, told <= kFirst ? first : later) ? 0 : 1;
    };
    while (running && told < kFirst + kLater && !slow.error()) {
        pause_ms(slow.poll(client.now(), hear) > 0 ? 0 : 1);
    }
    say(std::to_string(told) + " told, " + std::to_string(wrong) + " wrong");
    return slow.error() ? failed(*slow.error()) : 0;
}

int gateway(std::string_view role, int argc, char** argv) {
    ClientOptions driver;
    driver.resource_linger = milliseconds(50);
    GatewayOptions options;
    options.name = "asker";
    std::string messages;
    std::uint32_t timeout_ms = 60'000;
    CommandLine command("A gateway for tests.");
    command.add("--dir", driver.dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--name", options.name, "The gateway's name");
    command.add("--say", messages, "Messages, separated by commas");
    command.add("--timeout", timeout_ms, "Milliseconds for the opening");
    command.parse(argc, argv);
    stop_on_signal();
    options.sequencer.connect_timeout = milliseconds(timeout_ms);
    const auto client = Client::connect(std::move(driver)).value();
    EndReason reason = EndReason::kOther;
    const auto opened = Gateway::open(*client, options, reason);
    say("open: " + std::string(to_string(reason)));
    if (!opened) {
        return failed(opened.error());
    }
    if (role == "ask") {
        return ask(*client, **opened, messages);
    }
    options.name = "other";
    return stall(*client, **opened, *Gateway::open(*client, options).value());
}

int run_observer(int argc, char** argv) {
    ClientOptions driver;
    FollowerOptions options;
    std::string start;
    CommandLine command("An observer for tests.");
    command.add("--dir", driver.dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--snapshots", options.snapshots, "Its folder");
    command.add("--start", start, "now, or nothing");
    command.parse(argc, argv);
    stop_on_signal();
    options.writes = false;
    options.waits_for_cluster = true;
    options.start = start == "now" ? FirstIndex::kNow : FirstIndex::kOldest;
    options.sequencer.on_error = [](const Error& error) { (void)failed(error); };
    const auto client = Client::connect(std::move(driver)).value();
    Obedient application;
    const auto follower = Follower::join(*client, options).value();
    follower->add("", 1, application);
    while (running && !follower->is_live()) {
        pause_ms(follower->poll(client->now()) > 0 ? 0 : 1);
        if (const auto& error = follower->error()) {
            return failed(*error);
        }
    }
    say("reached " + std::to_string(follower->index()) + " from " + std::string(follower->origin("")));
    follower->close();
    return 0;
}

}  // namespace

extern "C" int readers_peer_main(int argc, char** argv) {
    const std::string_view role = argc > 1 ? argv[1] : "";
    if (role == "replica") {
        Obedient application;
        return follow("obedient", 1, application, argc - 1, argv + 1);
    }
    if (role == "observe") {
        return run_observer(argc - 1, argv + 1);
    }
    if (role == "ask" || role == "stall") {
        return gateway(role, argc - 1, argv + 1);
    }
    std::fprintf(stderr, "usage: readers_peer replica|observe|ask|stall --help\n");
    return 2;
}

}  // namespace readers_peer
