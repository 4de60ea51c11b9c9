/// Members that publish a feed, and a reader, each on a machine of the virtual world. The members' logs grow
/// by a script that all of them have, in place of a leader; what is committed is what the scenario says.
/// threads: one.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/log_messages.h"
#include "cluster_member/channels.h"
#include "cluster_member/requests/visit_server.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/leader/feed_publisher.h"
#include "sequencer/leader/feed_replays.h"
#include "sequencer/order/feed.h"
#include "sequencer/order/place_schema.h"
#include "tests/sim/node.h"
#include "tests/sim/world.h"
#include "tests/unit/cluster_log/log_rig.h"

namespace fulmar::scenario {

inline constexpr int kFeedIngressPort = 9001;

inline std::string endpoint_of(int node, int port) {
    return port::to_string(sim::SimNet::address_of(node)) + ":" + std::to_string(port);
}

/// The message with this number: of any length up to two fragments, and unlike its neighbours.
inline std::vector<std::byte> scripted(std::uint64_t number) {
    const std::uint64_t mixed = (number + 1) * 0x9e37'79b9'7f4a'7c15ULL;
    std::vector<std::byte> message(16 + (mixed >> 40) % (number % 16 == 0 ? 2'000 : 1'000));
    for (std::size_t i = 0; i < message.size(); ++i) {
        message[i] = static_cast<std::byte>(mixed >> (i % 8 * 8));
    }
    return message;
}

/// A process on a machine: its client of the media driver there.
inline std::unique_ptr<Client> connect_to(sim::Node& node) {
    ClientOptions options;
    options.dir = node.dir();
    options.driver_timeout = milliseconds(500);
    options.keepalive_interval = milliseconds(5);
    options.resource_linger = seconds(1);
    options.own_thread = false;
    auto connected = Client::try_connect(options, {&node.memory(), &node.clock()});
    return connected ? *std::move(connected) : nullptr;
}

class FeedMember final : public sim::Actor {
  public:
    FeedMember(sim::Node& node, cluster::MemberOptions options) : node_(node), options_(std::move(options)) {
        log_.options.term_length = options_.log_term_length;
        log_.options.segment_length = options_.segment_length;
        log_.options.stream_id = options_.log_stream_id;
        options_.on_error = [this](const Error& error) { errors.push_back(error.message); };
        REQUIRE(log_.start());
        log_.lead(1);
        log_.applied = [this] {
            return feed == nullptr ? log_.store->written()
                                   : std::min(log_.store->written(), feed->read_until());
        };
    }
    ~FeedMember() override {
        feed.reset();
        replays.reset();
        visits.reset();
        ingress_.reset();
    }

    int poll() override {
        if (client_ == nullptr) {
            client_ = connect_to(node_);
            if (client_ != nullptr) {
                ingress_ = std::make_unique<cluster::SubscriptionGroup>(*client_);
                ingress_->listen_on(
                    cluster::listen_channel(options_.find(options_.id)->ingress), options_.ingress_stream_id);
                feed =
                    std::make_unique<sequencer::FeedPublisher>(options_, *client_, log_.hub(), *log_.store);
                draw_new_key();
            }
            return 1;
        }
        const Instant now = node_.clock().now();
        int work = client_->poll(now) + write();
        log_.turn();
        const std::int64_t commit = std::min(log_.store->end(), commit_max);
        feed->set_leader(leader);
        work += publishes ? feed->poll(now, commit, &log_.source->image()) : 0;
        if (feed->position() > commit) {
            errors.push_back("the feed is ahead of what is committed");
        }
        work += ingress_->open() + ingress_->poll([&](Subscription& subscription) {
            return subscription.poll(
                [&](std::span<const std::byte> message, const Header&) { on_request(message); }, 10);
        });
        work += visits != nullptr ? visits->poll(now, leader) : 0;
        work += on_turn ? on_turn(now) : 0;
        return work + replays->poll(now, commit);
    }

    /// Begins its visits and replays anew, as a restart does.
    void draw_new_key() {
        replays.reset();
        visits.reset();
        const cluster::Secret draw{static_cast<std::byte>(options_.id), static_cast<std::byte>(++keys_)};
        visits = std::make_unique<cluster::VisitServer>(
            options_, *client_, draw, [this](cluster::Visit& visit) { on_visit(visit); });
        replays = std::make_unique<sequencer::FeedReplays>(
            options_, *client_, log_.hub(), *log_.store, visits->tickets());
    }

    /// Messages of the script that are to be in the log.
    std::uint64_t wanted = 0;
    int written_at_once = 1;
    bool publishes = true;       ///< false: it has no live feed, and only replays
    bool takes_requests = true;  ///< false: it begins no replay
    std::int64_t commit_max = INT64_MAX;
    raft::MemberId leader = raft::kNobody;
    std::vector<std::string> errors;
    std::vector<std::int64_t> ends;  ///< where each message of the script ends in its log
    std::unique_ptr<sequencer::FeedPublisher> feed;
    std::unique_ptr<sequencer::FeedReplays> replays;

    std::function<void(cluster::Visit&)> on_visit = [](cluster::Visit& visit) {
        // All logs have one script, so a reader's history always passes.
        if (sbe::Decoder<sequencer::CheckHistory>::decode(visit.request())) {
            visit.answer(cluster::encode_visit<sequencer::HistoryChecked>(
                [](auto&) {}, sbe::encoded_length<sequencer::HistoryChecked>));
        }
    };
    std::function<int(Instant)> on_turn;
    std::unique_ptr<cluster::VisitServer> visits;

    [[nodiscard]] cluster::MemberOptions& options() { return options_; }
    [[nodiscard]] cluster::test::LogRig& log() { return log_; }
    [[nodiscard]] bool has_written() const { return written_ >= wanted; }

  private:
    int write() {
        int messages = 0;
        while (written_ < wanted && messages < written_at_once && log_.source->offer(scripted(written_))) {
            ends.push_back(log_.source->position());
            ++written_;
            ++messages;
        }
        return messages;
    }
    void on_request(std::span<const std::byte> message) {
        if (!takes_requests) {
            return;
        }
        using Requests = sbe::Messages<sequencer::ReplayRequest, sequencer::ReplayStop>;
        const sbe::Error error =
            sbe::dispatch<Requests>(message, [&]<class M>(const sbe::Decoder<M>& request) {
                if constexpr (std::is_same_v<M, sequencer::ReplayRequest>) {
                    replays->on_request(request, message, {});
                } else {
                    replays->on_stop(request, {});
                }
            });
        CHECK(error.fault == sbe::Fault::kNone);
    }

    sim::Node& node_;
    cluster::MemberOptions options_;
    cluster::test::LogRig log_{1, 512 << 20};
    std::unique_ptr<Client> client_;
    std::unique_ptr<cluster::SubscriptionGroup> ingress_;
    std::uint64_t written_ = 0;
    int keys_ = 0;
};

/// Compares what it reads with the script. Each term's first message is its leader's.
class FeedAudience final : public sim::Actor {
  public:
    FeedAudience(sim::Node& node, sequencer::FeedReader::Options options, std::uint64_t seed)
        : node_(node), options_(std::move(options)), seed_(seed) {}
    ~FeedAudience() override { reader.reset(); }

    int poll() override {
        if (client_ == nullptr) {
            client_ = connect_to(node_);
            if (client_ != nullptr) {
                reader = std::make_unique<sequencer::FeedReader>(*client_, options_, seed_);
            }
            return 1;
        }
        const Instant now = node_.clock().now();
        const int work = client_->poll(now);
        if (is_held) {
            return work;
        }
        const auto handler = [&](std::span<const std::byte> message, std::int64_t position) {
            if (throws && std::exchange(thrown_at_, position) != position) {
                throw Thrown{};
            }
            return on_message(message, position, now);
        };
        try {
            return work + reader->poll(now, handler, messages_max);
        } catch (const Thrown&) {
            return 1;
        }
    }

    [[nodiscard]] Client& client() { return *client_; }
    /// Closes its subscriptions and its client. It must not be polled again.
    void close() {
        reader.reset();
        client_.reset();
    }

    int messages_max = 64;
    bool is_held = false;    ///< its client goes on, and it does not read
    bool throws = false;     ///< its handler throws once at each message
    std::uint64_t read = 0;  ///< messages of the script
    std::uint64_t wrong = 0;
    Duration longest_pause{};
    std::int64_t first_position = 0;  ///< behind it the script is known to begin
    std::unique_ptr<sequencer::FeedReader> reader;
    /// Is called after each message of the script, with its end.
    std::function<void(std::int64_t)> on_read = [](std::int64_t) {};

  private:
    struct Thrown {};

    bool on_message(std::span<const std::byte> message, std::int64_t position, Instant now) {
        if (position_ > 0) {
            longest_pause = std::max(longest_pause, now - read_at_);
        }
        read_at_ = now;
        wrong += position <= position_ ? 1 : 0;
        position_ = position;
        if (!sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(message)) {
            const std::vector<std::byte> expected = scripted(read++);
            wrong += std::equal(message.begin(), message.end(), expected.begin(), expected.end()) ? 0 : 1;
            on_read(position);
        }
        return true;
    }

    sim::Node& node_;
    sequencer::FeedReader::Options options_;
    const std::uint64_t seed_;
    std::unique_ptr<Client> client_;
    std::int64_t position_ = 0;
    std::int64_t thrown_at_ = 0;
    Instant read_at_;
};

class FeedStage {
  public:
    /// What the simulator's profile `feeds` chooses otherwise than the scenarios.
    struct Setting {
        std::uint64_t seed = 1;
        int other_machines = 1;  ///< These have no member.
        sim::Threading threading = sim::Threading::kShared;
        sim::Scheduler::Pace pace{microseconds(2), microseconds(200)};
        bool verbose = false;
    };

    /// `silence`: how long streams outlive it.
    explicit FeedStage(int members, std::int32_t term_length = 4 * 1024 * 1024,
        Duration silence = milliseconds(60), std::optional<Duration> timer_interval = {})
        : FeedStage(Setting{}, members, term_length, silence, timer_interval) {}
    FeedStage(const Setting& setting, int members, std::int32_t term_length, Duration silence,
        std::optional<Duration> timer_interval = {})
        : pace_(setting.pace),
          verdict_(time_, setting.verbose),
          plan_(sim::base_plan(setting.seed)),
          net_({.hosts = members + setting.other_machines}, setting.seed, time_, trace_, counts),
          scheduler_(setting.seed, time_, net_) {
        for (int i = 0; i < members + setting.other_machines; ++i) {
            sim::NodeOptions node;
            node.driver = plan_.driver;
            node.driver.timer_interval = timer_interval.value_or(plan_.driver.timer_interval);
            node.driver.publication_connection_timeout = silence;
            node.driver.image_liveness_timeout = std::max(silence, plan_.driver.image_liveness_timeout);
            if (const agent::DriverOptions usual; silence > usual.publication_connection_timeout) {
                // Such a long timeout is for slow links, which the short intervals would fill.
                node.driver.heartbeat_interval = usual.heartbeat_interval;
                node.driver.status_message_timeout = usual.status_message_timeout;
            }
            node.clock_origin = seconds(1 + i);
            node.threading = setting.threading;
            node.pace = pace_;
            node.seed = 1'000 * (static_cast<std::uint64_t>(i) + 1);
            nodes_.push_back(std::make_unique<sim::Node>(i, node, time_, scheduler_, net_, verdict_, counts));
            nodes_.back()->start();
        }
        cluster::MemberOptions options;
        options.log_term_length = options.segment_length = term_length;
        for (int i = 0; i < members; ++i) {
            options.members.push_back({.id = i,
                .ingress = endpoint_of(i, kFeedIngressPort),
                .feed = endpoint_of(i, kFeedIngressPort + sequencer::kFeedPortOffset)});
            endpoints_ += (i == 0 ? "" : ",") + std::to_string(i) + "=" + options.members.back().ingress;
        }
        for (int i = 0; i < members; ++i) {
            options.id = i;
            member_list.push_back(
                std::make_unique<FeedMember>(*nodes_[static_cast<std::size_t>(i)], options));
            member_ids_.push_back(scheduler_.add(*member_list.back(), pace_));
        }
    }

    /// One more reader on the last machine.
    FeedAudience& listen(std::int64_t position = 0, bool spares_leader = false) {
        return listen_at(nodes_.size() - 1, position, spares_leader);
    }
    /// One more reader that has the media driver of this machine.
    FeedAudience& listen_at(std::size_t node, std::int64_t position = 0, bool spares_leader = false) {
        audiences_.push_back(std::make_unique<FeedAudience>(*nodes_[node],
            sequencer::FeedReader::Options{.members = endpoints_,
                .channel = "aeron:udp?endpoint=" + endpoint_of(static_cast<int>(node), 0),
                .position = position,
                .spares_leader = spares_leader,
                .prefers_leader = prefers_leader},
            reader_seed));
        audience_ids_.push_back(scheduler_.add(*audiences_.back(), pace_));
        return *audiences_.back();
    }
    /// The reader ends for good. One that is killed leaves its subscriptions to its driver.
    void dismiss(FeedAudience& audience, bool is_killed = false) {
        for (std::size_t i = 0; i < audiences_.size(); ++i) {
            if (audiences_[i].get() == &audience) {
                scheduler_.pause(audience_ids_[i], Instant::never());
            }
        }
        if (!is_killed) {
            audience.close();
        }
    }
    void write(std::uint64_t messages) {
        for (const auto& member : member_list) {
            member->wanted += messages;
        }
    }
    [[nodiscard]] FeedMember& member(std::size_t index) { return *member_list[index]; }
    [[nodiscard]] const std::string& endpoints() const { return endpoints_; }
    /// Returns the machine that has no member.
    [[nodiscard]] sim::Node& last_node() { return *nodes_.back(); }
    [[nodiscard]] sim::Node& node(std::size_t index) { return *nodes_[index]; }
    [[nodiscard]] sim::Verdict& verdict() { return verdict_; }
    [[nodiscard]] const sim::Trace& trace() const { return trace_; }
    [[nodiscard]] std::uint64_t steps() const { return scheduler_.steps(); }
    /// Runs a process that ends before the stage does, and after its last run.
    void add(sim::Actor& process) { (void)scheduler_.add(process, pace_); }
    [[nodiscard]] sim::SimNet& net() { return net_; }
    [[nodiscard]] Instant now() const { return time_.now; }

    /// Driver and process stand still.
    void pause(std::size_t node, Duration duration) {
        for (const sim::Scheduler::Id agent : nodes_[node]->agents()) {
            scheduler_.pause(agent, time_.now + duration);
        }
        const std::vector<sim::Scheduler::Id> processes =
            node < member_ids_.size() ? std::vector{member_ids_[node]} : audience_ids_;
        for (const sim::Scheduler::Id process : processes) {
            scheduler_.pause(process, time_.now + duration);
        }
    }
    /// Its driver goes on.
    void pause_member(std::size_t node, Duration duration) {
        scheduler_.pause(member_ids_[node], time_.now + duration);
    }
    void kill(std::size_t node) {
        scheduler_.pause(member_ids_[node], Instant::never());
        nodes_[node]->crash();
    }
    void run_for(Duration duration) {
        (void)run_until([] { return false; }, duration);
    }
    bool run_until(const std::function<bool()>& done, Duration bound) {
        const Instant end = time_.now + bound;
        while (!done()) {
            if (time_.now >= end) {
                return false;
            }
            const Instant next = std::min(end, time_.now + microseconds(200));
            while (scheduler_.step(next)) {
            }
            REQUIRE_MESSAGE(!verdict_.failed(), verdict_.what());
        }
        return true;
    }

  private:
    const sim::Scheduler::Pace pace_;
    sim::WorldTime time_;
    sim::Trace trace_;

  public:
    sim::Counts counts;
    bool prefers_leader = false;    ///< of the next reader
    std::uint64_t reader_seed = 7;  ///< for the next reader; it selects the session ids of its replays

  private:
    sim::Verdict verdict_;
    sim::WorldPlan plan_;
    sim::SimNet net_;
    sim::Scheduler scheduler_;
    std::vector<std::unique_ptr<sim::Node>> nodes_;
    std::string endpoints_;

  public:
    std::vector<std::unique_ptr<FeedMember>> member_list;

  private:
    std::vector<sim::Scheduler::Id> member_ids_;
    std::vector<std::unique_ptr<FeedAudience>> audiences_;
    std::vector<sim::Scheduler::Id> audience_ids_;
};

}  // namespace fulmar::scenario
