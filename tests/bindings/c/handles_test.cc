// Wrong arguments, and handles that are closed, shared or inherited.
#include <array>
#include <filesystem>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

#include "rig.h"

namespace c_test {
namespace {

/// Nobody listens there in the test's network.
constexpr const char* kNoMembers = "members=0=127.0.0.1:9";

bool has_own_driver() {
    const std::string stem = "fulmar-" + std::to_string(::getpid());
    for (const auto& each : std::filesystem::directory_iterator("/dev/shm")) {
        if ((each.path().filename().string() + "-").starts_with(stem + "-")) {
            return true;
        }
    }
    return false;
}

/// Every call on a handle of each kind gives this status.
void expect_all(void* handle, fulmar_status wanted) {
    auto* const client = static_cast<fulmar_client*>(handle);
    auto* const gateway = static_cast<fulmar_gateway*>(handle);
    auto* const cluster = static_cast<fulmar_cluster*>(handle);
    auto* const replica = static_cast<fulmar_replica*>(handle);
    auto* const turn = static_cast<fulmar_turn*>(handle);
    fulmar_gateway* new_gateway = nullptr;
    fulmar_cluster* new_cluster = nullptr;
    fulmar_publication* new_publication = nullptr;
    fulmar_subscription* new_subscription = nullptr;
    const fulmar_batch* batch = nullptr;
    const fulmar_message* message = nullptr;
    const fulmar_gateway_state* state = nullptr;
    int number = 0;
    for (const fulmar_status status :
        {fulmar_client_wait(client, 0), fulmar_client_descriptor(client, &number),
            fulmar_client_may_block(client, &number), fulmar_gateway_open(client, nullptr, &new_gateway),
            fulmar_cluster_open(client, nullptr, &new_cluster),
            fulmar_publication_open(client, "aeron:ipc", 1, &new_publication),
            fulmar_subscription_open(client, "aeron:ipc", 1, &new_subscription),
            fulmar_gateway_request(gateway, "x", 1, 0, nullptr),
            fulmar_gateway_send(gateway, "x", 1, 0, nullptr),
            fulmar_gateway_call(gateway, "x", 1, 0, &message), fulmar_gateway_poll(gateway, &batch),
            fulmar_gateway_get_state(gateway, &state), fulmar_cluster_send(cluster, "x", 1, nullptr),
            fulmar_cluster_read(cluster, "x", 1, nullptr), fulmar_cluster_poll(cluster, &batch),
            fulmar_publication_offer(static_cast<fulmar_publication*>(handle), "x", 1, nullptr),
            fulmar_subscription_poll(static_cast<fulmar_subscription*>(handle), &batch),
            fulmar_replica_poll(replica, &number), fulmar_replica_wait(replica, 0),
            fulmar_turn_reply(turn, "x", 1), fulmar_turn_send(turn, 1, "x", 1),
            fulmar_turn_publish(turn, "x", 1), fulmar_turn_schedule(turn, 1, 1), fulmar_turn_cancel(turn, 1),
            fulmar_turn_get(turn, nullptr, nullptr, nullptr),
            fulmar_writer_write(static_cast<fulmar_writer*>(handle), "x", 1)}) {
        CHECK(status == wanted);
    }
    CHECK(batch->count == 0);
    fulmar_client_wake(client);
    fulmar_client_close(client);
    fulmar_gateway_close(gateway);
    fulmar_cluster_close(cluster);
    fulmar_replica_stop(replica);
    fulmar_replica_close(replica);
    fulmar_publication_close(static_cast<fulmar_publication*>(handle));
    fulmar_subscription_close(static_cast<fulmar_subscription*>(handle));
}

}  // namespace

TEST_CASE("c handles: a null, a closed and an invented one give errors, also when the slot is in use again") {
    expect_all(nullptr, FULMAR_INVALID);
    fulmar_client* const closed = Client().handle;
    CHECK_FALSE(has_own_driver());
    const Client next;
    CHECK(has_own_driver());
    expect_all(closed, FULMAR_CLOSED);
    int local = 0;
    expect_all(&local, FULMAR_CLOSED);
    const fulmar_batch* batch = nullptr;
    expect_error(fulmar_gateway_poll(reinterpret_cast<fulmar_gateway*>(next.handle), &batch), FULMAR_CLOSED,
        "gateway");
    CHECK(fulmar_client_wait(next.handle, 0) == FULMAR_OK);
}

TEST_CASE("c handles: wrong options and arguments get one line") {
    fulmar_client* client = nullptr;
    const auto open = [&](Options options) { return fulmar_client_open(options.get(), &client); };
    expect_error(open({"member=0=a:1"}), FULMAR_INVALID, "did you mean 'members'");
    expect_error(open({"colour=red"}), FULMAR_INVALID, "there are cluster, members");
    expect_error(open({"dir"}), FULMAR_INVALID, "no value");
    expect_error(open({"dir=a", "dir=b"}), FULMAR_INVALID, "twice");
    expect_error(open({"connect-timeout=5"}), FULMAR_INVALID, "ms or s");
    expect_error(open({"members=localhost"}), FULMAR_INVALID, "localhost");
    expect_error(open({"cluster=/nowhere.toml"}), FULMAR_INVALID, "/nowhere.toml");
    expect_error(open({kNoMembers, "credentials-file=/nowhere"}), FULMAR_INVALID, "/nowhere");
    expect_error(fulmar_client_open(nullptr, nullptr), FULMAR_INVALID, "NULL");
    CHECK(client == nullptr);

    fulmar_gateway* gateway = nullptr;
    expect_error(fulmar_gateway_open(Client().handle, Options{"name=a"}.get(), &gateway), FULMAR_INVALID,
        "FULMAR_CLUSTER");
    const Client lonely({kNoMembers, "connect-timeout=200ms"});
    const auto open_gateway = [&](Options options) {
        return fulmar_gateway_open(lonely.handle, options.get(), &gateway);
    };
    expect_error(open_gateway({}), FULMAR_INVALID, "needs a name");
    expect_error(
        open_gateway({"name=a", "shares-name=true", "receives=true"}), FULMAR_INVALID, "cannot receive");
    expect_error(open_gateway({"name=a", "bookmark=7"}), FULMAR_INVALID, "bookmark");
    expect_error(open_gateway({"name=a", "receives=perhaps"}), FULMAR_INVALID, "true or false");
    expect_error(open_gateway({"name=" + std::string(256, 'x')}), FULMAR_ENDED, "255");
    expect_error(open_gateway({"name=a", "application=" + std::string(256, 'x')}), FULMAR_INVALID, "255");
    expect_error(open_gateway({"name=a"}), FULMAR_ENDED, "127.0.0.1:9");
    CHECK(fulmar_last_error()->reason_name == std::string("TIMED_OUT"));
    expect_error(fulmar_client_wait(lonely.handle, -2), FULMAR_INVALID, "negative");
    expect_error(fulmar_bookmark_text(nullptr, std::array<char, FULMAR_BOOKMARK_TEXT_SIZE>().data()),
        FULMAR_INVALID, "NULL");
}

TEST_CASE("c handles: a named directory never falls back to a driver of its own") {
    const Client client({"dir=/dev/shm/no-such-driver", "connect-timeout=100ms"});
    fulmar_subscription* subscription = nullptr;
    expect_error(fulmar_subscription_open(client.handle, "aeron:ipc", 1, &subscription), FULMAR_ENDED,
        "no-such-driver");
    CHECK_FALSE(has_own_driver());
}

TEST_CASE("c handles: another thread is refused, and its wake or close ends an opening") {
    for (const fulmar_status wanted : {FULMAR_INTERRUPTED, FULMAR_CLOSED}) {
        const Client client({kNoMembers, "connect-timeout=600s"});
        fulmar_status opened = FULMAR_BUSY;
        std::thread opener([&] {
            for (fulmar_gateway* gateway = nullptr; opened == FULMAR_BUSY;) {
                opened = fulmar_gateway_open(client.handle, Options{"name=a"}.get(), &gateway);
            }
        });
        for (int descriptor = 0; fulmar_client_descriptor(client.handle, &descriptor) != FULMAR_BUSY;) {
            std::this_thread::yield();
        }
        wanted == FULMAR_CLOSED ? fulmar_client_close(client.handle) : fulmar_client_wake(client.handle);
        opener.join();
        CHECK(opened == wanted);
    }
}

TEST_CASE("c handles: closes from other threads crash no poll, and disturb no other object") {
    const Client client;
    fulmar_subscription* staying = nullptr;
    REQUIRE_OK(fulmar_subscription_open(client.handle, "aeron:ipc", 1, &staying));
    for (int round = 0; round < 50; ++round) {
        fulmar_subscription* leaving = nullptr;
        REQUIRE_OK(fulmar_subscription_open(client.handle, "aeron:ipc", 2, &leaving));
        const std::array closers{std::jthread(fulmar_subscription_close, leaving),
            std::jthread(fulmar_subscription_close, leaving)};
        const fulmar_batch* batch = nullptr;
        fulmar_status polled = FULMAR_OK;
        while ((polled = fulmar_subscription_poll(leaving, &batch)) == FULMAR_OK) {
            REQUIRE_OK(fulmar_subscription_poll(staying, &batch));
            REQUIRE_OK(fulmar_client_wait(client.handle, FULMAR_FOREVER));
        }
        CHECK(polled == FULMAR_CLOSED);
    }
    fulmar_subscription_close(staying);
}

TEST_CASE("c handles: a forked child cannot use or end its parent's, and opens its own") {
    const Client client;
    fulmar_subscription* subscription = nullptr;
    const pid_t child = ::fork();
    if (child == 0) {
        bool is_right = fulmar_client_wait(client.handle, 0) == FULMAR_CLOSED;
        fulmar_client_close(client.handle);
        fulmar_client* own = nullptr;
        is_right = is_right && fulmar_client_open(nullptr, &own) == FULMAR_OK && has_own_driver() &&
                   fulmar_subscription_open(own, "aeron:ipc", 1, &subscription) == FULMAR_OK;
        std::exit(
            is_right ? 0 : 1);  // NOLINT(concurrency-mt-unsafe): an exit with open handles is the subject
    }
    int status = -1;
    REQUIRE(::waitpid(child, &status, 0) == child);
    CHECK(status == 0);
    CHECK_FALSE(std::filesystem::exists("/dev/shm/fulmar-" + std::to_string(child)));
    REQUIRE_OK(fulmar_subscription_open(client.handle, "aeron:ipc", 1, &subscription));
    fulmar_subscription_close(subscription);
}

TEST_CASE("c handles: past 4,096 comes a refusal, and a close makes room") {
    std::vector<fulmar_client*> clients;
    fulmar_status status = FULMAR_OK;
    while (status == FULMAR_OK) {
        status = fulmar_client_open(Options{"dir=/dev/shm/no-such-driver"}.get(), &clients.emplace_back());
    }
    expect_error(status, FULMAR_FAILED, "4,096");
    for (fulmar_client* each : clients) {
        fulmar_client_close(each);
    }
    const Client next({"dir=/dev/shm/no-such-driver"});
}

}  // namespace c_test
