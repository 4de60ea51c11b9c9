/// The processes of overload_world.h: an application whose handler takes time, and callers that offer a load.
/// threads: one.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "sequencer/client/gateway/lasting_gateway.h"
#include "sequencer/client/replica/follower_core.h"
#include "tests/sim/inboxes/inbox_stage.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::sim::overload {

struct Job {
    std::uint64_t number = 0;
    Instant deadline;            ///< in the world's time
    std::int64_t publishes = 0;  ///< messages of 1,000 bytes
};

/// Checks that no request ends twice, and that a refused one is never executed.
class JobLedger {
  public:
    enum Fact : std::uint8_t { kEnded = 1, kRefused = 2, kExecuted = 4 };

    explicit JobLedger(Verdict& verdict) : verdict_(verdict) {}

    [[nodiscard]] std::uint64_t add() {
        facts_.push_back(0);
        return facts_.size() - 1;
    }
    void note(std::uint64_t number, Fact fact);

  private:
    Verdict& verdict_;
    std::vector<std::uint8_t> facts_;
};

/// What outlives the replicas of one application.
struct Worker {
    std::string name;
    Duration cost{};   ///< of a handler, on average
    Duration pause{};  ///< The next handler takes this much longer.
    std::int64_t executed = 0;
    std::int64_t late = 0;  ///< executed after their deadlines
    std::int64_t gone = 0;  ///< the sources that were declared gone
    SimProcess* process = nullptr;
};

class WorkerLife final : public SimProcess::Life, private Application {
  public:
    WorkerLife(
        Client& client, FollowerOptions options, Worker& worker, JobLedger& ledger, std::uint64_t seed);

    int poll(Instant now) override { return core_.poll(now); }
    [[nodiscard]] std::string end() const override { return core_.error() ? core_.error()->message : ""; }
    [[nodiscard]] bool is_live() const { return core_.is_live(); }

  private:
    void on_message(const Sequenced& message, Turn& turn) override;
    void on_source(const SequencerSource& /*source*/, SourceEvent event, Turn& /*turn*/) override {
        worker_.gone += event == SourceEvent::kGone ? 1 : 0;
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& /*writer*/, std::size_t /*bytes_wanted*/) override {
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> /*record*/, std::uint32_t /*version*/) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }

    Worker& worker_;
    JobLedger& ledger_;
    base::Prng draws_;
    SnapshotShelf::Files files_;
    Follower::Core core_;
};

/// A process with some requesters, which take the requests in turn.
class Callers final : public SimProcess::Life {
  public:
    struct Tally {
        std::int64_t answered = 0;
        std::int64_t refused = 0;
        std::int64_t timed_out = 0;
        std::int64_t published = 0;
        Duration longest{};          ///< from a request to its end
        Duration longest_silence{};  ///< between two answers
        Instant answered_at = Instant::never();
        std::string last_failure{};
    };

    Callers(Client& client, inboxes::Stage& stage, JobLedger& ledger)
        : client_(client), stage_(stage), ledger_(ledger) {}

    void add(RequesterOptions options);
    void close_all() { gateways_.clear(); }
    /// Makes requests from now on, one in each interval. An interval of 0 stops that.
    void offer(Duration interval);
    void ask(std::int64_t count, std::int64_t publishes = 0);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return end_; }
    [[nodiscard]] bool is_open() const;
    [[nodiscard]] std::int64_t open_requests() const { return open_; }

    Duration timeout = seconds(1);
    int tries = 1;
    sequencer::LastingGateway::Awaits awaits = sequencer::LastingGateway::Awaits::kAnswer;
    Tally tally;

  private:
    void ask_once(int tries_left, std::int64_t publishes);

    Client& client_;
    inboxes::Stage& stage_;
    JobLedger& ledger_;
    std::deque<sequencer::LastingGateway> gateways_;
    std::size_t asked_ = 0;
    std::size_t polled_ = 0;
    std::int64_t open_ = 0;
    Duration interval_{};
    Instant ask_at_;
    std::string end_;
};

}  // namespace fulmar::sim::overload
