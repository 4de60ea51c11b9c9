#include "tests/sim/overload/overload_stage.h"

#include <algorithm>

#include "base/units.h"
#include "tests/sim/history/history_lives.h"

namespace fulmar::sim::overload {
namespace {

constexpr Duration kSetUpTimeout = seconds(20);

cluster::MemberOptions with_sessions(std::size_t sessions_max) {
    cluster::MemberOptions member;
    member.sessions_max = sessions_max;
    member.segment_length = member.log_term_length;
    return member;
}

}  // namespace

OverloadStage::OverloadStage(const Options& options, std::uint64_t seed, bool verbose)
    : bank{"bank", options.cost},
      draws_(seed, 127),
      stage_({.seed = seed,
          .verbose = verbose,
          .gateway_machines = options.machines,
          .member = with_sessions(options.sessions_max),
          .allows_ends = false,
          .sealed = options.is_sealed ? &sealed_ : nullptr,
          .takes_time = true}) {
    stage_.mend();
}

RunResult OverloadStage::play(const std::function<void(OverloadStage&)>& scene) {
    try {
        await(kSetUpTimeout, "the newest level",
            [this] { return leader().state().history().level == cluster::kNewestLevel; });
        start(bank, inboxes::kServiceMachine);
        const raft::Term term = leader().consensus().term();
        scene(*this);
        at_most("elections", leader().consensus().term() - term, elections_);
        at_most("datagrams for gateways in a turn",
            static_cast<std::int64_t>(stage_.totals().datagrams_in_turn), 256);
        at_most("bytes for gateways in a turn", static_cast<std::int64_t>(stage_.totals().bytes_in_turn),
            1 << 20);
    } catch (const Failed&) {
        FULMAR_ASSERT(stage_.verdict().failed(), "a scene ends early only with a verdict");
    }
    RunResult result = stage_.result();
    result.counts.values = {
        static_cast<std::uint64_t>(bank.executed), static_cast<std::uint64_t>(bank.late), checked_};
    return result;
}

// ---- processes

void OverloadStage::start(Worker& worker, int machine) {
    worker.process = &stage_.add_inline(worker.name, machine, [this, &worker, machine](Client& client) {
        return std::make_unique<WorkerLife>(client,
            FollowerOptions{.sequencer = stage_.options_at(machine, worker.name),
                .replica = "a",
                .waits_for_cluster = true},
            worker, ledger_, draws_.next());
    });
    await_live(worker);
}

void OverloadStage::await_live(const Worker& worker) {
    await(kSetUpTimeout, "a live replica of " + worker.name, [&worker] {
        return worker.process->life() != nullptr &&
               static_cast<const WorkerLife*>(worker.process->life())->is_live();
    });
}

Callers& OverloadStage::open(const RequesterOptions& options, int machine, int gateways) {
    last_callers_ = &stage_.add(options.name, machine,
        [this](Client& client) { return std::make_unique<Callers>(client, stage_, ledger_); });
    await(
        kSetUpTimeout, "the driver of " + options.name, [this] { return last_callers_->life() != nullptr; });
    auto& callers = *static_cast<Callers*>(last_callers_->life());
    add_gateways(callers, options, machine, gateways);
    return callers;
}

void OverloadStage::add_gateways(Callers& callers, RequesterOptions options, int machine, int gateways) {
    const std::string name = options.name;
    options.application = options.application.empty() ? bank.name : options.application;
    for (int i = 0; i < gateways; ++i) {
        options.name = name + "-" + std::to_string(i);
        options.sequencer = stage_.options_at(machine, options.name);
        callers.add(options);
        (void)draws_.next();  // The pinned seeds count on this draw.
    }
    await(kSetUpTimeout, "the openings of " + name, [&callers] { return callers.is_open(); });
}

const cluster::Member& OverloadStage::leader() {
    if (!stage_.await_leader()) {
        throw Failed();
    }
    return *stage_.leader()->member();
}

void OverloadStage::replace_leader() {
    stage_.kill(leader().consensus().leader(), seconds(3));
    ++elections_;
    (void)leader();
}

void OverloadStage::command(const sequencer::ControlCommand& command) {
    command_ = sequencer_command(command, seconds(1));
    stage_.add("the operator", leader().consensus().leader(),
        [this](Client& client) { return std::make_unique<CommandLife>(client, command_); });
    run_for(milliseconds(500));
    command_.clear();
}

// ---- time and checks

void OverloadStage::run_for(Duration duration) {
    if (!stage_.run_for(duration)) {
        throw Failed();
    }
}

void OverloadStage::await(Duration bound, const std::string& what, const std::function<bool()>& is_done) {
    const Instant began = stage_.now();
    if (!stage_.await(bound, [&] { return is_done() ? "" : "the scene still awaits " + what; })) {
        throw Failed();
    }
    stage_.verdict().note("awaited " + what + " for " + base::duration_text(stage_.now() - began));
}

bool OverloadStage::shows(health::Kind kind) {
    return std::ranges::count(leader().layer()->troubles(), kind, &health::Trouble::kind) > 0;
}

std::string OverloadStage::says(health::Kind kind, const std::string& figure) {
    health::Troubles troubles = leader().layer()->troubles();
    const auto found = std::ranges::find(troubles, kind, &health::Trouble::kind);
    return found != troubles.end() ? found->figures[figure] : "";
}

void OverloadStage::check(bool holds, const std::string& text) {
    ++checked_;
    holds ? stage_.verdict().note(text) : stage_.verdict().fail(text);
}

void OverloadStage::at_most(const std::string& what, std::int64_t figure, std::int64_t bound) {
    check(figure <= bound,
        what + ": " + std::to_string(figure) + ", and the most allowed is " + std::to_string(bound));
}

void OverloadStage::at_most(const std::string& what, Duration figure, Duration bound) {
    at_most(what + ", in ms", figure.ns / milliseconds(1).ns, bound.ns / milliseconds(1).ns);
}

void OverloadStage::at_least(const std::string& what, std::int64_t figure, std::int64_t bound) {
    check(figure >= bound,
        what + ": " + std::to_string(figure) + ", and the least allowed is " + std::to_string(bound));
}

}  // namespace fulmar::sim::overload
