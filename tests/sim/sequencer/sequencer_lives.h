/// What the processes beside a simulated sequencer do: gateways, replicas of an application, and observers of
/// the log itself.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/replica/follower_core.h"
#include "tests/sim/sequencer/sequencer_engine.h"
#include "tests/sim/sequencer/sequencer_oracle.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::sim {

/// Brings messages in, one after another and now and then many at once, and hears what becomes of them.
class GatewayLife final : public SimProcess::Life {
  public:
    struct Options {
        GatewayOptions gateway;
        Duration pause{};            ///< between two messages
        std::size_t length_max = 0;  ///< of a message
    };

    GatewayLife(Client& client, Options options, std::uint64_t seed, SequencerOracle& oracle);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override;
    void stop() override { is_stopping_ = true; }

    /// What is missing of what it should have heard by now; empty: nothing.
    [[nodiscard]] std::string missing() const;

  private:
    void send();
    void on_message(const Sequenced& message);

    const Options options_;
    SequencerOracle& oracle_;
    base::Prng draws_;
    Gateway::Core core_;
    InboxWitness witness_{oracle_.inboxes(), core_, options_.gateway};
    bool is_begun_ = false;
    bool is_stopping_ = false;
    Instant next_send_;
    std::uint64_t sent_ = 0;
    std::uint64_t heard_ = 0;
    std::uint64_t answered_ = 0;
};

class ReplicaLife final : public SimProcess::Life {
  public:
    /// differs_from: of its engine.
    ReplicaLife(Client& client, const std::string& who, FollowerOptions options, SnapshotShelf::Files& files,
        std::uint64_t differs_from, SequencerOracle& oracle, sequencer::VersionRange build = {1, 1});

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return core_.error() ? core_.error()->message : ""; }
    /// Leaves a snapshot to its next life.
    void close() { core_.close(); }
    [[nodiscard]] std::uint64_t index() const { return core_.index(); }
    [[nodiscard]] bool is_live() const { return core_.is_live(); }
    [[nodiscard]] bool is_ahead() const { return core_.services().ahead_of.has_value(); }
    [[nodiscard]] std::uint64_t timers() const { return engine_.timers(); }
    [[nodiscard]] const Findings* findings() const { return core_.findings("engine"); }

  private:
    SnapshotShelf::Files& files_;
    SequencerOracle& oracle_;
    bool has_loaded_ = false;
    SequencerEngine engine_;
    Follower::Core core_;
};

/// Reads the log itself, from an entry on that was read before.
class ObserverLife final : public SimProcess::Life {
  public:
    ObserverLife(Client& client, std::string who, const sequencer::FeedReader::Options& options,
        std::size_t entry, std::uint64_t seed, SequencerOracle& oracle);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return feed_.error() ? feed_.error()->message : ""; }
    [[nodiscard]] std::int64_t position() const { return feed_.position(); }
    [[nodiscard]] const sequencer::FeedReader::Counts& counts() const { return feed_.counts(); }

  private:
    const std::string who_;
    SequencerOracle& oracle_;
    std::size_t entry_;
    sequencer::FeedReader feed_;
};

}  // namespace fulmar::sim
