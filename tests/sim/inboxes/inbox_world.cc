#include "tests/sim/inboxes/inbox_world.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/units.h"
#include "cluster/operator_schema.h"
#include "tests/sim/inboxes/inbox_lives.h"
#include "tests/sim/inboxes/inbox_stage.h"
#include "tests/sim/requester_life.h"

namespace fulmar::sim {
namespace inboxes {

class InboxWorld {
  public:
    InboxWorld(std::uint64_t seed, bool verbose, SealedCounts* sealed)
        : seed_(seed),
          is_sealed_(sealed != nullptr),
          draws_(seed, 107),
          reads_(seed),
          stage_({.seed = seed,
              .verbose = verbose,
              .member = member_options(sealed == nullptr && lags(seed)),
              .sealed = sealed}) {}

    RunResult run() {
        constexpr std::array kScenes{&InboxWorld::lose_tail, &InboxWorld::pause_reading, &InboxWorld::fence,
            &InboxWorld::open_from_afar, &InboxWorld::restart_from_snapshot, &InboxWorld::stop_reading,
            &InboxWorld::resume, &InboxWorld::read_slowly, &InboxWorld::make_trouble};
        if (stage_.start() && open_gateways() && (!is_sealed_ || pry())) {
            (this->*(is_sealed_ ? kScenes.back() : kScenes[seed_ % kScenes.size()]))();
            settle();
        }
        RunResult result = stage_.result();
        result.counts.values = {stage_.inboxes().from_inboxes(), stage_.totals().fetches,
            steady_.resumed + subject_.resumed + listener_.resumed};
        return result;
    }

  private:
    static constexpr Duration kSessionTimeout = seconds(2);
    static constexpr Duration kPatience = seconds(20);
    static constexpr Desk::Conduct kUsual{.open_max = 16};
    /// These answers are several times what a gateway's stream holds, and make the leader hold its batches.
    static constexpr Desk::Conduct kDeaf{.open_max = 48, .wants_long = true, .reads = false};

    /// Whether the seed's scene is pause_reading(), stop_reading() or read_slowly().
    [[nodiscard]] static bool lags(std::uint64_t seed) {
        return seed % 9 == 1 || seed % 9 == 5 || seed % 9 == 7;
    }
    /// A burst of long answers would overrun the feeds of a short log, and so delay every gateway.
    [[nodiscard]] static cluster::MemberOptions member_options(bool has_bursts) {
        cluster::MemberOptions member;
        member.session_timeout = kSessionTimeout;
        member.log_term_length = has_bursts ? 4 * 1024 * 1024 : 256 * 1024;
        member.segment_length = std::max(member.log_term_length, 1024 * 1024);
        return member;
    }
    [[nodiscard]] std::array<Desk*, 3> desks() { return {&steady_, &subject_, &listener_}; }

    // ---- the cast

    [[nodiscard]] GatewayOptions gateway_options(const std::string& name, int machine, Reads reads) {
        return {.sequencer = stage_.options_at(machine, name),
            .name = name,
            .waits_for_cluster = true,
            .application = kApplication,
            .reads = reads};
    }

    void add_desk(Desk& desk, const std::string& name, int machine, Reads reads) {
        desk.options = gateway_options(name, machine, reads);
        desk.mark = machine == kGatewaysMachine ? kTenantsMark : kOthersMark;
        desk.process = &stage_.add(name, machine, [this, &desk](Client& client) {
            return std::make_unique<DeskLife>(client, desk, draws_.next(), stage_.inboxes());
        });
    }

    void add_sharer() {
        const std::string who = "sharer " + std::to_string(sharers_.size());
        const RequesterLife::Options life{.requester = {.sequencer = stage_.options_at(kGatewaysMachine, who),
                                              .name = "acme.web",
                                              .application = kApplication,
                                              .shares_name = true,
                                              .reads = reads_.any()},
            .interval = milliseconds(20),
            .is_paused = [] { return false; }};
        sharers_.push_back(&stage_.add(who, kGatewaysMachine, [this, life](Client& client) {
            return std::make_unique<RequesterLife>(client, life, draws_.next(), stage_.requests());
        }));
    }

    bool open_gateways() {
        add_desk(steady_, "rival.desk", kServiceMachine, reads_.any());
        add_desk(subject_, "acme.desk", kGatewaysMachine, Reads::kInbox);
        add_desk(listener_, "acme.news", kGatewaysMachine, Reads::kInboxAndPublished);
        add_sharer();
        add_sharer();
        steady_.informs = &subject_;
        steady_.conduct = subject_.conduct = kUsual;
        return await_quiet(listener_) && await_answer(steady_) && await_answer(subject_) &&
               stage_.run_for(milliseconds(draws_.between(20, 200)));
    }

    bool pry() {
        const SimProcess& process = stage_.add("the prying tenant", kGatewaysMachine, [this](Client& client) {
            return std::make_unique<PryingLife>(client,
                gateway_options("rival.news", kGatewaysMachine, Reads::kInbox), draws_.next(),
                stage_.verdict());
        });
        return stage_.await(kPatience, [&process] {
            const auto* life = static_cast<const PryingLife*>(process.life());
            return about(process, life == nullptr ? "does not run" : life->missing());
        }) && stage_.run_for(milliseconds(300));
    }

    // ---- waiting

    [[nodiscard]] static std::string about(const SimProcess& process, const std::string& lack) {
        return lack.empty() ? lack : process.name() + " " + lack;
    }

    /// Waits until the desk's gateway is open, has no open order, and has read up to `index`.
    bool await_quiet(Desk& desk, std::uint64_t index = 0) {
        desk.conduct = {};
        return stage_.await(kPatience, [&desk, index] {
            const auto* life = static_cast<const DeskLife*>(desk.process->life());
            return about(*desk.process, life == nullptr ? "does not run" : life->missing(index));
        });
    }

    bool await_answer(Desk& desk) {
        desk.conduct = kUsual;
        return stage_.await(kPatience, [&desk, before = desk.answered] {
            return about(*desk.process, desk.answered > before ? "" : "gets no answer");
        });
    }

    void await_end(Desk& desk, EndReason reason, Duration bound) {
        const std::string expected(to_string(reason));
        const bool has_ended = stage_.await(bound, [&] {
            return about(
                *desk.process, desk.last_end == EndReason::kNone ? "has not ended with " + expected : "");
        });
        if (has_ended && desk.last_end != reason) {
            stage_.verdict().fail(about(*desk.process,
                "has ended with " + std::string(to_string(desk.last_end)) + " instead of " + expected));
        }
    }

    /// Runs the world, and fails if the steady gateway waits long for an answer meanwhile.
    bool run_undelayed(Duration duration) {
        for (const Instant end = stage_.now() + duration; stage_.now() < end;) {
            const auto missing = [this, before = steady_.answered] {
                return steady_.answered > before ? ""
                                                 : "a gateway that lags still delays the answers to another";
            };
            if (!stage_.await(milliseconds(500), missing)) {
                return false;
            }
        }
        return true;
    }

    void expect_nobody_gone(const std::string& although) {
        if (stage_.totals().gone > 0 || subject_.last_end != EndReason::kNone) {
            stage_.verdict().fail("the log has " + std::to_string(stage_.totals().gone) +
                                  " Gone events, and the last end of acme.desk is " +
                                  std::string(to_string(subject_.last_end)) + ", although " + although);
        }
    }

    void settle() {
        stage_.mend();
        if (!await_answer(steady_) || !await_answer(subject_) || !await_quiet(steady_) ||
            !await_quiet(subject_)) {
            return;
        }
        for (SimProcess* sharer : sharers_) {
            (void)stage_.await(kPatience, [sharer] {
                sharer->each_life([](SimProcess::Life& life) { life.stop(); });
                const auto* life = static_cast<const RequesterLife*>(sharer->life());
                const std::string lack = life == nullptr ? "it does not run" : life->missing();
                return about(*sharer, lack.empty() ? lack : "is not done: " + lack);
            });
        }
        const std::uint64_t end = stage_.inboxes().index();
        for (Desk* desk : desks()) {
            (void)await_quiet(*desk, end);
        }
        (void)stage_.await(kPatience, [this] {
            const bool is_judged = stage_.inboxes().is_judged() && stage_.requests().is_judged();
            return is_judged ? "" : "the log lacks something that a gateway was told";
        });
    }

    // ---- the scenes

    /// The leader drops the backlog after a second, and the gateway fetches it.
    void pause_reading() {
        const std::uint64_t fetches = stage_.totals().fetches;
        subject_.conduct = kDeaf;
        if (!run_undelayed(milliseconds(1'500)) || !await_quiet(subject_)) {
            return;
        }
        expect_nobody_gone("its pause was shorter than a session lasts");
        if (stage_.totals().fetches == fetches) {
            stage_.verdict().fail(
                "acme.desk has fetched nothing, so the leader has kept its backlog for 1.5 s");
        }
    }

    /// Its held batches count as signs of life until the leader has dropped the backlog and taken them.
    void stop_reading() {
        constexpr Duration kGoneWithin = kSessionTimeout + seconds(2);
        subject_.conduct = kDeaf;
        const Instant end = stage_.now() + kGoneWithin;
        while (stage_.totals().gone == 0 && run_undelayed(milliseconds(10))) {
            if (stage_.now() > end) {
                return stage_.verdict().fail("acme.desk has read nothing for " +
                                             base::duration_text(kGoneWithin) + ", and is not gone");
            }
        }
        subject_.conduct = kUsual;
        await_end(subject_, EndReason::kDeclaredGone, kPatience);
    }

    /// The leader holds its batches, and the keep-alives behind them, for longer than a session lasts.
    void read_slowly() {
        subject_.conduct = {
            .open_max = 64, .pause = {}, .wants_long = true, .poll_interval = milliseconds(200)};
        if (run_undelayed(kSessionTimeout + seconds(1)) && await_quiet(subject_)) {
            expect_nobody_gone("it has kept reading");
        }
    }

    /// The old gateway sends nothing, so only its inbox can tell it of the fence.
    void fence() {
        if (await_quiet(subject_)) {
            subject_.process->life()->stop();
            subject_.process->double_up();
            subject_.options.reads = reads_.any();
            subject_.conduct = kUsual;
            await_end(subject_, EndReason::kFenced, seconds(2));
        }
    }

    /// The leader's answer takes so long that a sharer repeats its opening.
    void open_from_afar() {
        if (!await_quiet(subject_)) {
            return;
        }
        for (int id = 0; id < kMembers; ++id) {
            stage_.net().set_faults(id, kGatewaysMachine, {.distance = milliseconds(270)});
        }
        add_sharer();
        const auto* sharer = sharers_.back();
        (void)stage_.await(kPatience, [sharer] {
            const auto* life = static_cast<const RequesterLife*>(sharer->life());
            return about(*sharer, life != nullptr && life->has_opened() ? "" : "is not open");
        });
    }

    /// A gateway misses the last messages to it. The next leader knows them only by its snapshot.
    void restart_from_snapshot() {
        if (!await_quiet(subject_)) {
            return;
        }
        for (int id = 0; id < kMembers; ++id) {
            stage_.net().cut(id, kGatewaysMachine, stage_.now() + kPatience);
        }
        (void)stage_.run_for(milliseconds(60));
        steady_.informs = nullptr;
        if (!await_quiet(steady_) || !take_snapshot()) {
            return;
        }
        stage_.kill_all(milliseconds(50));
        stage_.mend();
        if (stage_.await_leader() && await_answer(steady_)) {
            (void)await_quiet(subject_, stage_.inboxes().index());
        }
    }

    bool take_snapshot() {
        bool is_asked = false;
        return stage_.await(kPatience, [this, &is_asked] {
            if (const ClusterHost* leading = stage_.leader(); leading != nullptr && !is_asked) {
                is_asked =
                    leading->member()->operators().on_verb(cluster::OperatorVerb::kSnapshot, 0).has_value();
            }
            for (int id = 0; id < kMembers; ++id) {
                const cluster::Member* member = stage_.member(id).member();
                if (member == nullptr || member->snapshots().newest() <= 0) {
                    return "member " + std::to_string(id) + " has no snapshot";
                }
            }
            return std::string();
        });
    }

    /// All disks lose the log's tail, and no branch records that. The listener has written nothing, so only
    /// the check of its history can end it.
    void lose_tail() {
        std::vector<drivers::MemoryDisk> disks;
        disks.reserve(kMembers);
        for (int id = 0; id < kMembers; ++id) {
            disks.push_back(stage_.member(id).disk());
        }
        if (!stage_.run_for(milliseconds(100)) || !await_quiet(listener_, stage_.inboxes().index())) {
            return;
        }
        stage_.kill_all(milliseconds(100));
        for (int id = 0; id < kMembers; ++id) {
            stage_.member(id).disk() = std::move(disks[static_cast<std::size_t>(id)]);
        }
        for (SimProcess* process : {steady_.process, subject_.process, sharers_[0], sharers_[1]}) {
            process->die(milliseconds(100));
        }
        (void)stage_.run_for(milliseconds(50));  // The last packets arrive.
        stage_.on_tail_lost();
        await_end(listener_, EndReason::kOtherHistory, seconds(5));
    }

    /// A gateway dies with open orders. Its successor reads any kind, from its bookmark or from an index.
    void resume() {
        for (int i = 0; i < 4 && stage_.run_for(milliseconds(draws_.between(20, 100))); ++i) {
            subject_.process->die(milliseconds(draws_.between(20, 200)));
            GatewayOptions& options = subject_.options;
            options.reads = reads_.any();
            if (draws_.chance(0.4)) {
                options.from = 1 + draws_.below(options.bookmark->index);
                options.bookmark = draws_.chance(0.5) ? options.bookmark : std::nullopt;
            }
            (void)await_answer(subject_);
        }
    }

    void make_trouble() {
        for (int i = 0; i < 8 && stage_.run_for(milliseconds(draws_.between(50, 400))); ++i) {
            const Duration length = milliseconds(draws_.between(10, 300));
            const ClusterHost* leading = stage_.leader();
            const int member = leading != nullptr && draws_.chance(0.7)
                                   ? leading->id()
                                   : static_cast<int>(draws_.below(kMembers));
            Desk& desk = *desks()[draws_.below(desks().size())];
            switch (draws_.below(7)) {
                case 0:
                case 1: stage_.kill(member, length); break;
                case 2: stage_.net().cut(member, kGatewaysMachine, stage_.now() + length); break;
                case 3:
                    stage_.net().set_faults(member, kGatewaysMachine, {.loss = 0.05, .reorder = 0.05});
                    break;
                case 4: sharers_[draws_.below(sharers_.size())]->die(length); break;
                default:
                    desk.process->die(length);
                    desk.options.reads = reads_.any();
                    break;
            }
        }
    }

    const std::uint64_t seed_;
    const bool is_sealed_;
    base::Prng draws_;
    ReadsDraws reads_;
    Desk steady_;  // It shows whether the others are delayed, and makes the application write to the subject.
    Desk subject_;   // Most scenes happen to it.
    Desk listener_;  // It sends nothing, and gets published messages.
    std::vector<SimProcess*> sharers_;
    Stage stage_;
};

}  // namespace inboxes

RunResult run_inbox_world(std::uint64_t seed, bool verbose, SealedCounts* sealed) {
    return std::make_unique<inboxes::InboxWorld>(seed, verbose, sealed)->run();
}

}  // namespace fulmar::sim
