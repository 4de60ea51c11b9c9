// Opens one kind of object, forks a child that destroys it, and checks that the parent's still works.
// usage: forking KIND DIRECTORY [MEMBERS]
#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <string>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fulmar/application.h"
#include "fulmar/archive/persistent_subscription.h"
#include "fulmar/archive_client.h"
#include "fulmar/client.h"
#include "fulmar/cluster_client.h"
#include "fulmar/driver.h"
#include "fulmar/sequencer.h"
#include "fulmar/waiter.h"

namespace {

using namespace fulmar;

constexpr unsigned kSecondsMax = 60;
constexpr std::byte kMessage[8]{};

void require(bool holds, const char* what) {
    if (!holds) {
        std::fprintf(stderr, "expected that %s\n", what);
        ::_exit(1);
    }
}

template <class Work>
void in_child(Work work) {
    const pid_t child = ::fork();
    if (child == 0) {
        ::alarm(kSecondsMax);
        work();
        ::_exit(0);  // A leak checker would report what the child has left to its parent.
    }
    int status = -1;
    require(::waitpid(child, &status, 0) == child && status == 0, "the child ends with status 0");
}

template <class... Objects>
void destroy_in_child(Objects&... objects) {
    in_child([&] { (objects.reset(), ...); });
}

/// The alarm ends a wait that fails.
template <class Condition>
void until(Condition condition) {
    while (!condition()) {
        ::usleep(1000);
    }
}

void try_streams(const std::string& kind, const std::string& dir) {
    const bool is_inline = kind == "inline" || kind == "daemon" || kind == "orphan-inline";
    std::unique_ptr<MediaDriver> driver;
    if (!kind.ends_with("client")) {
        using enum MediaDriverOptions::Threading;
        driver = MediaDriver::start({.threading = is_inline ? kInline : kShared,
                                        .dir = dir,
                                        .settings = {"dir-delete-on-shutdown=true"}})
                     .value();
    }
    ClientOptions options{.dir = dir};
    options.own_thread = kind == "client" || kind == "embedded";
    if (is_inline) {
        options.has_inline_driver = true;
        options.on_wait = [&] { driver->poll(); };
    }
    auto client = Client::connect(options).value();
    auto subscription = client->add_subscription("aeron:ipc", 1).value();
    auto publication = client->add_publication("aeron:ipc?term-length=64k", 1).value();
    auto counter = client->add_counter({.type_id = 9999, .label = "kept"}).value();
    auto waiter = std::make_unique<Waiter>(*client);
    const auto pass_message = [&] {
        // The driver answers in order, so it has then handled whatever a child has sent.
        require(client->add_subscription("aeron:ipc", 2).has_value(), "the client works");
        require(!counter->is_closed(), "the counter is open");
        until([&] {
            client->wait_step();
            return publication->offer(kMessage).is_ok();
        });
        until([&] { return subscription->poll([](std::span<const std::byte>, const Header&) {}, 1) == 1; });
    };
    pass_message();
    if (kind.starts_with("orphan")) {
        const pid_t parent = ::getpid();
        if (::fork() == 0) {
            ::alarm(kSecondsMax);
            until([&] { return ::getppid() != parent; });
            ::usleep(1'200'000);  // Both heartbeats are overdue after this pause.
            client->poll();
            pass_message();
        }
        ::_exit(0);
    }
    if (kind == "daemon") {
        in_child([&] {
            pass_message();
            publication.reset();
            until([&] { return client->wait_step() && !subscription->is_connected(); });
            driver.reset();
        });
        require(!std::filesystem::exists(dir), "a child that has polled the driver closes it");
        ::_exit(0);
    }
    destroy_in_child(waiter, counter, publication, subscription, client, driver);
    in_child([&] {
        subscription->close();
        client->close();
        if (driver != nullptr) {
            driver->close();
        }
    });
    require(std::filesystem::exists(dir), "the driver's directory stays");
    pass_message();
}

void try_archive(Client& client) {
    auto archive = ArchiveClient::connect(
        client, {.control_request_channel = "aeron:ipc", .control_response_channel = "aeron:ipc"})
                       .value();
    auto reader = PersistentSubscription::create(*archive, {.recording_id = 0,
                                                               .live_channel = "aeron:ipc",
                                                               .live_stream_id = 1,
                                                               .replay_channel = "aeron:ipc",
                                                               .replay_stream_id = 2})
                      .value();
    destroy_in_child(reader, archive);
    in_child([&] { archive->close(); });
    require(
        archive->start_recording("aeron:ipc", 1, SourceLocation::kLocal).has_value(), "the archive answers");
}

void try_cluster(Client& client, const std::string& members) {
    auto cluster =
        ClusterClient::connect(client, {.ingress_endpoints = members, .message_timeout = seconds(30)})
            .value();
    destroy_in_child(cluster);
    in_child([&] { cluster->close(); });
    require(cluster->call(kMessage).has_value(), "the cluster answers");
}

struct Echo final : Application {
    void on_message(const Sequenced& message, Turn& turn) override {
        if (std::ranges::equal(message.bytes, kMessage)) {
            turn.reply(message.bytes.first(1));
        }
    }
    bool take_snapshot(SnapshotWriter&, std::size_t) override { return true; }
    Status load_snapshot(std::span<const std::byte>, std::uint32_t) override { return Done{}; }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }
};

void try_sequencer(Client& client, const std::string& members) {
    Echo echo;
    auto gateway = Gateway::open(client, {.sequencer = {.members = members}, .name = "gateway"}).value();
    auto follower = Follower::join(client, {.sequencer = {.members = members}, .replica = "parent"}).value();
    follower->add("echo", 1, echo);
    const auto ask = [&] {
        bool is_due = true;
        bool is_answered = false;
        until([&] {
            is_due = is_due && !(follower->is_live() && gateway->send(kMessage).is_ok());
            follower->poll(client.now());
            gateway->poll(client.now(), [&](const Sequenced& message) {
                is_due |= message.is_refused;  // The application may not write yet.
                is_answered |= !message.is_refused && message.answers != 0;
            });
            require(!gateway->error() && !follower->error(), "the gateway and the follower go on");
            return is_answered;
        });
    };
    ask();
    destroy_in_child(gateway, follower);
    ask();
}

}  // namespace

int main(int argc, char** argv) {
    require(argc >= 3, "a kind and a directory are given");
    ::alarm(kSecondsMax);
    const std::string kind = argv[1];
    const auto connect = [&] { return Client::connect({.dir = argv[2]}).value(); };
    if (kind == "archive") {
        try_archive(*connect());
    } else if (kind == "cluster") {
        try_cluster(*connect(), argv[argc - 1]);
    } else if (kind == "sequencer") {
        try_sequencer(*connect(), argv[argc - 1]);
    } else if (kind.starts_with("orphan")) {
        require(::prctl(PR_SET_CHILD_SUBREAPER, 1) == 0, "this process adopts orphans");
        in_child([&] { try_streams(kind, argv[2]); });
        int status = -1;
        require(::wait(&status) > 0 && status == 0, "the daemon ends with status 0");
    } else {
        try_streams(kind, argv[2]);
    }
}
