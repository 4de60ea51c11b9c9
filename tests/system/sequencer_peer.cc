// Both sides of a sequencer, for tests that end members and replicas meanwhile. `count FLAGS` runs a replica
// that counts messages and answers each with its text and the count. `ask FLAGS` sends numbers and judges
// what it is told: each is in the order once, and is answered once, with the next count.
// `witness FLAGS` says as a replica of the counter what else only a long log or a fault brings: the hash of
// its state, and that it differs.
// The first two write every message that they are told to the file of `--told`, which `count`
// has before its other flags: index, time and text, a line each.
// `miscount FLAGS` is a replica of the counter that counts one too many from the tenth message on.
// `slip COUNT FLAGS` counts one too many in that one answer.
// `build OLDEST,NEWEST[,MEGABYTES[,POISON]] FLAGS` is a replica of versioned_counter.h.
// `slow MILLISECONDS FLAGS` waits so long before each answer.
// `empty FLAGS` is a build of the counter that does nothing.
#include <array>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>

#include "apps/examples/example.h"
#include "drivers/secret_file/credentials.h"
#include "fulmar/idle.h"
#include "fulmar/sequencer.h"
#include "sequencer/client/source_writer.h"
#include "tests/system/versioned_counter.h"

namespace sequencer_peer {

using namespace fulmar;
using namespace fulmar::examples;

namespace {

constexpr Duration kTellInterval = milliseconds(50);

std::span<const std::byte> as_bytes(std::string_view text) {
    return std::as_bytes(std::span(text));
}

std::string_view as_text(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// The numbers of a text with spaces between; 0 for those that it lacks.
template <std::size_t N>
std::array<std::uint64_t, N> numbers(std::span<const std::byte> bytes) {
    std::array<std::uint64_t, N> values{};
    const std::string_view text = as_text(bytes);
    const char* at = text.data();
    const char* const end = at + text.size();
    for (std::uint64_t& value : values) {
        at = std::from_chars(at, end, value).ptr;
        at += at != end ? 1 : 0;
    }
    return values;
}

/// What a process was told.
class Told {
  public:
    [[nodiscard]] Status open(const std::string& path) {
        file_.reset(std::fopen(path.c_str(), "w"));
        if (!file_) {
            return fail(
                ErrorCode::kGeneric, "cannot write " + path + ": " + std::generic_category().message(errno));
        }
        // Whoever ends this process has all that it was told.
        (void)std::setvbuf(file_.get(), nullptr, _IOLBF, 0);
        return Done{};
    }
    void add(const Sequenced& message) {
        if (file_ && !message.is_refused) {
            const std::string_view text = as_text(message.bytes);
            std::fprintf(file_.get(), "%llu %lld %.*s\n", static_cast<unsigned long long>(message.index),
                static_cast<long long>(message.time_ns), static_cast<int>(text.size()), text.data());
        }
    }

  private:
    std::unique_ptr<std::FILE, int (*)(std::FILE*)> file_{nullptr, &std::fclose};
};

class CountingApplication final : public Application {
  public:
    CountingApplication(Told& told, std::uint64_t wrong_from, std::uint64_t wrong_to = UINT64_MAX)
        : told_(told), wrong_from_(wrong_from), wrong_to_(wrong_to) {}

    void set_delay(std::chrono::milliseconds delay) { delay_ = delay; }

    void on_message(const Sequenced& message, Turn& turn) override {
        std::this_thread::sleep_for(delay_);
        told_.add(message);
        if (count_ == 0) {
            // It is not due in any test, but snapshots have it.
            turn.schedule(kAlarm, message.time_ns + kAlarmAfter.ns);
        }
        ++count_;
        const std::uint64_t told = count_ + (count_ >= wrong_from_ && count_ <= wrong_to_ ? 1 : 0);
        turn.reply(as_bytes(std::string(as_text(message.bytes)) + " " + std::to_string(told)));
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        writer.write(bytes_of(count_));
        return true;
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t) override {
        if (record.size() != sizeof count_) {
            return fail(ErrorCode::kGeneric, "the record is not a count");
        }
        std::memcpy(&count_, record.data(), sizeof count_);
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return count_; }

  private:
    static constexpr std::uint64_t kAlarm = 7;
    static constexpr Duration kAlarmAfter = seconds(std::int64_t{100} * 365 * 24 * 3600);

    Told& told_;
    const std::uint64_t wrong_from_;
    const std::uint64_t wrong_to_;
    std::chrono::milliseconds delay_{0};
    std::uint64_t count_ = 0;
};

class EmptyApplication final : public Application {
  public:
    void on_message(const Sequenced&, Turn&) override {}
    bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
};

/// What a gateway was told, against what it must be told.
struct Judge {
    bool is_alone = true;  ///< nobody else is answered
    std::uint64_t sequenced = 0;
    std::uint64_t answered = 0;
    std::uint64_t count = 0;  ///< in the last answer
    std::uint64_t wrong = 0;

    void hear(const Sequenced& message, SourceId own) {
        if (message.from == own) {
            wrong += message.is_refused || message.sequence != ++sequenced ||
                     numbers<1>(message.bytes)[0] != sequenced;
        } else if (message.to == own && message.answers != 0) {  // else it is to a gateway of the name before
            const auto [number, now] = numbers<2>(message.bytes);
            ++answered;
            wrong += number != answered || message.answers != answered || now <= count ||
                     (is_alone && count != 0 && now != count + 1);
            count = now;
        }
    }
    void print(std::uint64_t sent) const {
        const auto number = [](std::uint64_t value) { return static_cast<unsigned long long>(value); };
        std::printf("{\"sent\":%llu,\"sequenced\":%llu,\"answered\":%llu,\"wrong\":%llu,\"count\":%llu}\n",
            number(sent), number(sequenced), number(answered), number(wrong), number(count));
        std::fflush(stdout);
    }
};

int ask(int argc, char** argv) {
    std::string dir;
    std::uint64_t count = 1000;
    std::uint64_t window = 1000;
    std::uint32_t gateways = 1;
    std::string path;
    GatewayOptions options;
    options.name = "asker";
    CommandLine command("Asks replicas of the counter.");
    command.add("--dir", dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--name", options.name, "The gateway's");
    command.add("--count", count, "How many numbers; 0: until it is asked to end");
    command.add("--window", window, "How many may have no answer");
    std::string credentials_file;
    command.add("--credentials-file", credentials_file, "Who logs in");
    command.add("--gateways", gateways, "How many ask; if it is this one alone, no count is left out");
    command.add("--told", path, "File for what it is told");
    command.parse(argc, argv);
    stop_on_signal();
    Told told;
    if (const Status opened = path.empty() ? Status{Done{}} : told.open(path); !opened) {
        return failed(opened.error());
    }
    if (!credentials_file.empty()) {
        auto credentials = drivers::read_credentials(credentials_file);
        if (!credentials) {
            return failed(credentials.error());
        }
        options.sequencer.credentials = *std::move(credentials);
    }
    auto client = connect(dir, "sequencer_peer");
    if (!client) {
        return failed(client.error());
    }
    options.sequencer.on_error = [](const Error& error) { (void)failed(error); };
    auto gateway = Gateway::open(**client, options);
    if (!gateway) {
        return failed(gateway.error());
    }
    std::printf("open\n");
    std::fflush(stdout);
    Judge judge{.is_alone = gateways == 1};
    const auto hear = [&](const Sequenced& message) {
        told.add(message);
        judge.hear(message, (*gateway)->id());
    };
    std::uint64_t sent = 0;
    Instant tell_at = (*client)->now() + kTellInterval;
    BackoffIdle idle(microseconds(1), microseconds(100));
    const auto has_more = [&] { return count == 0 ? running.load() : sent < count; };
    while ((has_more() || judge.answered < sent) && !(*gateway)->error()) {
        while (has_more() && sent - judge.answered < window) {
            const std::uint64_t number = sent + 1;
            if (!(*gateway)->send(as_bytes(std::to_string(number))).is_ok()) {
                break;
            }
            sent = number;
        }
        const Instant now = (*client)->now();
        idle.idle((*gateway)->poll(now, hear));
        if (now >= tell_at) {
            tell_at = now + kTellInterval;
            judge.print(sent);
        }
    }
    judge.print(sent);
    return (*gateway)->error() ? failed(*(*gateway)->error()) : 0;
}

int witness(int argc, char** argv) {
    std::string dir;
    std::string credentials_file;
    sequencer::SourceWriter::Options options;
    options.name = "counter";
    options.kind = sequencer::SourceKind::kGroup;
    options.replica = "witness";
    CommandLine command("Tells a hash and a difference, as replicas of the counter do, and waits.");
    command.add("--dir", dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--credentials-file", credentials_file, "Who logs in");
    command.parse(argc, argv);
    stop_on_signal();
    if (!credentials_file.empty()) {
        auto credentials = drivers::read_credentials(credentials_file);
        if (!credentials) {
            return failed(credentials.error());
        }
        options.sequencer.credentials = *std::move(credentials);
    }
    auto client = connect(dir, "sequencer_peer");
    if (!client) {
        return failed(client.error());
    }
    sequencer::Outbox outbox;
    sequencer::SourceWriter writer(**client, std::move(options), outbox);
    bool has_told_hash = false;
    bool has_told_difference = false;
    BackoffIdle idle(microseconds(1), microseconds(100));
    while (running && !writer.error()) {
        idle.idle(writer.poll((*client)->now()));
        // Of a version of its own, so that no other replica compares it.
        has_told_hash = has_told_hash || writer.send_control<sequencer::StateHash>([](auto& hash) {
            hash.template set<"atIndex">(11)
                .template set<"hash">(0x1122334455667788)
                .template set<"version">(2);
            hash.template data<"replica">("witness");
        });
        has_told_difference =
            has_told_difference || writer.send_control<sequencer::Diverged>([](auto& diverged) {
                diverged.template set<"atIndex">(12).template set<"own">(0x99).template set<"logged">(0xAA);
                diverged.template data<"replica">("witness");
            });
    }
    return writer.error() ? failed(*writer.error()) : 0;
}

}  // namespace

extern "C" int sequencer_peer_main(int argc, char** argv) {
    const std::string_view role = argc > 1 ? argv[1] : "";
    if (role == "ask") {
        return ask(argc - 1, argv + 1);
    }
    if (role == "witness") {
        return witness(argc - 1, argv + 1);
    }
    if (role == "build" && argc > 2) {
        const auto [oldest, newest, megabytes, poison] = numbers<4>(as_bytes(argv[2]));
        const auto version = static_cast<std::uint32_t>(newest);
        VersionedCounter counter({static_cast<std::uint32_t>(oldest), version, megabytes, poison});
        return follow("counter", version, counter, argc - 2, argv + 2);
    }
    if (role == "empty") {
        EmptyApplication empty;
        return follow("counter", 1, empty, argc - 1, argv + 1);
    }
    if (role == "slip" && argc > 2) {
        Told told;
        const std::uint64_t wrong = numbers<1>(as_bytes(argv[2]))[0];
        CountingApplication counter(told, wrong, wrong);
        return follow("counter", 1, counter, argc - 2, argv + 2);
    }
    if (role == "slow" && argc > 2) {
        Told told;
        CountingApplication counter(told, UINT64_MAX);
        counter.set_delay(std::chrono::milliseconds(numbers<1>(as_bytes(argv[2]))[0]));
        return follow("counter", 1, counter, argc - 2, argv + 2);
    }
    if (role == "count" || role == "miscount") {
        Told told;
        const bool is_kept = argc > 3 && std::string_view(argv[2]) == "--told";
        if (const Status opened = is_kept ? told.open(argv[3]) : Status{Done{}}; !opened) {
            return failed(opened.error());
        }
        const int skipped = is_kept ? 3 : 1;
        CountingApplication counter(told, role == "count" ? UINT64_MAX : 10);
        return follow("counter", 1, counter, argc - skipped, argv + skipped);
    }
    std::fprintf(stderr,
        "usage: sequencer_peer ask --help | count [--told FILE] --help | miscount --help | slip COUNT --help | slow MILLISECONDS --help | build 1,2 --help | empty --help | witness --help\n");
    return 2;
}

}  // namespace sequencer_peer
