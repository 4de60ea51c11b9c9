// An application with a state of any size, and a gateway for it.
//
// The application answers each message with the number of messages that it has had. So an answer shows
// whether its state has survived.
//
//     state_peer replica NAME MEGABYTES|stub FLAGS   follow()
//     state_peer observe FLAGS                       one follower with several applications that do not write
//     state_peer send FLAGS                          prints the last answer and the longest wait for one
#include <algorithm>
#include <chrono>
#include <cstring>
#include <deque>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "apps/examples/example.h"
#include "base/digest.h"
#include "drivers/output/output.h"
#include "fulmar/sequencer.h"

namespace state_peer {

using namespace fulmar;
using namespace fulmar::examples;

namespace {

class Tally final : public Application {
  public:
    /// The first word counts the messages, and each message changes one of the others.
    Tally(std::size_t megabytes, bool is_stub) : is_stub_(is_stub), words_(2 + megabytes * (1 << 17), 1) {
        words_.front() = 0;
    }

    void on_message(const Sequenced& message, Turn& turn) override {
        std::uint64_t& word = words_[1 + base::digest(message.index, 0) % (words_.size() - 1)];
        word = base::digest(message.index, word);
        turn.reply(bytes_of(++words_.front()));
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override {
        if (is_stub_) {
            return true;
        }
        const auto rest = std::as_bytes(std::span(words_)).subspan(offset_);
        const auto part = rest.first(std::min(rest.size(), bytes_wanted));
        writer.write(part);
        offset_ = part.size() == rest.size() ? 0 : offset_ + part.size();
        return offset_ == 0;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        const auto rest = std::as_writable_bytes(std::span(words_)).subspan(offset_);
        if (record.size() > rest.size()) {
            return fail(ErrorCode::kGeneric, "the state is larger than this program's");
        }
        std::memcpy(rest.data(), record.data(), forgets ? 0 : record.size());
        offset_ = record.size() == rest.size() ? 0 : offset_ + record.size();
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override {
        return is_stub_ ? 0 : base::digest(std::as_bytes(std::span(words_)));
    }
    [[nodiscard]] std::uint64_t count() const { return words_.front(); }

    bool forgets = false;  ///< It loads nothing.

  private:
    const bool is_stub_;
    std::vector<std::uint64_t> words_;
    std::size_t offset_ = 0;  // in the snapshot that is being taken or loaded
};

void rest_after(int work) {
    if (work == 0) {
        std::this_thread::sleep_for(std::chrono::microseconds(200));
    }
}

int run_observer(int argc, char** argv) {
    ClientOptions driver;
    FollowerOptions options{.writes = false, .waits_for_cluster = true};
    std::string names;
    std::uint32_t registers = 1;
    std::uint32_t begins_oldest = 0;
    CommandLine command("Prints for each application, once it is live: NAME COUNT ORIGIN.");
    command.add("--dir", driver.dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.require("--names", names, "The applications, separated by commas");
    command.add("--snapshots", options.snapshots, "A folder for snapshots");
    command.add("--registers", registers, "0: it does not register");
    command.add("--oldest", begins_oldest, "1: it may begin at the oldest index");
    command.parse(argc, argv);
    stop_on_signal();
    options.start = begins_oldest != 0 ? FirstIndex::kOldest : options.start;
    options.registers = registers != 0;
    options.sequencer.on_error = [](const Error& error) { drivers::print_error_line(error.message); };
    const auto client = Client::connect(std::move(driver)).value();
    std::deque<Tally> tallies;
    std::vector<std::string> groups;
    const auto follower = Follower::join(*client, std::move(options)).value();
    std::istringstream list(names);
    for (std::string name; std::getline(list, name, ',');) {
        tallies.emplace_back(0, false).forgets = name == "forgetful";
        follower->add(groups.emplace_back(name), 1, tallies.back());
    }
    for (bool has_told = false; running && !follower->error();) {
        rest_after(follower->poll(client->now()));
        if (follower->is_live() && !std::exchange(has_told, true)) {
            for (std::size_t i = 0; i < groups.size(); ++i) {
                drivers::print_line(groups[i] + " " + std::to_string(tallies[i].count()) + " " +
                                    std::string(follower->origin(groups[i])));
            }
            drivers::print_line("live");
        }
    }
    if (follower->error()) {
        return failed(*follower->error());
    }
    follower->close();
    return 0;
}

int send_messages(int argc, char** argv) {
    ClientOptions driver;
    GatewayOptions options{.name = "sender"};
    std::uint64_t count = 1;
    std::uint32_t length = 8;
    std::uint32_t open_max = 64;
    CommandLine command("Sends messages to one application, until the count or a signal, and prints JSON.");
    command.add("--dir", driver.dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--count", count, "How many messages");
    command.add("--length", length, "Bytes in a message");
    command.add("--open", open_max, "How many messages may wait for their answers");
    command.parse(argc, argv);
    stop_on_signal();
    const auto client = Client::connect(std::move(driver)).value();
    const auto gateway = Gateway::open(*client, options).value();
    drivers::print_line("open");
    const std::vector<std::byte> message(length);
    std::uint64_t sent = 0;
    std::uint64_t answered = 0;
    std::uint64_t refused = 0;
    std::uint64_t last = 0;
    Instant heard_at = client->now();
    Duration silence{};
    const auto hear = [&](const Sequenced& heard) {
        refused += heard.is_refused ? 1 : 0;
        if (!heard.is_refused && heard.answers != 0 && heard.bytes.size() == sizeof last) {
            std::memcpy(&last, heard.bytes.data(), sizeof last);
            ++answered;
            heard_at = client->now();
        }
    };
    while (running && answered + refused < count && !gateway->error()) {
        while (sent < count && sent - answered - refused < open_max && gateway->send(message)) {
            ++sent;
        }
        silence = std::max(silence, client->now() - heard_at);
        rest_after(gateway->poll(client->now(), hear));
    }
    drivers::print_line(R"({"answered":)" + std::to_string(answered) + R"(,"refused":)" +
                        std::to_string(refused) + R"(,"last":)" + std::to_string(last) + R"(,"silence_ms":)" +
                        std::to_string(silence.ns / 1'000'000) + "}");
    return gateway->error() ? failed(*gateway->error()) : 0;
}

}  // namespace

extern "C" int state_peer_main(int argc, char** argv) {
    const std::string_view role = argc > 1 ? argv[1] : "";
    if (role == "replica" && argc > 3) {
        const bool is_stub = std::string_view(argv[3]) == "stub";
        Tally tally(is_stub ? 0 : std::stoul(argv[3]), is_stub);
        return follow(argv[2], 1, tally, argc - 3, argv + 3);
    }
    if (role == "observe" || role == "send") {
        return (role == "send" ? send_messages : run_observer)(argc - 1, argv + 1);
    }
    drivers::print_error_line(
        "usage: state_peer replica NAME MEGABYTES|stub FLAGS, or state_peer observe|send --help");
    return 2;
}

}  // namespace state_peer
