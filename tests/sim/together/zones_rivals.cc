// A zone serves beside the cluster that the oracle follows: the old one, or a third that has taken over too.
#include <algorithm>
#include <string>
#include <utility>

#include "tests/sim/together/zones_world.h"

namespace fulmar::sim {

ZoneClients& ZonesWorld::run_apart(int zone) {
    given_up_ = hosts_of(zone);
    SequencerOptions reach = options_of("a client apart");
    reach.members.clear();
    for (const ClusterHost* host : given_up_) {
        net_.cut(host->id(), clients_machine(), time_.now + kForEver);
        net_.cut(clients_machine(), host->id(), time_.now + kForEver);
        reach.members += (reach.members.empty() ? "" : ",") + std::to_string(host->id()) + "=" +
                         member_options_.find(host->id())->ingress;
    }
    ClusterHost& beside = *given_up_.front();
    reach.channel = "aeron:udp?endpoint=" + port::to_string(SimNet::address_of(beside.id())) + ":0";
    ZoneClients& clients = clients_apart_.emplace_back(verdict_);
    const TallyLife::Home& model = replicas_.front().home;
    clients.replica = {.application = model.application,
        .options = {.sequencer = reach, .replica = "apart"},
        .build = model.build,
        .has_running_hash = model.has_running_hash};
    clients.gateway.sequencer = reach;
    clients.gateway.name = "till";
    clients.processes = {&add("replica apart", beside.node(),
                             [&clients](Client& client) {
                                 return std::make_unique<TallyLife>(
                                     client, clients.replica, clients.unjudged, clients.counts);
                             }),
        &add("till", beside.node(), [&clients](Client& client) {
            return std::make_unique<TillLife>(client, clients.gateway, clients.answers);
        })};
    return clients;
}

std::uint64_t ZonesWorld::watch_answers(const ZoneClients& clients) {
    run_for(milliseconds(200));  // Some may be on their way.
    const std::uint64_t before = clients.answers;
    run_for(milliseconds(500));
    return clients.answers - before;
}

void ZonesWorld::switch_off_apart() {
    for (SimProcess* process : clients_apart_.back().processes) {
        process->die(kForEver);
    }
    for (ClusterHost* host : std::exchange(given_up_, {})) {
        kill(*host, kForEver, false);
    }
    net_.mend();
}

void ZonesWorld::meet_rival() {
    has_trouble_ = false;
    observer_->die(kForEver);
    end_seeker_->die(kForEver);
    ClusterHost& rival = *hosts_of(kRivalZone).front();
    list_all_hosts(rival);
    await("the new zone has a leader", [this] { return leader() != nullptr; });
    if (verdict_.failed()) {
        return;
    }
    operator_client::TakeoverView in_sight = view_of(kRivalZone);
    in_sight.far.push_back(look_at(*leader()));
    if (next_takeover_step(in_sight).kind != operator_client::TakeoverChoice::Kind::kRefuse) {
        return verdict_.fail("a takeover begins although it sees a member that has given its zone up");
    }

    verdict_.note("the third zone takes over too");
    cut_line([](raft::MemberId id) { return zone_of(id) == kRivalZone; }, kForEver);
    const ZoneClients& clients = run_apart(kRivalZone);
    (void)run_takeovers(kRivalZone, [&](const auto& choice) { (void)branch_log(rival, choice.step.kept); });
    await("the third zone answers", [&clients] { return clients.answers > 0; });
    await_service();

    verdict_.note("the two clusters hear each other");
    net_.mend();
    net_.cut(rival.id(), clients_machine(), time_.now + kForEver);
    net_.cut(clients_machine(), rival.id(), time_.now + kForEver);
    run_for(seconds(1));
    const auto check_at_most_one = [&] {
        const std::uint64_t before = oracle_.last_input();
        if (watch_answers(clients) > 0 && oracle_.last_input() > before) {
            verdict_.fail("two clusters of one history hear each other, and both answer");
        }
    };
    check_at_most_one();
    const auto is_superseded = [](const ClusterHost* host) {
        return host != nullptr && host->member() != nullptr && host->member()->health().has_rival;
    };
    await("both have suspended themselves", [&] { return is_superseded(&rival) && is_superseded(leader()); });
    result_.count(HistoryCount::kRivalsSuspended);

    operation_ = [this](cluster::Member& leading) {
        note_refusal(leading.state().is_suspended()
                         ? leading.operators().on_verb(cluster::OperatorVerb::kResume, 0)
                         : Done{});
    };
    await_service();
    operation_ = nullptr;
    run_for(milliseconds(300));
    if (cluster::Member* other = rival.member()) {
        note_refusal(other->operators().on_verb(cluster::OperatorVerb::kResume, 0));
    }
    check_at_most_one();
    switch_off_apart();
    has_trouble_ = true;
}

}  // namespace fulmar::sim
