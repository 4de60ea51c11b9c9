#include "tests/sim/container/container_world.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/units.h"
#include "cluster_bridge/options.h"
#include "layout/stream_counters.h"
#include "tests/container/caller.h"
#include "tests/container/stand_in.h"
#include "tests/sim/aim.h"
#include "tests/sim/cluster_host.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/world.h"

namespace fulmar::sim {
namespace containers {

/// In the order of kContainerCountNames.
enum Event : std::uint8_t {
    kAnswered,
    kClosedByService,
    kMemberKilled,
    kAllKilled,
    kContainerKilled,
    kContainerSlow,
    kContainerDoubled,
    kContainerHung,
    kCut,
    kTransfer,
    kLeadReturned,
    kLedWithoutContainer,
    kSnapshotLoaded,
    kSnapshotFailed,
    kSnapshotTooLong,
    kSnapshotInstalled,
    kBurst,
    kEgressShared,
    kClosedBeforeLeader,
    kSnapshotEmpty,
    kSlowDisks
};

constexpr Scheduler::Pace kPace{microseconds(10), microseconds(500)};
constexpr std::int64_t kSnapshotMax = 2 << 20;
constexpr std::int32_t kSegmentLength = 64 * 1024;
constexpr Duration kPatience = seconds(10);

struct Machine {
    std::unique_ptr<ClusterHost> host;
    std::unique_ptr<SimProcess> container;
    container::StandIn::Habits habits{};
    Instant hangs_until{};
    Instant back_at{};
};

struct ContainerLife final : SimProcess::Life {
    using Step = std::function<int(container::StandIn&)>;
    ContainerLife(Client& client, const Machine& machine, Step each_step)
        : stand_in(client, machine.habits), step(std::move(each_step)) {}
    int poll(Instant /*now*/) override { return step(stand_in); }
    [[nodiscard]] std::string end() const override {
        return stand_in.has_ended() ? "its member has gone" : "";
    }

    container::StandIn stand_in;
    Step step;
};

struct CallerLife final : SimProcess::Life {
    CallerLife(Client& client, const ClusterClientOptions& options)
        : caller(client, options, milliseconds(1)) {}
    int poll(Instant now) override { return caller.poll(now); }
    [[nodiscard]] std::string end() const override { return ""; }

    container::Caller caller;
};

/// Each of its callers comes when the one before has its answer.
struct ManyCallersLife final : SimProcess::Life {
    ManyCallersLife(Client& own, ClusterClientOptions shared) : client(own), options(std::move(shared)) {}
    int poll(Instant now) override {
        if (callers.empty() || callers.back().answered > 0) {
            callers.emplace_back(client, options, kPatience);
        }
        int work = 0;
        for (container::Caller& caller : callers) {
            work += caller.poll(now);
        }
        return work;
    }
    [[nodiscard]] std::string end() const override { return ""; }

    Client& client;
    const ClusterClientOptions options;
    std::deque<container::Caller> callers;
};

class Run {
  public:
    Run(std::uint64_t seed, bool verbose)
        : seed_(seed),
          draws_(seed, 77),
          members_(seed % 10 == 9 ? 1 : 3),
          verdict_(time_, verbose),
          net_({.hosts = members_ + 1}, seed, time_, trace_, transport_counts_),
          scheduler_(seed, time_, net_),
          machines_(static_cast<std::size_t>(members_)) {
        NodeOptions node{.driver = base_plan(seed).driver, .threading = Threading::kShared, .pace = kPace};
        for (int i = 0; i <= members_; ++i) {
            node.clock_origin = seconds(1 + i);
            node.seed = draws_.next();
            nodes_.push_back(
                std::make_unique<Node>(i, node, time_, scheduler_, net_, verdict_, transport_counts_));
            nodes_.back()->clock().keep_true();
            nodes_.back()->start();
        }
        add_members();
    }

    RunResult run() {
        for (int round = 0; round < 4 && await_answers(); ++round) {
            disturb(round);
            run_for(milliseconds(draws_.between(0, 60)));
        }
        if (aims_at_slow_disks(seed_) && await_answers()) {
            slow_disks_down();
        }
        if (await_answers()) {
            settle();
        }
        result_.hash = trace_.hash();
        result_.steps = scheduler_.steps();
        result_.failure = verdict_.what();
        return result_;
    }

  private:
    [[nodiscard]] static std::string address(int machine, int port) {
        return port::to_string(SimNet::address_of(machine)) + ":" + std::to_string(port);
    }
    [[nodiscard]] container::Caller& caller() const {
        return static_cast<CallerLife&>(*caller_->life()).caller;
    }
    [[nodiscard]] bool waits_for_slow_clients() const { return seed_ % 200 == 72; }
    [[nodiscard]] Machine& any() { return machines_[draws_.below(machines_.size())]; }
    /// Returns the one that was elected in the highest term, or null.
    [[nodiscard]] Machine* leader() {
        const auto term_led = [](const Machine& each) {
            const cluster::Member* member = each.host->member();
            return member != nullptr && member->consensus().role() == raft::Role::kLeader
                       ? member->consensus().term()
                       : 0;
        };
        Machine& best = *std::ranges::max_element(machines_, {}, term_led);
        return term_led(best) > 0 ? &best : nullptr;
    }
    void count(Event event) {
        verdict_.note(std::string(kContainerCountNames[event]));
        ++result_.counts.values[event];
    }

    void add_members() {
        ClusterHostOptions options{.make_services = [] { return cluster::Services(); },
            .sync_most = microseconds(draws_.between(0, 2'000))};
        cluster::MemberOptions& member = options.member;
        member.election_timeout = milliseconds(25);
        member.heartbeat_interval = milliseconds(5);
        member.session_timeout = milliseconds(400);
        member.announced_leader_timeout = milliseconds(150);
        member.log_term_length = member.segment_length = kSegmentLength;
        member.snapshot_interval = snapshot_interval_ = draws_.between(20, 80) * 1024;
        member.time_unit = cluster::TimeUnit::kMilliseconds;
        bridge::install(
            member, {.slowest_client =
                            waits_for_slow_clients() ? std::optional<std::int64_t>(1'000'000) : std::nullopt,
                        .answer_max = 64 * 1024,
                        .snapshot_max = kSnapshotMax});
        calls_.egress_channel = "aeron:udp?endpoint=" + address(members_, 0);
        calls_.term_length = 64 * 1024;
        calls_.message_timeout = milliseconds(300);
        for (int i = 0; i < members_; ++i) {
            member.members.push_back(
                {i, address(i, 9001), address(i, 9002), address(i, 9003), address(i, 9004), ""});
            calls_.ingress_endpoints += (i == 0 ? "" : ",") + std::to_string(i) + "=" + address(i, 9001);
        }
        const auto ballast =
            static_cast<std::size_t>(seed_ % 20 == 3 ? kSnapshotMax * 3 / 4 : draws_.between(0, 20'000));
        for (Machine& machine : machines_) {
            Node& node = *nodes_[static_cast<std::size_t>(member.id)];
            machine.habits.ballast = ballast;
            machine.host = std::make_unique<ClusterHost>(node, options, draws_.next(), verdict_);
            machine.container =
                std::make_unique<SimProcess>(node, time_, "container", [this, &machine](Client& client) {
                    return std::make_unique<ContainerLife>(
                        client, machine, [this, &machine](container::StandIn& stand_in) {
                            return time_.now < machine.hangs_until ? 0 : step(stand_in);
                        });
                });
            scheduler_.add(*machine.host, kPace);
            scheduler_.add(*machine.container, kPace);
            ++member.id;
        }
        caller_ = std::make_unique<SimProcess>(*nodes_.back(), time_, "caller",
            [this](Client& client) { return std::make_unique<CallerLife>(client, calls_); });
        scheduler_.add(*caller_, kPace);
    }

    int step(container::StandIn& stand_in) {
        const bool had_loaded = stand_in.has_loaded();
        const int work = stand_in.poll();
        const container::Tally& tally = stand_in.tally();
        if (!stand_in.fault().empty()) {
            verdict_.fail(stand_in.fault());
        } else if (work > 0 && hashes_.try_emplace(tally.position, tally.hash).first->second != tally.hash) {
            verdict_.fail("two containers differ at position " + std::to_string(tally.position));
        } else if (stand_in.has_loaded() != had_loaded) {
            count(kSnapshotLoaded);
        }
        return work;
    }

    /// A supervisor restarts members meanwhile. Returns false if the world has failed.
    bool await(std::string_view what, const std::function<bool()>& has_happened) {
        for (const Instant end = time_.now + kPatience; !verdict_.failed() && !has_happened();) {
            if (time_.now >= end) {
                verdict_.fail(std::string(what) + " takes more than " + base::duration_text(kPatience));
            }
            for (Machine& machine : machines_) {
                if (!machine.host->is_up() && time_.now >= machine.back_at) {
                    machine.host->start();
                }
            }
            for (const Instant next = time_.now + microseconds(500); scheduler_.step(next);) {
            }
        }
        return !verdict_.failed();
    }
    void run_for(Duration duration) {
        await("waiting", [this, end = time_.now + duration] { return time_.now >= end; });
    }
    bool await_answers() {
        return await("the caller's start", [this] { return caller_->life() != nullptr; }) &&
               await("an answer", [this, wanted = caller().answered + 30] {
                   return caller().answered >= wanted && leader() != nullptr;
               });
    }

    void kill(Machine& machine, Duration absence) {
        if (machine.host->is_up()) {
            machine.host->kill(std::nullopt);
            machine.back_at = time_.now + absence;
        }
    }
    void cut(const Machine& machine, Duration length) {
        for (int other = 0; other < members_; ++other) {
            net_.cut(machine.host->id(), other, time_.now + length);
            net_.cut(other, machine.host->id(), time_.now + length);
        }
    }

    void disturb(int round) {
        if (round == 0 && seed_ % 4 == 0) {
            return seed_ % 100 == 48 ? hang(*leader()) : return_lead(*leader());
        }
        if (round == 0 && seed_ % 50 == 6) {
            return need_longest_log(*leader());
        }
        if (round == 0 && seed_ % 100 == 22) {
            return answer_in_burst(*leader());
        }
        if (round == 1 && seed_ % 100 == 72) {
            return download_beside_another(*leader());
        }
        if (round == 0 && seed_ % 100 == 19) {
            return share_egress();
        }
        if (round == 0 && seed_ % 20 == 1) {
            return close_before_leader(*leader());
        }
        if (round == 0 && seed_ % 20 == 17) {
            return write_nothing();
        }
        constexpr std::array kDrawn{kMemberKilled, kMemberKilled, kAllKilled, kContainerKilled,
            kContainerSlow, kContainerSlow, kContainerDoubled, kCut, kCut, kTransfer, kSnapshotFailed};
        const Event event =
            round == 0 && seed_ % 20 == 7 ? kSnapshotTooLong : kDrawn.at(draws_.below(kDrawn.size()));
        Machine& victim = draws_.chance(0.5) ? *leader() : any();
        const Duration length = milliseconds(draws_.between(5, 300));
        count(event);
        switch (event) {
            case kMemberKilled: return kill(victim, length);
            case kAllKilled:
                std::ranges::for_each(machines_, [this](Machine& each) { kill(each, {}); });
                return;
            case kContainerKilled: return victim.container->die(length);
            case kContainerSlow: victim.hangs_until = time_.now + length; return;
            case kContainerDoubled: return double_container(victim);
            case kCut: return cut(victim, length);
            case kTransfer:
                (void)leader()->host->member()->operators().on_verb(
                    cluster::OperatorVerb::kTransfer, any().host->id());
                return;
            default: return fail_snapshot(event == kSnapshotTooLong);
        }
    }

    void answer_in_burst(Machine& machine) {
        count(kBurst);
        machine.habits.burst = 10'000;
        await("the burst's last answer", [&] { return caller().of_burst == machine.habits.burst; });
        // It reads 6 MB/s.
        caller().pause = milliseconds(5);
        machine.habits.burst += 6'000;
        for (const int left : {3'000, 0}) {
            await("a long download", [&] { return caller().of_burst >= machine.habits.burst - left; });
        }
        if (leader() != &machine) {
            verdict_.fail("a leader that waits for a client has lost the lead");
        }
        caller().pause = milliseconds(50);
        machine.habits.burst += 10'000;
        run_for(milliseconds(3500));
        caller().pause = {};
        await("telling a slow caller of its end", [this] { return caller().was_too_slow; });
        machine.habits.burst = 0;
    }

    /// A client that reads 2 MB/s keeps another one waiting only if the setting allows that.
    void download_beside_another(Machine& machine) {
        count(kBurst);
        many_callers_ = std::make_unique<SimProcess>(*nodes_.back(), time_, "bystander",
            [this](Client& client) { return std::make_unique<CallerLife>(client, calls_); });
        scheduler_.add(*many_callers_, kPace);
        const auto other = [this] { return static_cast<CallerLife*>(many_callers_->life()); };
        if (!await(
                "the other's answer", [&] { return other() != nullptr && other()->caller.answered > 0; })) {
            return;
        }
        // The first request gets the burst.
        other()->caller.is_sending = false;
        run_for(milliseconds(50));
        caller().pause = milliseconds(15);
        machine.habits.burst = 10'000;
        await("the download's start", [this] { return caller().of_burst > 0; });
        other()->caller.is_sending = true;
        const std::int64_t answered = other()->caller.answered;
        run_for(seconds(3));
        if ((other()->caller.answered > answered + 100) == waits_for_slow_clients()) {
            verdict_.fail("the wait for a slow client does not follow its setting");
        }
        caller().pause = {};
        await("the download's end", [&] {
            return waits_for_slow_clients() ? caller().of_burst == machine.habits.burst
                                            : caller().was_too_slow;
        });
        machine.habits.burst = 0;
        many_callers_->die(kPatience * 10);
    }

    /// The followers' services close a session, and the leader dies before its own has.
    void close_before_leader(Machine& first) {
        first.hangs_until = Instant::never();
        const std::int64_t session = caller().say_farewell();
        run_for(milliseconds(15));
        for (Machine& each : machines_) {
            each.container->each_life([&](const SimProcess::Life& life) {
                if (static_cast<const ContainerLife&>(life).stand_in.has_closed(session)) {
                    count(kClosedBeforeLeader);
                }
            });
        }
        kill(first, milliseconds(300));
        first.hangs_until = {};
    }

    void share_egress() {
        count(kEgressShared);
        constexpr int kCallers = 70;
        ClusterClientOptions shared = calls_;
        shared.egress_channel = "aeron:udp?endpoint=" + address(members_, 9500);
        many_callers_ = std::make_unique<SimProcess>(*nodes_.back(), time_, "callers",
            [shared](Client& client) { return std::make_unique<ManyCallersLife>(client, shared); });
        scheduler_.add(*many_callers_, kPace);
        const auto life = [this] { return static_cast<ManyCallersLife*>(many_callers_->life()); };
        if (!await("an answer to each caller",
                [&] { return life() != nullptr && life()->callers.size() > kCallers; })) {
            return;
        }
        int positions = 0;
        life()->client.counters().for_each([&positions](const auto& counter) {
            positions += counter.type_id == layout::counter_type::kSubscriberPosition ? 1 : 0;
        });
        if (positions > kCallers * 5) {
            verdict_.fail("the callers of one channel have " + std::to_string(positions) + " positions");
        }
        many_callers_->die(kPatience * 10);
    }

    /// The second one comes during the first one's start, or later. It dies, and the first one goes on.
    void double_container(Machine& machine) {
        kill(machine, {});
        run_for(microseconds(draws_.between(1'000, 30'000)));
        machine.container->double_up();
        run_for(milliseconds(30));
        machine.container->die(kPatience * 2);
        await("the first container's start", [&machine] {
            int containers = 0;
            machine.container->each_life([&containers](const auto& /*life*/) { ++containers; });
            const cluster::Member* member = machine.host->member();
            return containers == 0 || (member != nullptr && member->health().is_current());
        });
        machine.container->die({});
    }

    void fail_snapshot(bool is_too_long) {
        const auto is_failing = [this] {
            return leader() != nullptr && leader()->host->member()->health().is_snapshot_failing;
        };
        await("the end of an earlier failure", std::not_fn(is_failing));
        const container::StandIn::Habits usual = any().habits;
        for (Machine& each : machines_) {
            each.habits = {
                .ballast = is_too_long ? std::size_t{kSnapshotMax} : 0, .fails_snapshot = !is_too_long};
        }
        await("a snapshot's failure", is_failing);
        std::ranges::for_each(machines_, [&usual](Machine& each) { each.habits = usual; });
    }

    /// A container that starts from such a snapshot has another hash.
    void write_nothing() {
        count(kSnapshotEmpty);
        std::ranges::for_each(machines_, [](Machine& each) { each.habits.writes_nothing = true; });
        const std::int64_t until =
            hashes_.rbegin()->first + 3 * snapshot_interval_ + std::int64_t{2} * kSegmentLength;
        await("enough log for a purge", [&] { return hashes_.rbegin()->first > until; });
        for (Machine& each : machines_) {
            kill(each, {});
            each.habits.writes_nothing = false;
        }
    }

    /// Each disk gets a speed of its own. The leader dies, or all members do.
    void slow_disks_down() {
        count(kSlowDisks);
        const Machine* const first = leader();
        const bool kills_all = draws_.chance(0.5);
        for (Machine& each : machines_) {
            const Duration least = milliseconds(draws_.between(26, 60));
            each.host->set_sync_times(least, least * 3 / 2);
            if (kills_all || &each == first) {
                kill(each, milliseconds(draws_.between(0, 300)));
            }
        }
        const auto is_named = [](const Machine& each) {
            return each.host->member() != nullptr && each.host->member()->health().slow_vote > Duration{};
        };
        const auto serves = [](const Machine& each) {
            return each.host->member() != nullptr && each.host->member()->is_serving();
        };
        if (!await("naming a slow disk", [&] { return std::ranges::any_of(machines_, is_named); }) ||
            !await("an election on slow disks", [&] { return std::ranges::any_of(machines_, serves); }) ||
            !await_answers()) {
            return;
        }
        const Machine* const elected = leader();
        const raft::Term term = elected->host->member()->consensus().term();
        run_for(seconds(1));
        if (leader() != elected || elected->host->member()->consensus().term() != term) {
            verdict_.fail("a leader has lost the lead to slow disks");
        }
    }

    void hang(Machine& machine) {
        count(kContainerHung);
        machine.hangs_until = Instant::never();
        await("naming the hung container", [&] {
            const auto* cause =
                leader() != nullptr && leader() != &machine ? &leader()->host->member()->cause() : nullptr;
            return cause != nullptr && *cause && (*cause)->trouble.kind == health::Kind::kNoContainer &&
                   (*cause)->trouble.subject == std::to_string(machine.host->id());
        });
        await_answers();
        machine.hangs_until = {};
    }

    /// The leader dies, and only a member without a container has all its log.
    void need_longest_log(Machine& first) {
        const auto after = [&](int steps) -> Machine& {
            return machines_[static_cast<std::size_t>((first.host->id() + steps) % 3)];
        };
        kill(after(1), {});
        after(1).container->die(kPatience * 2);
        await_answers();
        kill(after(2), kPatience);
        await_answers();
        kill(first, kPatience * 2);
        after(2).back_at = {};
        if (await("an election", [this] { return leader() != nullptr; }) && leader() == &after(1)) {
            count(kLedWithoutContainer);
        }
        await_answers();
        first.back_at = {};
        after(1).container->die({});
    }

    /// A leader loses what it has appended, and leads again before any other has served.
    void return_lead(Machine& first) {
        for (Machine& each : machines_) {
            each.hangs_until = &each == &first ? Instant{} : Instant::never();
        }
        for (int tries = 0; tries < 6 && (tries == 0 || leader() != &first); ++tries) {
            const Machine* former = leader();
            cut(*former, kPatience);
            await("an election", [&] { return leader() != nullptr && leader() != former; });
            net_.mend();
            run_for(milliseconds(30));
            if (!await("a leader", [this] { return leader() != nullptr; })) {
                return;
            }
        }
        if (leader() == &first) {
            count(kLeadReturned);
            await_answers();
        }
        std::ranges::for_each(machines_, [](Machine& each) { each.hangs_until = {}; });
        settle();
    }

    void settle() {
        caller().is_sending = false;
        const auto has_settled = [this](const Machine& machine) {
            bool is_settled = false;
            machine.container->each_life([&](const SimProcess::Life& life) {
                const container::Tally& tally = static_cast<const ContainerLife&>(life).stand_in.tally();
                is_settled |= tally.is_settled() && tally.position == hashes_.rbegin()->first &&
                              tally.requests >= caller().answered;
            });
            return is_settled;
        };
        await("the last timer or message", [&] { return std::ranges::all_of(machines_, has_settled); });
        caller().is_sending = true;
        auto& counts = result_.counts.values;
        counts[kAnswered] = static_cast<std::uint64_t>(caller().answered);
        counts[kClosedByService] = static_cast<std::uint64_t>(caller().farewells);
        std::uint64_t ends = counts[kSnapshotInstalled] = 0;
        for (const Machine& machine : machines_) {
            counts[kSnapshotInstalled] += machine.host->installed();
            ends += machine.host->ended() - machine.host->installed();
        }
        if (!caller().is_sound) {
            verdict_.fail("an answer came twice, out of order, or with another length");
        } else if (ends > counts[kContainerKilled] + counts[kContainerDoubled]) {
            verdict_.fail("a member has ended beside a living container");
        }
    }

    const std::uint64_t seed_;
    base::Prng draws_;
    const int members_;
    WorldTime time_;
    Trace trace_;
    Counts transport_counts_;
    Verdict verdict_;
    SimNet net_;
    Scheduler scheduler_;
    std::vector<std::unique_ptr<Node>> nodes_;  // The caller has the last one.
    std::vector<Machine> machines_;
    ClusterClientOptions calls_;
    std::int64_t snapshot_interval_ = 0;
    std::unique_ptr<SimProcess> caller_;
    std::unique_ptr<SimProcess> many_callers_;
    std::map<std::int64_t, std::uint64_t> hashes_;  // by position
    RunResult result_;
};

}  // namespace containers

RunResult run_container_world(std::uint64_t seed, bool verbose) {
    return std::make_unique<containers::Run>(seed, verbose)->run();
}

}  // namespace fulmar::sim
