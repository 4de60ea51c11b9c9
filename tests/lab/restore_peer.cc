// Both sides of a sequencer, for tests of restores and exports.
// `record FILE FLAGS` runs a replica whose state is a hash of every message with its index and time. It
// answers each message with that hash, and writes a line of index and hash to FILE whenever the state
// changes. `send FLAGS` sends the messages of a file, which has one on each line in hexadecimal digits. It
// ends when all of them are in the order.
#include <charconv>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "apps/examples/example.h"
#include "base/digest.h"
#include "fulmar/idle.h"
#include "fulmar/sequencer.h"

namespace restore_peer {

using namespace fulmar;
using namespace fulmar::examples;

namespace {

class RecordingApplication final : public Application {
  public:
    explicit RecordingApplication(std::ofstream& file) : file_(file) {}

    void on_message(const Sequenced& message, Turn& turn) override {
        state_.index = message.index;
        state_.hash = base::digest(message.index, state_.hash);
        state_.hash = base::digest(static_cast<std::uint64_t>(message.time_ns), state_.hash);
        for (const std::byte byte : message.bytes) {
            state_.hash = base::digest(std::to_integer<std::uint64_t>(byte), state_.hash);
        }
        turn.reply(bytes_of(state_.hash));
        record();
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write(bytes_of(state_));
        return true;
    }
    Status load_snapshot(std::span<const std::byte> bytes, std::uint32_t /*version*/) override {
        if (bytes.size() != sizeof state_) {
            return fail(ErrorCode::kGeneric, "the record is not a state");
        }
        std::memcpy(&state_, bytes.data(), sizeof state_);
        record();
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return state_.hash; }

  private:
    struct State {
        std::uint64_t index;
        std::uint64_t hash;
    };

    void record() { file_ << state_.index << ' ' << state_.hash << '\n' << std::flush; }

    std::ofstream& file_;
    State state_{};
};

Result<std::vector<std::vector<std::byte>>> read_messages(const std::string& path) {
    std::ifstream file(path);
    if (!file) {
        return fail(ErrorCode::kGeneric, "cannot read " + path);
    }
    std::vector<std::vector<std::byte>> messages;
    for (std::string line; std::getline(file, line);) {
        std::vector<std::byte>& message = messages.emplace_back();
        for (std::size_t at = 0; at + 1 < line.size(); at += 2) {
            std::uint8_t byte = 0;
            if (std::from_chars(&line[at], &line[at] + 2, byte, 16).ec != std::errc{}) {
                return fail(ErrorCode::kGeneric, path + " holds something other than hexadecimal digits");
            }
            message.push_back(std::byte{byte});
        }
    }
    return messages;
}

int send_file(int argc, char** argv) {
    std::string dir;
    std::string path;
    GatewayOptions options;
    options.name = "sender";
    CommandLine command("Sends the messages of a file.");
    command.add("--dir", dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.require("--file", path, "One message on each line, in hexadecimal digits");
    command.add("--name", options.name, "The gateway's");
    command.parse(argc, argv);
    stop_on_signal();
    const auto messages = read_messages(path);
    if (!messages) {
        return failed(messages.error());
    }
    auto client = connect(dir, "restore_peer");
    if (!client) {
        return failed(client.error());
    }
    auto gateway = Gateway::open(**client, options);
    if (!gateway) {
        return failed(gateway.error());
    }
    std::size_t sent = 0;
    std::size_t sequenced = 0;
    std::size_t refused = 0;
    const Gateway::Handler count = [&](const Sequenced& message) {
        sequenced += message.from == (*gateway)->id() ? 1U : 0U;
        refused += message.is_refused ? 1U : 0U;
    };
    BackoffIdle idle(microseconds(1), microseconds(100));
    while (running && refused == 0 && sequenced < messages->size() && !(*gateway)->error()) {
        while (sent < messages->size() && (*gateway)->send((*messages)[sent]).is_ok()) {
            ++sent;
        }
        idle.idle((*gateway)->poll((*client)->now(), count));
    }
    if ((*gateway)->error()) {
        return failed(*(*gateway)->error());
    }
    return refused == 0 && sequenced == messages->size()
               ? 0
               : failed({ErrorCode::kGeneric, "not all messages are in the order"});
}

}  // namespace

extern "C" int restore_peer_main(int argc, char** argv) {
    const std::string_view role = argc > 1 ? argv[1] : "";
    if (role == "send") {
        return send_file(argc - 1, argv + 1);
    }
    if (role == "record" && argc > 2) {
        std::ofstream file(argv[2]);
        if (!file) {
            return failed({ErrorCode::kGeneric, std::string("cannot write ") + argv[2]});
        }
        RecordingApplication application(file);
        return follow("recorder", 1, application, argc - 2, argv + 2);
    }
    std::fprintf(stderr, "usage: restore_peer send --help | record FILE --help\n");
    return 2;
}

}  // namespace restore_peer
