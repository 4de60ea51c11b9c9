// A gateway or a replica with its driver inside, so that the process's time is the party's (parties.py).
//
//     party_peer gateway FLAGS   reads numbers from its input, sends so many messages for each, and says when
//                                all are answered
//     party_peer replica FLAGS   answers each message with the same bytes, and says when it is live
#include <cstdint>
#include <iostream>
#include <poll.h>
#include <string>
#include <string_view>
#include <unistd.h>
#include <vector>

#include "apps/examples/example.h"
#include "base/prng.h"
#include "drivers/output/output.h"
#include "fulmar/driver.h"
#include "fulmar/requester.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

using namespace fulmar;
using namespace fulmar::examples;

namespace {

class Echo final : public Application {
  public:
    void on_message(const Sequenced& message, Turn& turn) override { turn.reply(message.bytes); }
    bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(std::byte{}));  // Without a record it would count as a stub.
        return true;
    }
    Status load_snapshot(std::span<const std::byte> /*record*/, std::uint32_t) override { return Done{}; }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
};

/// A driver and its client on this thread.
class Host {
  public:
    Host() {
        MediaDriverOptions driver;
        driver.use_environment = true;
        driver_ = MediaDriver::start(std::move(driver)).value();
        ClientOptions own;
        own.dir = driver_->dir();
        own.own_thread = false;
        own.on_wait = [this] { driver_->poll(); };
        client_ = Client::connect(std::move(own)).value();
        waiter_.watch(*driver_);
        waiter_.watch(*client_);
    }

    [[nodiscard]] Client& client() { return *client_; }
    [[nodiscard]] Waiter& waiter() { return waiter_; }

    /// One round, which ends with a sleep if nobody has work. `poll` returns the work of `party`.
    template <class Party, class Poll>
    void turn(const Party& party, Poll&& poll) {
        const Instant now = client_->now();
        int work = driver_->poll(now) + client_->poll(now);
        work += poll(now);
        waiter_.idle(work, work > 0 ? now : party.next_due(now));
    }

  private:
    std::unique_ptr<MediaDriver> driver_;
    std::unique_ptr<Client> client_;
    Waiter waiter_;
};

struct Load {
    std::size_t length = 64;
    std::size_t spread = 0;
    std::string reads = "feed";
    std::uint64_t open_max = 16'384;
};

int run_gateway(Host& host, const SequencerOptions& sequencer, const Load& load) {
    const auto gateway =
        Gateway::open(host.client(), {.sequencer = sequencer,
                                         .name = "gateway",
                                         .reads = load.reads == "inbox" ? Reads::kInbox : Reads::kFeed})
            .value();
    const std::vector<std::byte> message(load.length + load.spread);
    base::Prng lengths(1);
    const SourceId id = gateway->id();
    std::uint64_t wanted = 0;
    std::uint64_t sent = 0;
    std::uint64_t answered = 0;
    const Gateway::Handler hear = [&](const Sequenced& heard) {
        if (heard.is_refused) {
            running = false;
            drivers::print_error_line("the sequencer has refused a message");
        } else if (heard.to == id && ++answered == wanted) {
            drivers::print_line("answered " + std::to_string(answered));
        }
    };
    host.waiter().watch(STDIN_FILENO);
    while (running && !gateway->error()) {
        if (pollfd input{STDIN_FILENO, POLLIN, 0}; answered == wanted && ::poll(&input, 1, 0) > 0) {
            std::string line;
            if (!std::getline(std::cin, line)) {
                break;
            }
            wanted += std::stoull(line);
        }
        host.turn(*gateway, [&](Instant now) {
            const std::uint64_t before = sent;
            while (sent < wanted && sent - answered < load.open_max &&
                   gateway->send(std::span(message).first(load.length + lengths.below(load.spread + 1)))) {
                ++sent;
            }
            return gateway->poll(now, hear) + (sent > before ? 1 : 0);
        });
    }
    return gateway->error() ? failed(*gateway->error()) : static_cast<int>(answered < wanted);
}

/// Has one request open at a time.
int run_requester(const SequencerOptions& sequencer, const Load& load) {
    Requester requester = Requester::open({.sequencer = sequencer, .name = "gateway", .port = "udp"}).value();
    const std::vector<std::byte> message(load.length + load.spread);
    base::Prng lengths(1);
    std::uint64_t answered = 0;
    for (std::string line; std::getline(std::cin, line);) {
        for (const std::uint64_t wanted = answered + std::stoull(line); answered < wanted; ++answered) {
            const auto request = std::span(message).first(load.length + lengths.below(load.spread + 1));
            if (const Answer& answer = requester.call(request, seconds(10)); !answer) {
                return failed({ErrorCode::kGeneric, std::string(answer.text())});
            }
        }
        drivers::print_line("answered " + std::to_string(answered));
    }
    return 0;
}

int run_replica(Host& host, FollowerOptions options) {
    Echo echo;
    const auto follower = Follower::join(host.client(), std::move(options)).value();
    follower->add("echo", 1, echo);
    for (bool was_live = false; running && !follower->error();) {
        host.turn(*follower, [&](Instant now) { return follower->poll(now); });
        if (!was_live && follower->is_live()) {
            was_live = true;
            drivers::print_line("live at index " + std::to_string(follower->index()));
        }
    }
    return follower->error() ? failed(*follower->error()) : 0;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view role = argc > 1 ? argv[1] : "";
    if (role != "gateway" && role != "replica") {
        drivers::print_error_line("usage: party_peer gateway|replica --help");
        return 2;
    }
    FollowerOptions options{.sequencer = {}, .replica = "a", .snapshots = "", .from_start = true};
    Load load;
    CommandLine command("A party of a sequencer, with its driver inside.");
    command.add("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--replica", options.replica, "The replica's name");
    command.add("--length", load.length, "Bytes of each message that the gateway sends");
    command.add("--spread", load.spread, "Each message is longer by up to so many bytes");
    command.add("--reads", load.reads, "feed, inbox, or calls for a Requester's single calls");
    command.add("--open", load.open_max, "How many messages may wait for their answers");
    command.parse(argc - 1, argv + 1);
    if (load.reads == "calls") {
        return run_requester(options.sequencer, load);
    }
    stop_on_signal();
    Host host;
    return role == "gateway" ? run_gateway(host, options.sequencer, load)
                             : run_replica(host, std::move(options));
}
