/// A gateway that somebody made without this project's library: now and then it sends a batch that is not as
/// it must be. Such a batch is refused in the log, and nobody else notices.
/// threads: one.
#pragma once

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

class CarelessLife final : public SimProcess::Life, private cluster_client::Companion {
  public:
    CarelessLife(Client& client, std::string name, const SequencerOptions& options, std::uint64_t seed,
        SequencerOracle& oracle);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return end_; }
    void stop() override { is_stopping_ = true; }
    /// The order has all that it sent.
    [[nodiscard]] bool is_done() const { return epoch_ != 0 && batch_.empty(); }

  private:
    struct Receiver;

    [[nodiscard]] std::uint16_t schema_id() const override { return sequencer::SequencerSchema::kId; }
    void on_message(std::span<const std::byte> message) override;
    void on_new_leader() override { say_at_ = {}; }
    [[nodiscard]] bool is_waiting() const override { return !is_done(); }

    void connect();
    void ask();
    void make_batch();
    void spoil(std::vector<std::byte>& messages, std::uint16_t& count);

    const std::string name_;
    SequencerOracle& oracle_;
    base::Prng draws_;
    const std::uint64_t open_id_;
    std::unique_ptr<cluster_client::Connector> connector_;
    std::unique_ptr<cluster_client::Session> session_;
    bool is_stopping_ = false;
    Instant say_at_{};  // what it said last was perhaps lost
    SourceId source_ = 0;
    std::uint32_t epoch_ = 0;       // 0: it is not open yet
    std::uint64_t numbers_ = 0;     // used up
    std::vector<std::byte> batch_;  // one at a time; empty: the order has it
    std::string end_;
};

}  // namespace fulmar::sim
