/// A replica and a gateway beside a cluster whose history the oracle does not follow. They show whether that
/// cluster answers.
/// threads: one.
#pragma once

#include <array>

#include "tests/sim/history/history_lives.h"

namespace fulmar::sim {

/// Sends inputs, and counts their answers.
class TillLife final : public SimProcess::Life {
  public:
    TillLife(Client& client, const GatewayOptions& options, std::uint64_t& answers)
        : core_(client, options), answers_(answers) {}

    int poll(Instant now) override {
        if (!is_begun_) {
            is_begun_ = core_.begin(now);
            return 0;
        }
        if (now >= next_send_ && core_.open_messages() == 0) {
            next_send_ = now + milliseconds(30);
            (void)core_.send(std::array<std::byte, 8>{});
        }
        return core_.poll(now, [this](const Sequenced& message) {
            answers_ += message.cause != 0 && !message.is_refused ? 1 : 0;
        });
    }
    [[nodiscard]] std::string end() const override { return core_.error() ? core_.error()->message : ""; }

  private:
    Gateway::Core core_;
    std::uint64_t& answers_;
    bool is_begun_ = false;
    Instant next_send_;
};

struct ZoneClients {
    explicit ZoneClients(Verdict& verdict) : unjudged(verdict, no_hosts, 0, counts) {}

    const HistoryOracle::Hosts no_hosts{};
    HistoryWorldResult counts{};
    HistoryOracle unjudged;  ///< It takes the replica's reports, and follows no log.
    TallyLife::Home replica{};
    GatewayOptions gateway{};
    std::array<SimProcess*, 2> processes{};
    std::uint64_t answers = 0;
};

}  // namespace fulmar::sim
