// An application that keeps a position, with the bug that its environment names, and a gateway for it.
//
// `book FLAGS` is a replica. It adds the number at the start of a request to its position, and answers
// "position N". It answers "odd" with "rejected at TIME", "state" with all its fields, and a skipped request
// with "skipped". "timer" also schedules timer 7. It ignores the outputs of other applications.
//   APP      its name (default: book)
//   VERSION  its version (default: 1). With OLDEST it acts as each version from there on.
//   RUNNING  If it is set, it has a running hash, and compares its state every 1,024 indexes.
//   PLAIN    If it is set, it runs with follow(). With "threaded" each load needs a thread that main()
//   starts. BUG      HOW or HOW-WHERE, such as "aborts" or "throws-timer"
//     HOW    throws, aborts, segfaults, hangs, or exhausts (its memory). It spoils the position first.
//     WHERE  nothing: at "odd"; always: at each request; timer; source: when a gateway named "odd" opens;
//            skipped; load; take; older; new; v1, v2: at "odd" while it acts as that version;
//            check: only in the load that checks a snapshot
//   or one of these:
//     forgets  Its snapshots lack the position.
//     hides    Its snapshots and its hash lack the position.
//     migrates It loses the position when it loads a snapshot of version 1.
//     stale    Its running hash has another value after the load that checks a snapshot.
//     clock    It answers "odd" with the wall clock.
//     drifts   At "odd" it adds its process id to a field that only "state" shows.
//     unswitchable  It throws at "odd", and in on_version for version 2.
//     slow     It prints "handling" for each request, and takes 100 ms.
//     twice    It answers "odd" twice.
//     chatty   It publishes its answer to "odd", and answers other applications.
//
// `book gateway FLAGS` sends each line of its input, and ends with it. It prints "open", and then a line
// "KIND SEQUENCE INDEX TEXT" whenever one of its requests is "sequenced", "answered" or "refused".
#include <array>
#include <atomic>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <stdexcept>
#include <string>
#include <sys/resource.h>
#include <thread>
#include <unistd.h>
#include <vector>

#include "apps/examples/example.h"
#include "drivers/secret_file/credentials.h"
#include "fulmar/running_hash.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace book_peer {

using namespace fulmar;
using namespace fulmar::examples;

namespace {

std::string variable(const char* name, const char* otherwise = "") {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
    return value != nullptr ? value : otherwise;
}

template <class Number>
Number leading_number(std::string_view text) {
    Number value = 0;
    (void)std::from_chars(text.data(), text.data() + text.size(), value);
    return value;
}

std::span<const std::byte> as_bytes(std::string_view text) {
    return std::as_bytes(std::span(text));
}

std::string_view as_text(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// It sets a limit first, so that the machine does not suffer.
void exhaust_memory() {
    constexpr std::size_t kLimit = std::size_t{256} << 20;
    const rlimit limit{kLimit, kLimit};
    (void)::setrlimit(RLIMIT_DATA, &limit);
    static std::vector<char> hoard;
    hoard.reserve(2 * kLimit);
    throw std::bad_alloc();  // Some kernels ignore the limit.
}

/// The thread of PLAIN=threaded clears it.
std::atomic<bool> needs_thread = false;

class Book final : public Application {
  public:
    Book() { fail_at("-new"); }

    void on_message(const Sequenced& message, Turn& turn) override {
        if (message.is_refused || (message.cause != 0 && bug_ != "chatty")) {
            return;
        }
        fail_at("-always");
        if (bug_ == "slow") {
            (void)std::puts("handling");
            (void)std::fflush(stdout);
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
        const std::string_view request = as_text(message.bytes);
        if (request == "odd") {
            reject(turn);
            return;
        }
        if (request == "timer") {
            turn.schedule(kTimer, turn.time_ns() + kTimerDelay.ns);
        }
        state_.position += leading_number<std::int64_t>(request);
        std::string answer = "position " + std::to_string(state_.position);
        if (request == "state") {
            answer += " timers " + std::to_string(state_.timers) + " drift " + std::to_string(state_.drift);
        }
        turn.reply(as_bytes(answer));
    }
    void on_skipped(const Sequenced&, Turn& turn) override {
        fail_at("-skipped");
        turn.reply(as_bytes("skipped"));
    }
    void on_timer(std::uint64_t, Turn&) override {
        fail_at("-timer");
        ++state_.timers;
    }
    void on_source(const SequencerSource& source, SourceEvent event, Turn&) override {
        if (source.name == "odd" && event != SourceEvent::kGone) {
            fail_at("-source");
        }
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t) override {
        if (bug_ == "throws-take") {  // The replica goes on after this, so the state must stay sound.
            throw std::runtime_error("bad request");
        }
        fail_at("-take");
        State saved = state_;
        saved.position = bug_ == "forgets" || bug_ == "hides" ? 0 : saved.position;
        writer.write(bytes_of(saved));
        return true;
    }
    Result<bool> take_older_snapshot(std::uint32_t, SnapshotWriter& writer, std::size_t wanted) override {
        fail_at("-older");
        return take_snapshot(writer, wanted);
    }
    Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override {
        fail_at("-load");
        needs_thread = variable("PLAIN") == "threaded";
        needs_thread.notify_all();
        needs_thread.wait(true);
        if (!variable("FULMAR_SNAPSHOT_CHECK").empty()) {
            fail_at("-check");
        }
        if (record.size() != sizeof state_) {
            return fail(ErrorCode::kGeneric, "the record is not a book");
        }
        std::memcpy(&state_, record.data(), sizeof state_);
        state_.position = bug_ == "migrates" && version == 1 ? 0 : state_.position;
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override {
        State hashed = state_;
        hashed.position = bug_ == "hides" ? 0 : hashed.position;
        return std::hash<std::string_view>{}(as_text(bytes_of(hashed)));
    }
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override {
        RunningHash hash;
        hash.add(state_.position, state_.timers, state_.drift);
        if (bug_ == "stale" && is_snapshot_check()) {
            hash.add(1);
        }
        return is_running_ ? std::optional(hash.value()) : std::nullopt;
    }
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override {
        return is_running_ ? std::optional(1024U) : std::nullopt;
    }
    void on_version(std::uint32_t version) override {
        if (bug_ == "unswitchable" && version == 2) {
            throw std::runtime_error("no such version");
        }
    }
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override {
        return oldest_ != 0 ? std::optional(oldest_) : std::nullopt;
    }

  private:
    struct State {
        std::int64_t position;
        std::int64_t timers;
        std::int64_t drift;
    };
    static constexpr std::uint64_t kTimer = 7;
    static constexpr Duration kTimerDelay = milliseconds(100);
    static constexpr std::int64_t kSpoiled = 1'000'000;

    void reject(Turn& turn) {
        if (bug_ == "unswitchable") {
            throw std::runtime_error("bad request");
        }
        fail_at("");
        fail_at("-v" + std::to_string(turn.version()));
        state_.drift += bug_ == "drifts" ? ::getpid() : 0;
        const std::int64_t time =
            bug_ == "clock" ? std::chrono::system_clock::now().time_since_epoch().count() : turn.time_ns();
        const std::string answer = "rejected at " + std::to_string(time);
        if (bug_ == "chatty") {
            turn.publish(as_bytes(answer));
            return;
        }
        turn.reply(as_bytes(answer));
        if (bug_ == "twice") {
            turn.reply(as_bytes(answer));
        }
    }

    void fail_at(std::string_view where) {
        if (!bug_.ends_with(where)) {
            return;
        }
        const std::string_view how = std::string_view(bug_).substr(0, bug_.size() - where.size());
        state_.position += kSpoiled;
        if (how == "throws") {
            throw std::runtime_error("bad request");
        }
        if (how == "aborts") {
            std::abort();
        }
        if (how == "segfaults") {
            (void)std::signal(SIGSEGV, SIG_DFL);  // A sanitizer would report it.
            (void)std::raise(SIGSEGV);
        }
        if (how == "exhausts") {
            exhaust_memory();
        }
        while (how == "hangs") {
            (void)::pause();
        }
        state_.position -= kSpoiled;
    }

    const std::string bug_ = variable("BUG");
    const std::uint32_t oldest_ = leading_number<std::uint32_t>(variable("OLDEST"));
    const bool is_running_ = !variable("RUNNING").empty();
    State state_{};
};

void print_news(const Sequenced& message, SourceId own) {
    const bool is_own = message.is_refused || message.from == own;
    if (!is_own && message.answers == 0) {
        return;
    }
    const char* kind = is_own ? "sequenced " : "answered ";
    const std::string line = (message.is_refused ? "refused " : kind) +
                             std::to_string(is_own ? message.sequence : message.answers) + " " +
                             std::to_string(message.index) + " " + std::string(as_text(message.bytes));
    std::puts(line.c_str());
}

int relay_input(Client& client, Gateway& gateway) {
    (void)::fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK);
    Waiter waiter(client);
    waiter.watch(STDIN_FILENO);
    std::string input;
    std::array<char, BUFSIZ> piece{};
    while (running && !gateway.error()) {
        const ssize_t length = ::read(STDIN_FILENO, piece.data(), piece.size());
        if (length == 0) {
            break;
        }
        input.append(piece.data(), length > 0 ? static_cast<std::size_t>(length) : 0);
        for (std::size_t end = input.find('\n');
             end != std::string::npos && gateway.send(as_bytes(input).first(end)); end = input.find('\n')) {
            input.erase(0, end + 1);
        }
        const Instant now = client.now();
        const int work =
            gateway.poll(now, [&](const Sequenced& message) { print_news(message, gateway.id()); });
        std::fflush(stdout);
        waiter.idle(work, gateway.next_due(now));
    }
    return gateway.error() ? failed(*gateway.error()) : 0;
}

int run_gateway(int argc, char** argv) {
    std::string dir;
    GatewayOptions options;
    options.name = "desk";
    options.waits_for_cluster = true;
    options.sequencer.on_error = [](const Error& error) { (void)failed(error); };
    CommandLine command("Sends each line of its input, and prints what becomes of it.");
    command.add("--dir", dir, "The driver's directory");
    command.require("--members", options.sequencer.members, "0=host:port,1=host:port,...");
    command.add("--name", options.name, "The gateway's name");
    command.add("--application", options.application, "The only application that gets the requests");
    std::string login;
    command.add("--credentials-file", login, "Who logs in");
    command.parse(argc, argv);
    if (!login.empty()) {
        options.sequencer.credentials = drivers::read_credentials(login).value();
    }
    stop_on_signal();
    auto client = connect(dir, "book gateway");
    if (!client) {
        return failed(client.error());
    }
    auto gateway = Gateway::open(**client, options);
    if (!gateway) {
        return failed(gateway.error());
    }
    std::puts("open");
    return relay_input(**client, **gateway);
}

}  // namespace

extern "C" int book_main(int argc, char** argv) {
    const rlimit no_core{0, 0};
    (void)::setrlimit(RLIMIT_CORE, &no_core);
    if (argc > 1 && std::string_view(argv[1]) == "gateway") {
        return run_gateway(argc - 1, argv + 1);
    }
    if (!variable("PLAIN").empty()) {
        std::thread([] {
            for (;;) {
                needs_thread.wait(false);
                needs_thread = false;
                needs_thread.notify_all();
            }
        }).detach();
        (void)std::fprintf(std::fopen(variable("RUNS", "/dev/null").c_str(), "a"), "main\n");
        (void)std::fflush(nullptr);
        Book book;
        return follow("book", 1, book, argc, argv);
    }
    return follow_checked<Book>(
        variable("APP", "book"), leading_number<std::uint32_t>(variable("VERSION", "1")), argc, argv);
}

}  // namespace book_peer
