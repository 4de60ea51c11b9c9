// Gateways, against a replica on a thread of this process.
#include <array>
#include <thread>
#include <utility>

#include "fulmar/bookmark.h"
#include "rig.h"

namespace c_test {
namespace {

class Sequencer {
  public:
    Sequencer() {
        const std::string members = variable("SEQUENCER_MEMBERS");
        const std::array words{
            "echo", "--members", members.c_str(), "--no-check-snapshots", "--replica", "a"};
        const fulmar_factory factory = Echo::factory(table_);
        REQUIRE_OK(fulmar_replica_open(&factory, static_cast<int>(words.size()), words.data(), &replica_));
        thread_ = std::thread([this] {
            while (fulmar_replica_poll(replica_, &status_) == FULMAR_OK) {
                (void)fulmar_replica_wait(replica_, FULMAR_FOREVER);
            }
        });
    }
    ~Sequencer() {
        fulmar_gateway_close(gateway);
        fulmar_replica_stop(replica_);
        thread_.join();
        fulmar_replica_close(replica_);
        CHECK(status_ == 0);
    }
    Sequencer(const Sequencer&) = delete;
    Sequencer& operator=(const Sequencer&) = delete;

    /// The former gateway stays open.
    void open(Options options) { REQUIRE_OK(fulmar_gateway_open(client.handle, options.get(), &gateway)); }
    [[nodiscard]] Kept call(std::string_view text, std::int64_t timeout_ns = kTestTimeout_ns) const {
        const fulmar_message* end = nullptr;
        REQUIRE_OK(fulmar_gateway_call(gateway, text.data(), text.size(), timeout_ns, &end));
        return Kept(*end);
    }
    [[nodiscard]] std::vector<Kept> take(std::size_t count) const {
        return collect(client, fulmar_gateway_poll, gateway, count);
    }
    [[nodiscard]] fulmar_gateway_state state() const {
        const fulmar_gateway_state* found = nullptr;
        REQUIRE_OK(fulmar_gateway_get_state(gateway, &found));
        return *found;
    }
    /// Returns once the replica answers, which it does not while it starts.
    void await_replica() {
        open({"name=first"});
        while (call("hello").kind != FULMAR_ANSWERED) {
        }
        fulmar_gateway_close(gateway);
    }

    const Client client{{"members=" + variable("SEQUENCER_MEMBERS"), "connect-timeout=60s"}};
    fulmar_gateway* gateway = nullptr;

  private:
    fulmar_application table_ = Echo::table();
    fulmar_replica* replica_ = nullptr;
    std::thread thread_;
    int status_ = -1;
};

}  // namespace

TEST_CASE_FIXTURE(Sequencer, "c gateway: each message ends once, in its own way") {
    await_replica();
    open({"name=teller"});
    CHECK(state().previous == 0);
    std::array<std::uint64_t, 3> numbers{};
    REQUIRE_OK(fulmar_gateway_send(gateway, "sent", 4, FULMAR_FOREVER, &numbers[0]));
    REQUIRE_OK(fulmar_gateway_request(gateway, "quiet", 5, FULMAR_FOREVER, &numbers[1]));
    REQUIRE_OK(fulmar_gateway_request(gateway, nullptr, 0, FULMAR_FOREVER, &numbers[2]));
    CHECK(state().open_messages == 3);
    const Kept called = call("called");
    CHECK((called.kind == FULMAR_ANSWERED && called.text == "called" && called.index > called.cause));
    const auto ends = take(3);
    CHECK((ends[0].number == numbers[0] && ends[0].kind == FULMAR_SEQUENCED && ends[0].text == "sent"));
    CHECK((ends[1].number == numbers[1] && ends[1].kind == FULMAR_TIMED_OUT));
    // The answer to the first message may lie between the two.
    CHECK(ends[1].cause > ends[0].index);
    CHECK(ends[1].cause < ends[2].cause);
    CHECK((ends[2].number == numbers[2] && ends[2].kind == FULMAR_ANSWERED && ends[2].text.empty()));
    // A bookmark passes no message that the program has not seen.
    CHECK(fulmar::parse_bookmark(ends[1].place).value().index < ends[2].index);
    CHECK(fulmar::parse_bookmark(called.place).value().index < ends[0].index);
    CHECK(state().index >= called.index);

    const std::string too_long(state().max_length + 1, 'x');
    expect_error(fulmar_gateway_request(gateway, too_long.data(), too_long.size(), 0, nullptr),
        FULMAR_TOO_LONG, "parts");
    CHECK(call(too_long.substr(1)).text == too_long.substr(1));

    fulmar_client_wake(client.handle);
    const fulmar_message* end = nullptr;
    CHECK(fulmar_gateway_call(gateway, "late", 4, kTestTimeout_ns, &end) == FULMAR_INTERRUPTED);
    CHECK(take(1)[0].text == "late");
}

TEST_CASE_FIXTURE(Sequencer, "c gateway: a successor ends it, and resumes from its bookmark") {
    await_replica();
    open({"name=desk", "receives=true"});
    const std::string place = call("before").place;
    REQUIRE_OK(fulmar_gateway_send(gateway, "after", 5, FULMAR_FOREVER, nullptr));
    const auto seen = take(2);
    fulmar_gateway* const former = gateway;
    open({"name=desk", "bookmark=" + place});
    CHECK((state().previous == seen[0].index && state().is_history_changed == 0 &&
           state().index == state().survived));
    REQUIRE_OK(fulmar_gateway_request(gateway, "new", 3, FULMAR_FOREVER, nullptr));
    const auto replayed = take(3);
    CHECK((
        replayed[0].kind == FULMAR_OWN && replayed[0].text == "after" && replayed[0].index == seen[0].index));
    CHECK((replayed[1].kind == FULMAR_MESSAGE && replayed[1].cause == seen[0].index));
    CHECK((replayed[2].kind == FULMAR_ANSWERED && replayed[2].text == "new" && replayed[2].number == 1));

    const fulmar_batch* batch = nullptr;
    while (fulmar_gateway_poll(former, &batch) == FULMAR_OK) {
    }
    expect_error(fulmar_gateway_send(former, "x", 1, 0, nullptr), FULMAR_ENDED, "replaced this one");
    CHECK(fulmar_last_error()->reason_name == std::string("FENCED"));
    fulmar_gateway_close(former);
}

TEST_CASE_FIXTURE(Sequencer, "c gateway: its close delivers a burst, or says what is left") {
    await_replica();
    const std::string message = "quiet" + std::string(1000, '.');
    const auto send_burst = [&] {
        for (int i = 0; i < 5000; ++i) {
            REQUIRE_OK(fulmar_gateway_send(gateway, message.data(), message.size(), FULMAR_FOREVER, nullptr));
        }
    };
    open({"name=burst"});
    const std::uint64_t before = call("hello").index;
    send_burst();
    fulmar_gateway_close(gateway);
    open({"name=burst", "linger=0s"});
    CHECK(state().previous >= before + 5000);
    send_burst();
    expect_error(fulmar_close(gateway), FULMAR_FAILED, "5000 of its requests may not be in the order");
    REQUIRE_OK(fulmar_close(gateway));
}

TEST_CASE_FIXTURE(Sequencer, "c gateway: only the feed has another gateway's message to everybody") {
    await_replica();
    expect_error(fulmar_gateway_open(client.handle, Options{"name=a", "reads=all"}.get(), &gateway),
        FULMAR_INVALID, "write inbox");
    const auto first_heard = [this](Options options) {
        open(std::move(options));
        fulmar_gateway* const listener = gateway;
        open({"name=herald", "application=*"});
        REQUIRE_OK(fulmar_gateway_send(gateway, "news", 4, FULMAR_FOREVER, nullptr));
        REQUIRE(take(1)[0].kind == FULMAR_SEQUENCED);
        fulmar_gateway_close(std::exchange(gateway, listener));
        REQUIRE_OK(fulmar_gateway_request(gateway, "own", 3, FULMAR_FOREVER, nullptr));
        std::string text = take(1)[0].text;
        fulmar_gateway_close(gateway);
        return text;
    };
    CHECK(first_heard({"name=wide", "receives=true"}) == "news");
    CHECK(first_heard({"name=narrow", "receives=true", "reads=inbox-and-published"}) == "own");
}

TEST_CASE_FIXTURE(Sequencer, "c gateway: a close of its client ends a call that would wait for ever") {
    await_replica();
    open({"name=waiter"});
    const std::jthread closer([this] {
        for (int descriptor = 0; fulmar_client_descriptor(client.handle, &descriptor) != FULMAR_BUSY;) {
            std::this_thread::yield();
        }
        fulmar_client_close(client.handle);
    });
    fulmar_status status = FULMAR_BUSY;
    for (const fulmar_message* end = nullptr; status == FULMAR_BUSY;) {
        status = fulmar_gateway_call(gateway, "quiet", 5, FULMAR_FOREVER, &end);
    }
    expect_error(status, FULMAR_INTERRUPTED, "another thread closes");
}

TEST_CASE_FIXTURE(Sequencer, "c gateway: it writes to everybody, and is back pressured at its limit") {
    await_replica();
    expect_error(fulmar_gateway_open(client.handle, Options{"name=a", "application=nobody"}.get(), &gateway),
        FULMAR_ENDED, "name one of echo");
    open({"name=crier", "application=*", "receives=true"});
    expect_error(fulmar_gateway_request(gateway, "x", 1, 0, nullptr), FULMAR_INVALID, "name one application");
    REQUIRE_OK(fulmar_gateway_send(gateway, "hear", 4, FULMAR_FOREVER, nullptr));
    const auto seen = take(2);
    CHECK((seen[0].kind == FULMAR_SEQUENCED && seen[0].to == 0 && seen[1].cause == seen[0].index));
    const std::string large(256 << 10, 'x');
    for (int count = 0; count < 256; ++count) {
        REQUIRE_OK(fulmar_gateway_send(gateway, large.data(), large.size(), 0, nullptr));
    }
    expect_error(fulmar_gateway_send(gateway, "x", 1, 0, nullptr), FULMAR_BACK_PRESSURED, "64 MiB");
}

}  // namespace c_test
