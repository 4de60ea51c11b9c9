/// A whole sequencer in virtual time: three members whose syncs take a fixed time, and a machine for clients.
/// threads: one.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "fulmar/sequencer.h"
#include "sequencer/leader/options.h"
#include "sequencer/order/feed.h"
#include "tests/sim/cluster_host.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/world.h"

namespace fulmar::scenario {

class SequencerStage {
  public:
    static constexpr int kMembers = 3;
    static constexpr int kClients = kMembers;  ///< the number of their machine
    static constexpr sim::Scheduler::Pace kPace{microseconds(2), microseconds(50)};

    /// `adjust` changes the options of all members.
    explicit SequencerStage(Duration sync, Duration session_timeout = seconds(10),
        sim::Scheduler::Pace pace = kPace, const agent::DriverOptions& driver = sim::base_plan(1).driver,
        const std::function<void(cluster::MemberOptions&)>& adjust = {})
        : pace_(pace) {
        for (int i = 0; i <= kMembers; ++i) {
            sim::NodeOptions node{.driver = driver,
                .threading = sim::Threading::kShared,
                .clock_origin = seconds(1 + i),
                .pace = pace_,
                .seed = 1'000 * (static_cast<std::uint64_t>(i) + 1)};
            nodes_.push_back(std::make_unique<sim::Node>(i, node, time_, scheduler_, net, verdict_, counts_));
            nodes_.back()->start();
        }
        sim::ClusterHostOptions options{
            .make_services = [] { return std::vector<std::unique_ptr<ClusterService>>(); },
            .sync_most = sync,
            .sync_least = sync};
        options.member.session_timeout = session_timeout;
        options.member.log_term_length = 256 * 1024;
        options.member.segment_length = 1024 * 1024;
        sequencer::install(options.member, {.recovery_time = seconds(10)});
        for (int i = 0; i < kMembers; ++i) {
            options.member.members.push_back({.id = i,
                .ingress = endpoint(i, kPort),
                .consensus = endpoint(i, kPort + 1),
                .log = endpoint(i, kPort + 2),
                .catchup = endpoint(i, kPort + 3),
                .feed = endpoint(i, kPort + sequencer::kFeedPortOffset)});
            members_ += (i == 0 ? "" : ",") + std::to_string(i) + "=" + endpoint(i, kPort);
        }
        if (adjust) {
            adjust(options.member);
        }
        member_options_ = options.member;
        for (int i = 0; i < kMembers; ++i) {
            options.member.id = i;
            hosts_.push_back(std::make_unique<sim::ClusterHost>(node(i), options, i + 1, verdict_));
            hosts_.back()->start();
            (void)scheduler_.add(*hosts_.back(), pace_);
        }
        REQUIRE(run_until([this] { return leader() >= 0 && member(leader()).has_ring(); }, seconds(5)));
    }
    ~SequencerStage() {
        processes_.clear();
        hosts_.clear();
    }
    SequencerStage(const SequencerStage&) = delete;
    SequencerStage& operator=(const SequencerStage&) = delete;

    /// Returns the serving member of the latest term, or -1.
    [[nodiscard]] int leader() const {
        int found = -1;
        for (int i = 0; i < kMembers; ++i) {
            const cluster::Member* each = hosts_[static_cast<std::size_t>(i)]->member();
            if (each != nullptr && each->is_serving() &&
                (found < 0 || each->consensus().term() > member(found).consensus().term())) {
                found = i;
            }
        }
        return found;
    }
    [[nodiscard]] cluster::Member& member(int id) const {
        return *hosts_[static_cast<std::size_t>(id)]->member();
    }
    [[nodiscard]] sim::ClusterHost& host(int id) const { return *hosts_[static_cast<std::size_t>(id)]; }
    [[nodiscard]] sim::Node& node(int machine) { return *nodes_[static_cast<std::size_t>(machine)]; }
    [[nodiscard]] const cluster::MemberOptions& member_options() const { return member_options_; }
    [[nodiscard]] SequencerOptions options_at(int machine, int port = 0) const {
        return {.members = members_, .channel = "aeron:udp?endpoint=" + endpoint(machine, port)};
    }
    [[nodiscard]] Instant now() const { return time_.now; }
    [[nodiscard]] Instant clock_of(int machine) { return node(machine).clock().now(); }

    struct Started {
        sim::SimProcess& process;
        sim::Scheduler::Id id;
    };
    Started start(int machine, sim::SimProcess::Begin begin) {
        processes_.push_back(
            std::make_unique<sim::SimProcess>(node(machine), time_, "process", std::move(begin)));
        return {*processes_.back(), scheduler_.add(*processes_.back(), pace_)};
    }
    /// Returns a client for calls that wait. Time passes while they do.
    [[nodiscard]] std::unique_ptr<Client> connect(int machine) {
        const ClientOptions options{.dir = node(machine).dir(), .own_thread = false, .on_wait = [this] {
                                        run_for(microseconds(50));
                                    }};
        return Client::try_connect(options, {&node(machine).memory(), &node(machine).clock()}).value();
    }
    /// The leader removes this member, whose process ends at once afterwards.
    void remove(int id) {
        run_for(seconds(1));  // The leader must have heard that the others are sound.
        const Status taken = member(leader()).operators().on_verb(cluster::OperatorVerb::kRemove, id);
        REQUIRE_MESSAGE(taken, (taken ? std::string() : taken.error().message));
        const auto is_removed = [&] {
            return leader() >= 0 && member(leader()).consensus().membership().find(id) == nullptr;
        };
        REQUIRE(run_until(is_removed, seconds(5)));
        hosts_[static_cast<std::size_t>(id)]->kill(std::nullopt);
    }
    /// Returns the entry of one member in a program's list.
    [[nodiscard]] static std::string listing_of(int id) {
        return std::to_string(id) + "=" + endpoint(id, kPort);
    }
    /// The machine's shared memory gives no further page.
    void fill_memory(int machine) { node(machine).memory().set_space_max(0); }
    void end_processes() { processes_.clear(); }
    void pause(const Started& started, Duration duration) {
        scheduler_.pause(started.id, time_.now + duration);
    }
    /// The other members hear nothing from this one.
    void silence(int id, Duration duration) {
        for (int other = 0; other < kMembers; ++other) {
            if (other != id) {
                net.cut(id, other, time_.now + duration);
            }
        }
    }

    void run_for(Duration duration) {
        (void)run_until([] { return false; }, duration);
    }
    bool run_until(const std::function<bool()>& is_done, Duration bound) {
        for (const Instant end = time_.now + bound; !is_done();) {
            if (time_.now >= end) {
                return false;
            }
            for (const Instant next = time_.now + microseconds(50); scheduler_.step(next);) {
            }
            REQUIRE_MESSAGE(!verdict_.failed(), verdict_.what());
        }
        return true;
    }

  private:
    static constexpr int kPort = 9001;

    [[nodiscard]] static std::string endpoint(int machine, int port) {
        return port::to_string(sim::SimNet::address_of(machine)) + ":" + std::to_string(port);
    }

    const sim::Scheduler::Pace pace_;
    sim::WorldTime time_;
    sim::Trace trace_;
    sim::Counts counts_;
    sim::Verdict verdict_{time_, false};

  public:
    sim::SimNet net{{.hosts = kMembers + 1}, 1, time_, trace_, counts_};

  private:
    sim::Scheduler scheduler_{1, time_, net};
    std::vector<std::unique_ptr<sim::Node>> nodes_;
    std::vector<std::unique_ptr<sim::ClusterHost>> hosts_;
    std::vector<std::unique_ptr<sim::SimProcess>> processes_;
    std::string members_;
    cluster::MemberOptions member_options_;
};

}  // namespace fulmar::scenario
