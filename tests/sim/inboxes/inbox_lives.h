/// The processes of inbox_world.h: gateways whose conduct a scene can change, and a tenant that misbehaves.
/// threads: one.
#pragma once

#include <cstdint>
#include <string>

#include "base/prng.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/feed_replay.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "tests/sim/inbox_ledger.h"
#include "tests/sim/inboxes/inbox_stage.h"
#include "tests/sim/sim_process.h"

namespace fulmar::sim::inboxes {

/// What outlives the gateways of one name.
struct Desk {
    /// How its gateway behaves.
    struct Conduct {
        std::uint64_t open_max = 0;        ///< It keeps up to so many orders open.
        Duration pause = milliseconds(3);  ///< between two orders
        bool wants_long = false;           ///< Every answer has 32 kB. Otherwise a few are the longest.
        Duration poll_interval{};
        bool reads = true;  ///< Otherwise it only sends, and never polls.
    };

    GatewayOptions options;  ///< They get each gateway's bookmark.
    std::uint64_t mark = 0;
    Conduct conduct{};
    const Desk* informs = nullptr;  ///< Half of its orders make the application write to that gateway.
    SimProcess* process = nullptr;

    SourceId id = kEverybody;
    std::uint64_t answered = 0;
    std::uint64_t resumed = 0;  ///< gateways that have opened with a bookmark, or with `from`
    EndReason last_end = EndReason::kNone;
};

/// Sends orders as its desk says, and resumes by the desk's bookmark. It draws its kind of receipts.
class DeskLife final : public SimProcess::Life {
  public:
    DeskLife(Client& client, Desk& desk, std::uint64_t seed, InboxLedger& ledger)
        : desk_(desk), draws_(seed, 103), core_(client, desk.options), witness_(ledger, core_, desk.options) {
        core_.want(static_cast<sequencer::Receipts>(base::Prng(seed, 104).below(3)));
    }

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return core_.error() ? core_.error()->message : ""; }
    /// It sends no more orders, and leaves the desk's bookmark to its successor.
    void stop() override { is_replaced_ = true; }

    /// Says what it still waits for, or is empty. Its bookmark must reach `index`.
    [[nodiscard]] std::string missing(std::uint64_t index) const;

  private:
    void begin(Instant now);
    void send_orders(Instant now);
    void on_message(const Sequenced& message);

    Desk& desk_;
    base::Prng draws_;
    Gateway::Core core_;
    InboxWitness witness_;
    bool is_open_ = false;
    bool is_replaced_ = false;
    Instant send_at_;
    Instant poll_at_;
    std::uint64_t sent_ = 0;
    std::uint64_t ended_ = 0;  // answered or refused
};

/// A tenant that asks for a replay, subscribes to the feed, and opens another's name. The world fails if it
/// gets any of them.
class PryingLife final : public SimProcess::Life {
  public:
    PryingLife(Client& client, const GatewayOptions& anothers, std::uint64_t seed, Verdict& verdict);

    int poll(Instant now) override;
    [[nodiscard]] std::string end() const override { return ""; }
    /// Says which attempt is not over, or is empty.
    [[nodiscard]] std::string missing() const;

  private:
    Verdict& verdict_;
    sequencer::FeedReplay replay_;
    sequencer::FeedReader feed_;
    Gateway::Core gateway_;
};

}  // namespace fulmar::sim::inboxes
