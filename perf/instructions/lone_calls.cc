// One request at a time. Each party takes a turn in every round, so its empty polls and its chores count too.
#include <array>
#include <memory>

#include "perf/instructions/calls.h"
#include "perf/instructions/sequencer_rig.h"
#include "sequencer/client/gateway/lasting_gateway.h"

namespace fulmar::instructions {
namespace {

/// As Requester::poll() with its driver inside.
FULMAR_MEASURED void measured_requester(
    agent::DriverCore& driver, Instant now, Client& client, sequencer::LastingGateway& requester) {
    driver.poll_inline(now);
    client.poll(now);
    if (requester.poll(now) > 0) {
        driver.flush_inline();
    }
}

/// Its driver is the leader's, and is counted there.
FULMAR_MEASURED void measured_beside(Instant now, Reader& application) {
    application.poll(now);
}

class LoneRequests {
  public:
    LoneRequests(bool is_eager, Reads reads)
        : is_eager_(is_eager),
          members_(machine_, true, {.flush = [this](int id) { machine_.driver(id).flush_inline(); }}),
          client_(machine_.connect(kRequester)),
          requester_({.sequencer = options_at(kRequester),
              .name = "gateway",
              .application = "echo",
              .reads = reads}) {
        int leader = 0;
        while (!members_.at(leader).leads()) {
            leader = (leader + 1) % kMembers;
            await();
        }
        const int driver = is_eager ? leader : kApplication;
        Client& client = machine_.connect(driver);
        application_ = std::make_unique<Reader>(client, std::make_unique<Follower::Core>(client,
                                                            FollowerOptions{.sequencer = options_at(driver),
                                                                .replica = "a",
                                                                .snapshots = "",
                                                                .from_start = true,
                                                                .is_eager = is_eager},
                                                            nullptr));
        application_->follower.add("echo", 1, echo_);
        while (!application_->follower.is_live()) {
            await();
        }
        requester_.use(client_, options_at(kRequester).channel);
        for (const Instant settled = machine_.clock.now() + milliseconds(300);
             !requester_.has_opened() || machine_.clock.now() < settled;) {
            await();
            measured_requester(machine_.driver(kRequester), machine_.clock.now(), client_, requester_);
        }
        if (is_eager) {
            outlast_former_destination();
        }
    }

    void pass() {
        static constexpr std::array<std::byte, 64> kMessage{};
        bool has_ended = false;
        value_of(requester_.request(
            kMessage, machine_.clock.now() + seconds(1), [&has_ended](const Answer& answer) {
                if (!answer) {
                    throw std::runtime_error(std::string(answer.text()));
                }
                has_ended = true;
            }));
        while (!has_ended) {
            take_round();
        }
    }

  private:
    static constexpr int kRequester = kMembers;
    static constexpr int kApplication = kMembers + 1;

    void await() {
        if (machine_.clock.now() > Instant{} + seconds(60)) {
            throw std::runtime_error("the sequencer does not start");
        }
        machine_.clock.advance(microseconds(50));
        machine_.poll();
        members_.poll();
        if (application_ != nullptr) {
            application_->poll(machine_.clock.now());
        }
    }

    /// A replica may ask for the feed before it finds its member's own. The feed then sends to nobody for 5
    /// s.
    void outlast_former_destination() {
        for (const Instant end = machine_.clock.now() + seconds(6); machine_.clock.now() < end;) {
            machine_.clock.advance(milliseconds(1));
            await();
            measured_requester(machine_.driver(kRequester), machine_.clock.now(), client_, requester_);
        }
    }

    void take_round() {
        machine_.clock.advance(microseconds(5));
        const Instant now = machine_.clock.now();
        measured_requester(machine_.driver(kRequester), now, client_, requester_);
        members_.turn();
        if (is_eager_) {
            measured_beside(now, *application_);
        } else {
            measured_application(machine_.driver(kApplication), now, *application_);
        }
    }

    const bool is_eager_;
    Machine machine_{kApplication + 1, 256 * 1024};
    Members members_;
    Echo echo_;
    std::unique_ptr<Reader> application_;
    Client& client_;
    sequencer::LastingGateway requester_;
};

}  // namespace

std::int64_t request_alone(bool is_eager, Reads reads) {
    constexpr int kWarmUp = 200;
    constexpr int kRequests = 1'000;
    CALLGRIND_STOP_INSTRUMENTATION;
    LoneRequests requests(is_eager, reads);
    for (int i = 0; i < kWarmUp + kRequests; ++i) {
        if (i == kWarmUp) {
            CALLGRIND_START_INSTRUMENTATION;
        }
        requests.pass();
    }
    return kRequests;
}

}  // namespace fulmar::instructions
