/// An operator of a simulated sequencer: switches versions, skips messages, promotes standbys, has replicas
/// store snapshots, and lets an application go on that is held.
/// threads: one.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/prng.h"
#include "cluster_client/connector.h"
#include "fulmar/sequencer.h"
#include "sequencer/order/schema.h"
#include "tests/sim/sequencer/sequencer_oracle.h"
#include "tests/sim/sim_process.h"

namespace fulmar::sim {

class OperatorLife final : public SimProcess::Life, private cluster_client::Companion {
  public:
    /// By which it logs in.
    static constexpr std::string_view kName = "operator";

    /// replicas: whom it may name.
    OperatorLife(Client& client, const SequencerOptions& options, std::vector<std::string> replicas,
        std::uint64_t seed, SequencerOracle& oracle);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return end_; }
    void stop() override;
    /// Most worlds end before a leader has heard from all replicas, so some wait for a last snapshot.
    [[nodiscard]] bool awaits_snapshot() const { return last_snapshot_ != Last::kNone; }

  private:
    enum class Last : std::uint8_t { kNone, kWanted, kAsked };

    // ---- Companion
    [[nodiscard]] std::uint16_t schema_id() const override { return sequencer::SequencerSchema::kId; }
    void on_message(std::span<const std::byte> message) override;
    void on_new_leader() override { is_sent_ = false; }
    [[nodiscard]] bool is_waiting() const override { return is_asking_ && !is_sent_; }

    void begin(Instant now);
    void send();

    SequencerOracle& oracle_;
    const std::vector<std::string> replicas_;
    base::Prng draws_;
    std::unique_ptr<cluster_client::Connector> connector_;
    std::unique_ptr<cluster_client::Session> session_;
    bool is_stopping_ = false;
    Last last_snapshot_ = Last::kNone;
    bool is_asking_ = false;
    bool is_sent_ = false;
    Instant next_{};
    std::int64_t number_ = 0;
    std::int64_t timeout_ns_ = 0;
    Instant give_up_at_{};
    SequencerOracle::Command command_;
    std::string end_;
};

}  // namespace fulmar::sim
