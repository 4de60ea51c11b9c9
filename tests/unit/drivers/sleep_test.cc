// A driver, an echo and this test are three processes whose threads all sleep.
#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <functional>
#include <netinet/in.h>
#include <poll.h>
#include <string>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/memory_map/system_wakeups.h"
#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "fulmar/waiter.h"

using namespace fulmar;

namespace {

using Threading = MediaDriverOptions::Threading;
constexpr Duration kWakeTimeout = seconds(30);
constexpr std::array<std::byte, 32> kMessage{};
constexpr std::int32_t kOut = 1;
constexpr std::int32_t kBack = 2;

struct Folder {
    Folder() { std::filesystem::create_directories(path); }
    ~Folder() { std::filesystem::remove_all(path); }
    const std::string path = "/dev/shm/fulmar-sleep-test-" + std::to_string(::getpid());
};

class Child {
  public:
    explicit Child(const std::function<void()>& body) : pid_(::fork()) {
        if (pid_ == 0) {
            (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
            body();
            ::_exit(1);
        }
        REQUIRE(pid_ > 0);
    }
    ~Child() { end(); }

    void stop() const {
        REQUIRE(::kill(pid_, SIGSTOP) == 0);
        REQUIRE(::waitpid(pid_, nullptr, WUNTRACED) == pid_);
    }
    void end() {
        if (pid_ > 0) {
            (void)::kill(pid_, SIGKILL);
            (void)::waitpid(std::exchange(pid_, 0), nullptr, 0);
        }
    }

  private:
    pid_t pid_;
};

void run_driver(const std::string& dir, Threading threading) {
    MediaDriverOptions options;
    options.dir = dir;
    options.threading = threading;
    options.settings = {"term-buffer-length=64k", "ipc-term-buffer-length=64k"};
    for (const char* thread : {"conductor", "sender", "receiver", "shared-network", "shared"}) {
        options.settings.push_back(std::string(thread) + "-idle-strategy=wake");
    }
    const auto driver = MediaDriver::start(options).value();
    Waiter waiter;
    waiter.watch(*driver);
    for (;;) {
        waiter.idle(driver->poll());
    }
}

std::unique_ptr<Client> connect_to(const std::string& dir, bool own_thread) {
    ClientOptions options;
    options.dir = dir;
    options.own_thread = own_thread;
    options.driver_timeout = kWakeTimeout;
    return Client::connect(options).value();
}

std::string free_port() {
    const int socket = ::socket(AF_INET, SOCK_DGRAM, 0);
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    socklen_t length = sizeof address;
    REQUIRE(::bind(socket, reinterpret_cast<sockaddr*>(&address), length) == 0);
    REQUIRE(::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &length) == 0);
    (void)::close(socket);
    return std::to_string(ntohs(address.sin_port));
}

/// Waits in an event loop of its own. The first message names the channel of both streams.
void run_echo(const std::string& dir) {
    const auto client = connect_to(dir, false);
    Waiter waiter(*client);
    std::string channel;
    const auto names = client->add_subscription("aeron:ipc", 3).value();
    waiter.wait_until(Instant::never(), [&] {
        client->poll();
        return names->poll(
            [&](std::span<const std::byte> text, const Header&) {
                channel.assign(reinterpret_cast<const char*>(text.data()), text.size());
            },
            1);
    });
    const auto in = client->add_subscription(channel, kOut).value();
    const auto out = client->add_exclusive_publication(channel, kBack).value();
    const auto echo = [&](std::span<const std::byte> message, const Header&) {
        return out->offer(message) ? ControlledAction::kContinue : ControlledAction::kAbort;
    };
    pollfd readable{waiter.descriptor(), POLLIN, 0};
    for (;;) {
        if (waiter.may_block(client->poll() + in->controlled_poll(echo, 10))) {
            (void)::poll(&readable, 1, -1);
        }
    }
}

/// The children start before the client, since a process with threads must not fork.
struct Ping {
    Ping(Threading threading, bool is_ipc)
        : driver([&] { run_driver(folder.path, threading); }), echo([&] { run_echo(folder.path); }) {
        const std::string channel = is_ipc ? "aeron:ipc" : "aeron:udp?endpoint=127.0.0.1:" + free_port();
        in = client->add_subscription(channel, kBack).value();
        const auto names = client->add_publication("aeron:ipc", 3).value();
        REQUIRE(patiently([&] { return names->offer(std::as_bytes(std::span(channel))).is_ok(); }));
        out = client->add_exclusive_publication(channel, kOut).value();
        round_trip();
    }

    bool patiently(const std::function<bool()>& attempt) {
        return waiter.wait_until(waiter.now() + kWakeTimeout, [&] { return attempt() ? 1 : 0; }) > 0;
    }
    Duration round_trip() {
        const Instant start = waiter.now();
        REQUIRE(patiently([&] { return out->offer(kMessage).is_ok(); }));
        REQUIRE(patiently([&] { return in->poll([](std::span<const std::byte>, const Header&) {}, 1) > 0; }));
        return waiter.now() - start;
    }

    Folder folder;
    Child driver;
    Child echo;
    std::unique_ptr<Client> client = connect_to(folder.path, true);
    Waiter waiter{*client};
    std::unique_ptr<Subscription> in;
    std::unique_ptr<ExclusivePublication> out;
};

}  // namespace

// A client that missed its ring would sleep on for over 50 ms. A driver's timers are shorter than a busy
// machine's delays, so `system no fixed sleeps` stops them instead.
TEST_CASE("sleep: no round trip between processes waits for a timer") {
    for (const Threading threading :
        {Threading::kInline, Threading::kShared, Threading::kSharedNetwork, Threading::kDedicated}) {
        for (const bool is_ipc : {true, false}) {
            if (is_ipc && threading != Threading::kShared) {
                continue;  // The driver is not on that path.
            }
            CAPTURE(static_cast<int>(threading));
            CAPTURE(is_ipc);
            Ping ping(threading, is_ipc);
            std::vector<Duration> times;
            for (int i = 0; i < 15; ++i) {
                (void)ping.waiter.wait_until(
                    ping.waiter.now() + microseconds(35'000 + 700 * i), [] { return 0; });
                times.push_back(ping.round_trip());
            }
            std::ranges::sort(times);
            MESSAGE("median round trip: " << times[times.size() / 2].ns / 1000 << " us");
            // The lower quartile, since a busy machine delays some.
            CHECK(times[times.size() / 4] < milliseconds(30));
            CHECK(ping.waiter.counts().looks == 0);
            CHECK(ping.waiter.counts().woken > 0);
        }
    }
}

TEST_CASE("sleep: a writer goes on when its reader is stopped or dead") {
    for (const bool is_dead : {false, true}) {
        Ping ping(Threading::kShared, true);
        (void)ping.waiter.wait_until(ping.waiter.now() + milliseconds(5), [] { return 0; });
        is_dead ? ping.echo.end() : ping.echo.stop();
        for (int i = 0; i < 100; ++i) {
            REQUIRE(ping.out->offer(kMessage));
        }
    }
}

TEST_CASE("sleep: a pipe takes any number of writes without a reader, and has one owner at a time") {
    const Folder folder;
    port::Wakeups& system = drivers::system_wakeups();
    REQUIRE(system.create_pipes(folder.path, 2));
    const auto pipes = system.open_pipes(folder.path, 2).value();
    auto owner = pipes->take(0);
    REQUIRE(owner != nullptr);
    CHECK(pipes->take(0) == nullptr);
    owner.reset();
    for (int i = 0; i < 70'000; ++i) {  // More than any pipe holds.
        pipes->write(0);
    }
    owner = pipes->take(0);
    REQUIRE(owner != nullptr);
    std::array seen{port::Readable{owner->descriptor()}};
    CHECK(system.make_blocker()->block(seen, kWakeTimeout));
    CHECK(seen[0].is_ready);
}

TEST_CASE("sleep: a writer without a free descriptor still wakes each sleeper") {
    const Folder folder;
    port::Wakeups& system = drivers::system_wakeups();
    REQUIRE(system.create_pipes(folder.path, 2));
    const auto pipes = system.open_pipes(folder.path, 2).value();
    const std::array owners{pipes->take(0), pipes->take(1)};

    rlimit usual{};
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &usual) == 0);
    const int first_free = ::dup(owners[0]->descriptor());
    (void)::close(first_free);
    const rlimit exhausted{static_cast<rlim_t>(first_free), usual.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &exhausted) == 0);
    pipes->write(0);
    pipes->write(1);
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &usual) == 0);
    for (const auto& owner : owners) {
        pollfd readable{owner->descriptor(), POLLIN, 0};
        CHECK(::poll(&readable, 1, 0) == 1);
    }
}

TEST_CASE("sleep: a file or a link in a pipe's place is not written to") {
    const Folder folder;
    port::Wakeups& system = drivers::system_wakeups();
    std::ofstream(folder.path + "/0").close();
    std::filesystem::create_symlink(folder.path + "/0", folder.path + "/1");
    const auto pipes = system.open_pipes(folder.path, 2).value();
    for (const std::size_t seat : {0U, 1U}) {
        pipes->write(seat);
        CHECK(pipes->take(seat) == nullptr);
    }
    CHECK(std::filesystem::file_size(folder.path + "/0") == 0);
}

TEST_CASE("sleep: a waker, a descriptor and a deadline each end a sleep") {
    Waiter waiter;
    const Instant deadline = waiter.now() + milliseconds(3);
    CHECK(waiter.wait_until(deadline, [] { return 0; }) == 0);
    CHECK(waiter.now() >= deadline);
    CHECK(waiter.counts().woken == 0);

    std::array<int, 2> ends{};
    REQUIRE(::pipe(ends.data()) == 0);
    waiter.watch(ends[0]);
    pollfd readable{waiter.descriptor(), POLLIN, 0};
    const std::array<std::function<void()>, 2> causes{
        [&] { std::thread([waker = waiter.waker()] { waker.wake(); }).join(); },
        [&] { REQUIRE(::write(ends[1], "x", 1) == 1); }};
    for (const auto& cause : causes) {
        while (!waiter.may_block(0)) {
        }
        const std::uint64_t woken = waiter.counts().woken;
        cause();
        CHECK(::poll(&readable, 1, 0) == 1);
        CHECK_FALSE(waiter.may_block(1));
        CHECK(waiter.counts().woken == woken + 1);
    }
    waiter.forget(ends[0]);
    (void)::close(ends[0]);
    (void)::close(ends[1]);
}
