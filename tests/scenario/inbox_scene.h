/// A sequencer in virtual time whose gateways get their inboxes. The application runs beside a follower, so
/// the clients' machine has only gateways.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <doctest/doctest.h>

#include "cluster/visit_schema.h"
#include "sequencer/leader/order_layer.h"
#include "sequencer/order/place_schema.h"
#include "tests/scenario/inbox_desk.h"
#include "tests/scenario/sequencer_stage.h"
#include "wire/frame.h"

namespace fulmar::scenario {

/// Counts on the network, so that it depends on nobody's own account.
class InboxTraffic final : public sim::PacketObserver {
  public:
    std::uint64_t fetches = 0;   ///< ReadInbox requests. Only they make a member read files for an inbox.
    std::uint64_t openings = 0;  ///< open requests from the clients' machine
    std::int64_t bytes_to_clients = 0;

    void on_sent(int host, const port::Endpoint& /*source*/, const port::Endpoint& /*to*/,
        std::span<const std::byte> bytes) override {
        constexpr auto kHeader = static_cast<std::size_t>(wire::kDataHeaderLength);
        while (bytes.size() > kHeader) {
            const wire::DataHeader header = wire::read_data_header(bytes.data());
            const auto length = static_cast<std::size_t>(header.frame_length);
            if (header.type != wire::FrameType::kData || length <= kHeader || length > bytes.size()) {
                return;
            }
            const auto message = bytes.subspan(kHeader, length - kHeader);
            if (header.stream_id == cluster::kVisitRequestStream) {
                const auto visit = sbe::Decoder<cluster::VisitRequest>::decode(message);
                fetches +=
                    visit && sbe::Decoder<sequencer::ReadInbox>::decode(visit->data<"request">()) ? 1U : 0U;
            } else if (host == SequencerStage::kClients && sbe::Decoder<sequencer::Opened>::decode(message)) {
                ++openings;
            }
            bytes = bytes.subspan(
                std::min(bytes.size(), static_cast<std::size_t>(wire::align_frame(header.frame_length))));
        }
    }
    void on_arrived(int host, port::PacketQueue& /*queue*/, std::span<const std::byte> bytes) override {
        bytes_to_clients += host == SequencerStage::kClients ? std::ssize(bytes) : 0;
    }
};

struct InboxSetup {
    Duration session_timeout = seconds(10);
    Duration sync = milliseconds(1);
    sim::Scheduler::Pace pace{microseconds(20), milliseconds(2)};
    std::int32_t log_term_length = 256 * 1024;  ///< A segment is as long.
    std::int64_t log_max = sequencer::LeaderOptions{}.log_max;
    bool has_application = true;
};

class InboxScene : public SequencerStage {
  public:
    explicit InboxScene(const InboxSetup& setup = {})
        : SequencerStage(setup.sync, setup.session_timeout, setup.pace, quiet_driver(),
              [&setup](cluster::MemberOptions& options) {
                  options.election_timeout = milliseconds(120);
                  options.heartbeat_interval = milliseconds(25);
                  options.log_term_length = options.segment_length = setup.log_term_length;
                  sequencer::install(options, {.log_max = setup.log_max, .recovery_time = seconds(10)});
              }),
          beside((leader() + 1) % kMembers) {
        net.set_observer(&traffic);
        if (setup.has_application) {
            (void)start(beside, [this](Client& client) {
                auto life = std::make_unique<Switchboard>(
                    client, FollowerOptions{.sequencer = options_at(beside), .replica = "a"});
                board = life.get();
                return life;
            });
            REQUIRE(run_until([this] { return board != nullptr && board->core.is_live(); }, seconds(5)));
        }
    }
    ~InboxScene() { net.set_observer(nullptr); }

    /// Starts a process whose life is made of its client and these options.
    template <class Life, class Options>
    Life& launch(int machine, const Options& options) {
        const Started started =
            start(machine, [options](Client& client) { return std::make_unique<Life>(client, options); });
        REQUIRE(run_until([&] { return started.process.life() != nullptr; }, seconds(5)));
        return static_cast<Life&>(*started.process.life());
    }
    /// The desk reads its inbox, unless the options say otherwise.
    Desk& start_desk(GatewayOptions options, int machine = kClients) {
        options.sequencer = options.sequencer.members.empty() ? options_at(machine) : options.sequencer;
        options.reads = options.reads == Reads::kDefault ? Reads::kInbox : options.reads;
        return launch<Desk>(machine, options);
    }
    void await_open(const Desk& desk) {
        const auto is_confirmed = [&] { return desk.is_open && desk.core->writer().is_confirmed(); };
        (void)run_until([&] { return is_confirmed() || desk.core->error(); }, seconds(8));
        REQUIRE_MESSAGE(is_confirmed(), (desk.core->step() + "; " + desk.trouble()));
    }
    Desk& open(GatewayOptions options = {.name = "desk"}, int machine = kClients) {
        Desk& desk = start_desk(std::move(options), machine);
        await_open(desk);
        return desk;
    }
    /// Closes the gateway, and returns its last bookmark.
    Bookmark close(Desk& desk) {
        const Bookmark bookmark = desk.core->bookmark();
        const SourceId id = desk.id();
        desk.core.reset();
        REQUIRE(run_until([&] { return order().find(id)->is_gone; }, seconds(1)));
        return bookmark;
    }

    /// Waits until one of the desk's numbers has reached `count`. The desk must have got nothing wrong.
    void await(
        const Desk& desk, std::uint64_t Desk::*number, std::uint64_t count, Duration bound = seconds(10)) {
        (void)run_until([&] { return desk.*number >= count || desk.core->error(); }, bound);
        REQUIRE(desk.trouble() == "");
        REQUIRE(desk.*number == count);
    }
    /// Waits until the desk has had all its requests and their answers.
    void settle(const Desk& desk, Duration bound = seconds(10)) {
        await(desk, &Desk::own, desk.wanted, bound);
        await(desk, &Desk::answered, board != nullptr ? desk.wanted : 0, bound);
    }
    /// Waits until the desk ends, and returns why. It must have got nothing wrong.
    std::string_view end_of(const Desk& desk, Duration bound) {
        (void)run_until([&] { return desk.core->error().has_value(); }, bound);
        CHECK(desk.fault == "");
        return to_string(desk.end_reason());
    }

    [[nodiscard]] cluster::Layer& layer(int id) const {
        return const_cast<cluster::Layer&>(*member(id).layer());
    }
    /// The order as the leader has applied it.
    [[nodiscard]] const sequencer::OrderState& order() const {
        const int id = leader();
        REQUIRE(id >= 0);
        return static_cast<const sequencer::OrderLayer&>(layer(id)).applied();
    }
    [[nodiscard]] std::uint64_t answers_in_order() const { return order().find("board")->sequence; }

    /// Nothing from the members reaches the clients' machine, until net.mend().
    void deafen_clients() {
        for (int id = 0; id < kMembers; ++id) {
            net.cut(id, kClients, now() + seconds(60));
        }
    }
    /// Deafens the clients, and has so many requests answered. They must fit into the window of a stream.
    void miss(Desk& desk, std::uint64_t count, std::size_t length = 64) {
        const std::uint64_t answers = answers_in_order() + count;
        deafen_clients();
        desk.ask(count, length);
        REQUIRE(run_until([&] { return answers_in_order() == answers; }, seconds(1)));
    }
    /// What the leader has not got across yet is lost with it.
    void replace_leader() {
        REQUIRE(leader() != beside);
        host(leader()).kill(std::nullopt);
        await_leader();
    }
    /// No member has recent events in memory afterwards. Returns the former leader, which stays down.
    int restart_two_from_snapshots() {
        const int former = leader();
        const int third = kMembers - former - beside;
        const std::int64_t missed_until = member(former).state().position();
        REQUIRE(member(former).operators().on_verb(cluster::OperatorVerb::kSnapshot, raft::kNobody));
        const auto has_snapshot = [&](int id) { return member(id).snapshots().newest() >= missed_until; };
        REQUIRE(run_until([&] { return has_snapshot(beside) && has_snapshot(third); }, seconds(2)));
        kill_members();
        host(beside).start();
        host(third).start();
        await_leader();
        return former;
    }
    void await_leader() {
        REQUIRE(run_until([this] { return leader() >= 0; }, seconds(5)));
    }
    void kill_members() {
        for (int id = 0; id < kMembers; ++id) {
            host(id).kill(std::nullopt);
        }
    }

    const int beside;  ///< the machine of the application, whose member does not lead at first
    Switchboard* board = nullptr;
    InboxTraffic traffic;

  private:
    /// A scene's cost is its idle polls and heartbeats. A driver also has room for a hundred clients.
    static agent::DriverOptions quiet_driver() {
        agent::DriverOptions driver = sim::base_plan(1).driver;
        for (Duration* each : {&driver.client_liveness_timeout, &driver.image_liveness_timeout,
                 &driver.publication_linger_timeout, &driver.publication_unblock_timeout,
                 &driver.publication_connection_timeout, &driver.status_message_timeout,
                 &driver.setup_interval, &driver.heartbeat_interval, &driver.flow_control_receiver_timeout,
                 &driver.untethered_window_limit_timeout, &driver.untethered_resting_timeout,
                 &driver.timer_interval, &driver.driver_timeout, &driver.stall_threshold}) {
            *each = *each * 6;
        }
        driver.untethered_linger_timeout = milliseconds(60);
        driver.nak_retry = milliseconds(5);
        driver.cnc_lengths.to_driver = 1024 * 1024 + layout::kRingTrailerLength;
        driver.cnc_lengths.to_clients = 1024 * 1024 + layout::kBroadcastTrailerLength;
        driver.cnc_lengths.counter_values = 2 * 1024 * 1024;
        driver.cnc_lengths.counter_metadata =
            driver.cnc_lengths.counter_values * layout::kCounterMetadataRatio;
        return driver;
    }
};

}  // namespace fulmar::scenario
