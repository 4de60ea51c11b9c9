// The application and the gateway by which the bindings are judged. tally.c, tally.py and Tally.java do
// exactly the same.
//
// The application folds everything that a callback is given into a digest, and counts the calls. An answer is
// the request, the number of its gateway's requests, and those cells. A request's first letter asks for more:
//   t  a timer, and another that is moved and cancelled
//   s  a second message to the gateway, and one to everybody
//   l  a message that is too long
//   p  the line `passed INDEX`, if the replica is live
//   x  the FAULT
// VERSION=2 acts as version 1 or 2. VERSION=3 has another layout, so it comes and goes by hand-over.
// FAULT is `throws`, `crashes`, `exhausts`, `answers` or `drifts` at that request, or `forgets` in snapshots.
// UNHASHED=1 leaves out both hashes. C++ has neither that nor `exhausts`.
//
// usage: tally [FLAGS OF A REPLICA]
//        tally gateway NAME MEMBERS DIR [BOOKMARK]
// The gateway prints `open PREVIOUS`. It requests all words of a line of its input, prints `sent`, and waits
// for their answers. For each message it prints `KIND INDEX BOOKMARK HEX`, where KIND is `message`,
// `earlier`, or `answers:` and the request.
#include <array>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <poll.h>
#include <sstream>
#include <stdexcept>
#include <string>
#include <unistd.h>

#include "fulmar/running_hash.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace {

using namespace fulmar;
using Word = std::uint64_t;

std::string setting(const char* name) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets variables
    return value == nullptr ? "" : value;
}

class Tally final : public Application {
  public:
    explicit Tally(std::uint32_t version) : version_(version) {
        for (Word cell = 0; cell < kCells; ++cell) {
            running_.add(cell, Word{0});
        }
    }

    void on_message(const Sequenced& message, Turn& turn) override {
        if (message.is_refused) {
            return note(kRefusals, message, turn);
        }
        const char letter = message.text().front();
        if (letter == 'x') {
            misbehave();
        }
        note(kMessages, message, turn);
        answer(message, turn);
        if (letter == 't') {
            turn.schedule(kHighTimer + message.index, turn.time_ns() + 1'000'000);
            turn.schedule(1, turn.time_ns() + 1);
            turn.schedule(1, turn.time_ns() + 2);
            turn.cancel(1);
        } else if (letter == 's') {
            turn.send(message.from, bytes_of(cells_[kDigest]));
            turn.publish("");
        } else if (letter == 'l') {
            turn.send(message.from, std::string(turn.max_length() + 1, '\0'));
        } else if (letter == 'p' && is_live_) {
            std::cout << "passed " << message.index << std::endl;
        }
    }
    void on_skipped(const Sequenced& message, Turn& turn) override {
        note(kSkips, message, turn);
        answer(message, turn);
    }
    void on_timer(Word timer, Turn& turn) override {
        note(kTimers, turn);
        fold(timer);
        turn.publish(bytes_of(cells_[kDigest]));
    }
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) override {
        note(kSources, turn);
        fold(source.id, event, source.name);
    }
    void on_live(Word index) override {
        is_live_ = true;
        std::cout << "on_live " << index << std::endl;
    }
    void on_version(std::uint32_t version) override {
        if (active_ != 0) {
            set(kSwitches, cells_[kSwitches] + 1);
            fold(active_, version);
        }
        active_ = version;
    }

    bool take_snapshot(SnapshotWriter& writer, std::size_t) override { return save(version_, writer); }
    Result<bool> take_older_snapshot(std::uint32_t version, SnapshotWriter& writer, std::size_t) override {
        return save(version, writer);
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override {
        std::array<Word, 2> words{};
        std::memcpy(words.data(), record.data(), sizeof words);
        set(words.at(version == 3 ? 1 : 0), words.at(version == 3 ? 0 : 1));
        return Done{};
    }
    [[nodiscard]] Word state_hash() const override {
        RunningHash hash;
        hash.add(bytes_of(cells_));
        return hash.value();
    }
    [[nodiscard]] std::optional<Word> running_hash() const override { return running_.value(); }
    [[nodiscard]] std::optional<Word> hash_interval() const override { return 1024; }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override {
        return version_ == 2 ? std::optional(1U) : std::nullopt;
    }

  private:
    // Answers show the cells before kHidden. Those from kGateways on count requests, by source.
    enum Cell : Word {
        kDigest,
        kMessages,
        kTimers,
        kSources,
        kRefusals,
        kSkips,
        kSwitches,
        kHidden,
        kGateways
    };
    static constexpr Word kCells = 32;
    static constexpr Word kHighTimer = Word{1} << 63;

    void set(Word cell, Word value) {
        running_.remove(cell, cells_.at(cell));
        running_.add(cell, cells_.at(cell) = value);
    }
    void fold(const auto&... fields) {
        RunningHash hash;
        hash.add(cells_[kDigest], fields...);
        set(kDigest, hash.value());
    }
    void note(Cell calls, const Turn& turn) {
        set(calls, cells_.at(calls) + 1);
        fold(turn.time_ns(), turn.max_length(), turn.version());
    }
    void note(Cell calls, const Sequenced& message, const Turn& turn) {
        note(calls, turn);
        fold(message.index, message.time_ns, message.from, message.to, message.sequence, message.cause,
            message.bytes);
    }
    void answer(const Sequenced& message, Turn& turn) {
        const Word cell = kGateways + message.from;
        set(cell, cells_.at(cell) + 1);
        std::string text(message.text());
        text += Sequenced{.bytes = bytes_of(cells_.at(cell))}.text();
        text += Sequenced{.bytes = bytes_of(cells_).first(kHidden * sizeof(Word))}.text();
        text.back() = fault_ == "answers" && text.front() == 'x' ? '!' : text.back();
        turn.reply(text);
    }
    void misbehave() {
        if (fault_ == "throws") {
            throw std::runtime_error("planted in C++");
        }
        if (fault_ == "crashes") {
            std::abort();
        }
        if (fault_ == "drifts") {
            set(kHidden, 1);
        }
    }
    /// Each call writes one cell.
    bool save(std::uint32_t version, SnapshotWriter& writer) {
        const Word value = fault_ == "forgets" && saved_ == kDigest ? 0 : cells_.at(saved_);
        writer.write(bytes_of(version == 3 ? std::array{value, saved_} : std::array{saved_, value}));
        saved_ = (saved_ + 1) % kCells;
        return saved_ == 0;
    }

    const std::string fault_ = setting("FAULT");
    const std::uint32_t version_;
    std::uint32_t active_ = 0;
    bool is_live_ = false;
    std::array<Word, kCells> cells_{};
    RunningHash running_;
    Word saved_ = 0;
};

int run_gateway(std::span<char*> words) {
    const auto client = Client::connect({.dir = words[2]}).value();
    GatewayOptions options{.name = words[0], .waits_for_cluster = true, .application = "tally"};
    options.sequencer.members = words[1];
    options.bookmark = words.size() > 3 ? parse_bookmark(words[3]) : std::nullopt;
    const auto gateway = Gateway::open(*client, options).value();
    std::cout << "open " << gateway->previous().index << std::endl;

    std::map<Word, std::string> open;
    const Gateway::Handler print = [&](const Sequenced& message) {
        const bool is_own = message.from == gateway->id();
        if (message.is_refused) {
            throw std::runtime_error(std::string(message.text()));
        }
        if (is_own && message.index > gateway->previous().index) {
            return;
        }
        // As for a Requester, what is published is no answer.
        const bool may_answer = message.to == gateway->id() && message.cause > gateway->previous().index;
        const auto request = open.extract(may_answer ? message.answers : 0);
        const std::string kind = is_own ? "earlier" : "message";
        std::cout << (request ? "answers:" + request.mapped() : kind) << ' ' << message.index << ' '
                  << to_string(gateway->bookmark()) << ' ' << std::hex;
        for (const std::byte byte : message.bytes) {
            std::cout << std::to_integer<int>(byte >> 4) << (std::to_integer<int>(byte) & 0xf);
        }
        std::cout << std::dec << std::endl;
    };
    // A Gateway must be polled between the lines too.
    Waiter waiter(*client);
    while (!gateway->error()) {
        if (pollfd input{STDIN_FILENO, POLLIN, 0}; open.empty() && ::poll(&input, 1, 20) > 0) {
            std::string line;
            for (char letter = 0; ::read(STDIN_FILENO, &letter, 1) == 1 && letter != '\n';) {
                line += letter;
            }
            if (line.empty()) {
                return 0;
            }
            std::istringstream requests(line);
            for (std::string request; requests >> request;) {
                open[gateway->send(std::as_bytes(std::span(request))).number()] = request;
            }
            gateway->flush();
            std::cout << "sent" << std::endl;
        }
        const Instant now = client->now();
        const int work = gateway->poll(now, print);
        waiter.idle(open.empty() ? 1 : work, gateway->next_due(now));
    }
    throw std::runtime_error(gateway->error()->message);
}

}  // namespace

int main(int argc, char** argv) {
    if (argc > 4 && std::string_view(argv[1]) == "gateway") {
        return run_gateway({argv + 2, argv + argc});
    }
    const std::uint32_t version = setting("VERSION") == "3" ? 3 : 2;
    return follow_checked<Tally>("tally", version, argc, argv, version);
}
