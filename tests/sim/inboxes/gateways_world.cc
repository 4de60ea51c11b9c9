#include "tests/sim/inboxes/gateways_world.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <sys/prctl.h>
#include <utility>
#include <vector>

#include "sequencer/client/gateway/lasting_gateway.h"
#include "tests/sim/inboxes/inbox_stage.h"
#include "tests/sim/requester_life.h"

namespace fulmar::sim {
namespace inboxes {

/// A process with many gateways. It polls each of them rarely.
class CrowdLife final : public SimProcess::Life {
  public:
    explicit CrowdLife(Client& client) : client_(client) {}

    sequencer::LastingGateway& add(const RequesterOptions& options) {
        sequencer::LastingGateway& gateway = gateways_.emplace_back(options);
        gateway.use(client_, options.sequencer.channel);
        return gateway;
    }
    int poll(Instant now) override {
        constexpr std::size_t kTurnsInRound = 16;
        if (now >= turn_at_) {
            turn_at_ = now + milliseconds(1);
            for (std::size_t i = turns_++ % kTurnsInRound; i < gateways_.size(); i += kTurnsInRound) {
                (void)gateways_[i].poll(now);
            }
        }
        return 0;
    }
    [[nodiscard]] std::string end() const override { return ""; }
    [[nodiscard]] Instant now() const { return client_.now(); }

  private:
    Client& client_;
    std::deque<sequencer::LastingGateway> gateways_;
    Instant turn_at_;
    std::size_t turns_ = 0;
};

class GatewaysWorld {
  public:
    struct Size {
        std::size_t gateways = 0;
        int machines = 0;                         ///< for the idle ones
        Duration interval{};                      ///< between a busy gateway's bursts
        std::optional<std::size_t> sessions_max;  ///< If it is set, the world goes beyond it.
    };

    GatewaysWorld(std::uint64_t seed, bool verbose, const Size& size)
        : size_(size),
          draws_(seed, 109),
          stage_({.seed = seed,
              .verbose = verbose,
              .gateway_machines = size.machines,
              .member = member_options(size),
              .allows_ends = false}) {}

    RunResult run() {
        const bool has_passed = stage_.start() && add_crowds() && open_sharers() && open_named() &&
                                compare_load_with_rest() && kill_leader() && restart_members() && stop_load();
        if (has_passed && size_.sessions_max) {
            exceed_limit(*size_.sessions_max);
        }
        RunResult result = stage_.result();
        result.counts = counts_;
        return result;
    }

  private:
    /// In the order of kGatewaysCountNames.
    enum Figure : std::uint8_t {
        kGateways,
        kSharerSessions,
        kBytesAtRest,
        kBytesUnderLoad,
        kMessagesUnderLoad
    };
    struct Idle {
        sequencer::LastingGateway* gateway = nullptr;
        CrowdLife* crowd = nullptr;
    };

    static constexpr std::size_t kBusy = 10;
    static constexpr std::size_t kSharers = 100;
    static constexpr Duration kPatience = seconds(20);

    [[nodiscard]] static cluster::MemberOptions member_options(const Size& size) {
        cluster::MemberOptions member;
        member.log_term_length = 1024 * 1024;
        member.segment_length = 4 * 1024 * 1024;
        member.sessions_max = size.sessions_max.value_or(member.sessions_max);
        return member;
    }
    /// Returns false, so that the world ends.
    bool fail(const std::string& what) {
        stage_.verdict().fail(what);
        return false;
    }

    // ---- opening

    bool add_crowds() {
        for (int i = 0; i < size_.machines; ++i) {
            crowds_.push_back(&stage_.add("crowd " + std::to_string(i), kGatewaysMachine + i,
                [](Client& client) { return std::make_unique<CrowdLife>(client); }));
        }
        return stage_.await(kPatience, [this] {
            return std::ranges::all_of(crowds_, &SimProcess::life) ? ""
                                                                   : "a crowd has not reached its driver";
        });
    }

    [[nodiscard]] Idle open(const std::string& name, bool shares_name) {
        const std::size_t at = idle_.size() % crowds_.size();
        auto* crowd = static_cast<CrowdLife*>(crowds_[at]->life());
        const RequesterOptions options{
            .sequencer = stage_.options_at(kGatewaysMachine + static_cast<int>(at), name),
            .name = name,
            .application = kApplication,
            .shares_name = shares_name};
        return {&crowd->add(options), crowd};
    }

    bool await_open() {
        std::size_t next = 0;
        return stage_.await(kPatience, [this, &next] {
            while (next < idle_.size() && idle_[next].gateway->has_opened()) {
                ++next;
            }
            if (next == idle_.size()) {
                return std::string();
            }
            const sequencer::LastingGateway& late = *idle_[next].gateway;
            return "'" + late.name() +
                   "' is not open: " + (late.error() ? late.error()->message : late.why_closed());
        });
    }

    bool open_sharers() {
        if (!await_observer()) {
            return false;
        }
        const std::uint64_t before = stage_.totals().sessions;
        while (idle_.size() < kSharers) {
            idle_.push_back(open("web", true));
        }
        if (!await_open() || !await_observer()) {
            return false;
        }
        const std::uint64_t sessions = counts_.values[kSharerSessions] = stage_.totals().sessions - before;
        if (sessions != kSharers) {
            return fail(
                std::to_string(kSharers) + " sharers have taken " + std::to_string(sessions) + " sessions");
        }
        for (std::size_t number = 0; number < kSharers; ++number) {
            const std::string name = "web-" + std::to_string(number);
            const auto holders = std::ranges::count_if(
                idle_, [&name](const Idle& each) { return each.gateway->name() == name; });
            if (holders != 1) {
                return fail(std::to_string(holders) + " sharers have the name '" + name + "'");
            }
        }
        return true;
    }

    bool open_named() {
        while (idle_.size() < size_.gateways - kBusy) {
            idle_.push_back(open("desk " + std::to_string(idle_.size()), false));
        }
        return await_open() && ask_all("after its opening");
    }

    void add_busy(const std::string& name) {
        const RequesterLife::Options life{.requester = {.sequencer = stage_.options_at(kServiceMachine, name),
                                              .name = name,
                                              .application = kApplication},
            .interval = size_.interval,
            .is_paused = [] { return false; }};
        busy_.push_back(&stage_.add(name, kServiceMachine, [this, life](Client& client) {
            return std::make_unique<RequesterLife>(client, life, draws_.next(), stage_.requests());
        }));
    }

    // ---- checks

    /// Waits until the stage has seen all that the leader has applied by now.
    bool await_observer() {
        return stage_.await_leader() && stage_.await(kPatience, [this, index = stage_.order().index()] {
            return stage_.inboxes().index() < index ? "the observer is behind the leader" : "";
        });
    }

    /// Every idle gateway makes one request, which must be answered.
    bool ask_all(const std::string& when) {
        for (const Idle& each : idle_) {
            const auto on_end = [this, when, gateway = each.gateway, id = stage_.requests().next()](
                                    const Answer& answer) {
                --unanswered_;
                stage_.requests().on_end(id, answer, 0);
                if (!answer) {
                    (void)fail("'" + gateway->name() + "' gets no answer " + when + ": " +
                               std::string(answer.text()));
                }
            };
            const Status taken =
                each.gateway->request(stage_.requests().add(0), each.crowd->now() + kPatience, on_end);
            if (!taken) {
                return fail(
                    "'" + each.gateway->name() + "' takes no request " + when + ": " + taken.error().message);
            }
            ++unanswered_;
        }
        return stage_.await(kPatience * 2, [this, &when] {
            return unanswered_ == 0 ? std::string()
                                    : std::to_string(unanswered_) + " requests have not ended " + when;
        });
    }

    bool check_connected(const std::string& when) {
        if (!await_observer() || !stage_.await_leader()) {
            return false;
        }
        std::size_t names = 0;
        std::size_t connected = 0;
        for (const sequencer::SourceState& source : stage_.order().sources()) {
            const bool is_gateway = source.kind == sequencer::SourceKind::kGateway;
            names += is_gateway ? 1 : 0;
            connected += is_gateway && source.is_connected() ? 1 : 0;
        }
        counts_.values[kGateways] = connected;
        if (names != size_.gateways || connected != size_.gateways || stage_.totals().gone != 0) {
            return fail(when + " the order has " + std::to_string(names) + " names for " +
                        std::to_string(size_.gateways) + " gateways, " + std::to_string(connected) +
                        " are connected, and " + std::to_string(stage_.totals().gone) +
                        " were declared gone");
        }
        return true;
    }

    /// Returns how many bytes one idle gateway gets in a second.
    std::uint64_t measure_idle_bytes() {
        constexpr std::int64_t kSeconds = 2;
        const std::uint64_t before = stage_.totals().bytes_to_gateways;
        (void)stage_.run_for(seconds(kSeconds));
        return (stage_.totals().bytes_to_gateways - before) / idle_.size() / kSeconds;
    }

    // ---- the story

    bool compare_load_with_rest() {
        // A measurement has one or two ticks, and each makes an idle stream send heartbeats for a moment.
        constexpr std::uint64_t kTickBytes = 128;
        (void)stage_.run_for(milliseconds(300));
        const std::uint64_t at_rest = counts_.values[kBytesAtRest] = measure_idle_bytes();
        while (busy_.size() < kBusy) {
            add_busy("busy " + std::to_string(busy_.size()));
        }
        const std::uint64_t before = stage_.totals().messages;
        const std::uint64_t under_load = counts_.values[kBytesUnderLoad] = measure_idle_bytes();
        const std::uint64_t messages = counts_.values[kMessagesUnderLoad] = stage_.totals().messages - before;
        if (messages < at_rest) {
            return fail("a load of " + std::to_string(messages) + " messages is too small to show beside " +
                        std::to_string(at_rest) + " bytes a second at rest");
        }
        if (under_load > at_rest + at_rest / 2 + kTickBytes) {
            return fail("an idle gateway gets " + std::to_string(under_load) + " bytes a second during " +
                        std::to_string(messages) + " messages, and " + std::to_string(at_rest) + " at rest");
        }
        return check_connected("under load");
    }

    bool kill_leader() {
        const std::uint64_t before = stage_.totals().fetches;
        stage_.kill(stage_.leader()->id(), seconds(2));
        // A request that overtakes the gateway's wish for its inbox makes a gap, so they wait for a while.
        if (!stage_.await_leader() || !stage_.run_for(seconds(3)) || !ask_all("after the election")) {
            return false;
        }
        if (const std::uint64_t fetches = stage_.totals().fetches - before; fetches > 0) {
            return fail("idle gateways have sent " + std::to_string(fetches) +
                        " requests to read the members' files after an election");
        }
        return check_connected("after the election");
    }

    bool restart_members() {
        stage_.kill_all(milliseconds(draws_.between(10, 500)));
        return stage_.await_leader() && ask_all("after the restart") && check_connected("after the restart");
    }

    bool stop_load() {
        for (SimProcess* process : busy_) {
            auto* life = static_cast<RequesterLife*>(process->life());
            life->stop();
            (void)stage_.await(kPatience, [process, life] {
                const std::string lack = life->missing();
                return lack.empty() ? lack : process->name() + " is not done: " + lack;
            });
        }
        return stage_.await(kPatience, [this] {
            return stage_.requests().is_judged() ? "" : "the log lacks a request or an answer that was told";
        });
    }

    void exceed_limit(std::size_t limit) {
        for (std::size_t number = size_.gateways + 1; number <= limit + 1; ++number) {
            const sequencer::LastingGateway& gateway =
                *open("late " + std::to_string(number - size_.gateways), false).gateway;
            const auto missing = [&gateway] {
                return gateway.has_opened() || gateway.error()
                           ? std::string()
                           : "a gateway is neither open nor refused: " + gateway.why_closed();
            };
            if (!stage_.await(seconds(1), missing)) {
                return;
            }
            if (gateway.error()) {
                const std::string& why = gateway.error()->message;
                if (gateway.end_reason() != EndReason::kRefused ||
                    why.find(std::to_string(limit)) == std::string::npos) {
                    (void)fail("gateway " + std::to_string(number) + " ends with " +
                               std::string(to_string(gateway.end_reason())) +
                               ", and not with a refusal that names the limit " + std::to_string(limit) +
                               ": " + why);
                }
                return;
            }
        }
        (void)fail(
            "more than " + std::to_string(limit) + " gateways are open, which is the limit of sessions");
    }

    const Size size_;
    base::Prng draws_;
    Counts counts_;
    std::vector<SimProcess*> crowds_;
    std::vector<SimProcess*> busy_;
    std::vector<Idle> idle_;
    std::size_t unanswered_ = 0;
    Stage stage_;
};

}  // namespace inboxes

RunResult run_gateways_world(std::uint64_t seed, bool verbose) {
    // Each of some 30,000 logs has a few pages in use. Huge pages would make that more than 20 GiB.
    (void)::prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
    const inboxes::GatewaysWorld::Size size{2'000, 4, milliseconds(1), std::nullopt};
    return std::make_unique<inboxes::GatewaysWorld>(seed, verbose, size)->run();
}

RunResult run_small_gateways_world(std::uint64_t seed, bool verbose) {
    const inboxes::GatewaysWorld::Size size{130, 1, milliseconds(10), 137};
    return std::make_unique<inboxes::GatewaysWorld>(seed, verbose, size)->run();
}

}  // namespace fulmar::sim
