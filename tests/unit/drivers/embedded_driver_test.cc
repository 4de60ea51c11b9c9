// What a program can expect of the driver inside it.
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <unistd.h>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/driver_runtime/drain.h"
#include "drivers/driver_runtime/media_driver.h"
#include "fulmar/client.h"
#include "fulmar/driver.h"
#include "layout/counters.h"

using namespace fulmar;

namespace {

using DriverThreads = MediaDriverOptions::Threading;

constexpr int kOffered = 2'000;

struct Embedder {
    explicit Embedder(DriverThreads threading = DriverThreads::kShared, bool is_daemon = false) {
        static int count = 0;
        const MediaDriverOptions options{.threading = threading,
            .dir = "/dev/shm/fulmar-embedded-" + std::to_string(::getpid()) + "-" + std::to_string(++count),
            .settings = {"term-buffer-length=1m", "ipc-term-buffer-length=1m", "counters-buffer-length=1m",
                "dir-delete-on-shutdown=true", "shared-idle-strategy=wake"},
            .on_error = [this](const Error& error) { errors += error.message; }};
        driver = (is_daemon ? drivers::start_driver(options) : MediaDriver::start(options)).value();
        const bool is_inline = threading == DriverThreads::kInline;
        client = Client::connect(
            {.dir = driver->dir(),
                .own_thread = !is_inline,
                .has_inline_driver = is_inline,
                .on_wait = [this] {
                    pause();
                }}).value();
    }
    void pause() const {
        (void)driver->poll();
        std::this_thread::sleep_for(std::chrono::microseconds(100));
    }
    void offer(const std::string& channel) {
        out = client->add_publication(channel, 1).value();
        for (int left = kOffered; left > 0;) {
            out->offer(std::vector<std::byte>(96)) ? void(--left) : pause();
        }
    }

    std::string errors;
    std::unique_ptr<MediaDriver> driver;
    std::unique_ptr<Client> client;
    std::shared_ptr<Publication> out;
};

/// Its window is far smaller than what is offered.
struct Listener {
    explicit Listener(Client& client, const std::string& asked = "aeron:udp?endpoint=127.0.0.1:0|rcv-wnd=16k")
        : in(client.add_subscription(asked, 1).value()) {}

    [[nodiscard]] std::string channel() const {
        while (in->local_socket_addresses().empty()) {
            std::this_thread::yield();
        }
        return "aeron:udp?endpoint=" + in->local_socket_addresses().front();
    }
    /// Reads on a thread of its own, until it has all or that thread is stopped.
    [[nodiscard]] std::jthread read() {
        return std::jthread([this](const std::stop_token& stop) {
            while (received < kOffered && !stop.stop_requested()) {
                received += in->poll([](auto, const Header&) {}, 50);
                std::this_thread::sleep_for(std::chrono::milliseconds(1));
            }
        });
    }
    [[nodiscard]] int read_rest() {
        while (const int read = in->poll([](auto, const Header&) {}, 50)) {
            received += read;
        }
        return received;
    }

    std::shared_ptr<Subscription> in;
    int received = 0;
};

template <class Call>
Duration time_of(Call call) {
    const auto began = std::chrono::steady_clock::now();
    call();
    return nanoseconds(std::chrono::nanoseconds(std::chrono::steady_clock::now() - began).count());
}

}  // namespace

TEST_CASE("embedded driver: it delivers before it closes") {
    for (const auto threading : {DriverThreads::kInline, DriverThreads::kShared}) {
        for (const bool is_client_closed : {false, true}) {
            const Embedder far;
            Listener listener(*far.client);
            Embedder near(threading);
            near.offer(listener.channel());
            if (is_client_closed) {
                near.out.reset();
                near.client.reset();
            }
            {
                const std::jthread reader = listener.read();
                near.driver->close();
            }
            CHECK(listener.read_rest() == kOffered);
            CHECK(near.driver->drain() == 0);
            CHECK(near.errors.empty());
        }
    }
}

TEST_CASE("embedded driver: its receivers hear the end of the stream") {
    const Embedder far;
    Listener listener(*far.client);
    Embedder near;
    near.offer(listener.channel());
    listener.read().join();
    near.driver->close();
    // Otherwise the image would stay for its timeout of 10 s.
    CHECK(time_of([&] {
        while (listener.in->image_count() > 0 && !listener.in->images()[0]->is_end_of_stream()) {
            (void)listener.read_rest();
        }
    }) < drivers::kDrainTimeout);
}

TEST_CASE("embedded driver: it waits for another program's subscriber of IPC") {
    Embedder near;
    // A directory that is spelled otherwise makes the client a stranger.
    const auto stranger = Client::connect({.dir = near.driver->dir() + "/."}).value();
    Listener listener(*stranger, "aeron:ipc");
    near.offer("aeron:ipc");
    std::jthread reader = listener.read();
    CHECK(near.driver->drain() == 0);
    reader.request_stop();
    reader.join();
    CHECK(listener.received == kOffered);
    listener.in.reset();
}

TEST_CASE("embedded driver: it gives up on a subscriber that takes nothing, and says what is left") {
    const Embedder far;
    const Listener listener(*far.client);
    Embedder near;
    near.offer(listener.channel());
    CHECK(time_of([&] { near.driver->close(); }) >= drivers::kDrainTimeout);
    const std::int64_t left = near.driver->drain();
    CHECK(left >= kOffered * 128 - 16 * 1024);
    CHECK(near.errors.find(std::to_string(left) + " bytes") != std::string::npos);
}

TEST_CASE("embedded driver: it says what a publication has left that ended earlier") {
    Embedder far;
    Listener listener(*far.client);
    Embedder near;
    near.offer(listener.channel() + "|linger=1ms");
    const std::int64_t id = near.out->registration_id();
    listener.in.reset();
    near.out.reset();
    while (near.client->counters().find(layout::counter_type::kSenderPosition, id)) {
        near.pause();
    }
    // A receiver whose subscriber has left may grant another window before it says so.
    CHECK(near.driver->drain() >= kOffered * 128 / 2);
}

TEST_CASE("embedded driver: it waits for nobody who will not read") {
    Embedder far;
    SUBCASE("its own subscribers") {
        Listener local(*far.client, "aeron:ipc");
        Listener remote(*far.client);
        far.offer("aeron:ipc");
        far.offer(remote.channel());
        CHECK(time_of([&] { (void)far.driver->drain(); }) < drivers::kDrainTimeout);
    }
    SUBCASE("a subscriber that has read all, and has closed its driver at once") {
        Listener listener(*far.client);
        Embedder near;
        near.offer(listener.channel());
        listener.read().join();
        far.driver->close();
        CHECK(near.driver->drain() == 0);
    }
    SUBCASE("any subscriber of a member or an archive") {
        const Listener listener(*far.client);
        Embedder near(DriverThreads::kShared, true);
        near.offer(listener.channel());
        CHECK(time_of([&] { near.driver->close(); }) < drivers::kDrainTimeout);
    }
}

TEST_CASE("embedded driver: its threads and the client's take no signal, but their own faults") {
    Embedder embedder;
    embedder.out = embedder.client->add_publication("aeron:ipc", 1).value();  // A worker makes its file.
    int threads = 0;
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
        std::ifstream status(task.path() / "status");
        std::string word;
        std::string name;
        status >> word >> name;
        while (status >> word && word != "SigBlk:") {
        }
        if (std::uint64_t mask = 0; name.starts_with("fulmar-") && status >> std::hex >> mask) {
            CAPTURE(name);
            ++threads;
            const auto blocks = [mask](int signal) { return (mask >> (signal - 1) & 1) != 0; };
            CHECK((blocks(SIGTERM) && blocks(SIGINT) && blocks(SIGUSR1) && !blocks(SIGSEGV)));
        }
    }
    CHECK(threads >= 3);
}
