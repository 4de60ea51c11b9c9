/// Shares each application's budget (work_budget.h) among the gateways that write to it (lib/decisions/0146).
///
/// While there is room, any gateway may use it. Otherwise gateways wait in the application's line, and get a
/// small part of the budget in turn. Each waiting principal gets as many messages as any other, and its
/// gateways share those. A message to everybody counts for each required application, and waits for the one
/// with the least room.
/// threads: the member's thread. It allocates only for a new application, gateway or principal.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "health/trouble.h"
#include "sequencer/leader/work_budget.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class ApplicationQueues {
  public:
    explicit ApplicationQueues(const OrderState& applied) : applied_(applied) {}

    /// Sets the function that learns of each gateway whose turn has come.
    void on_turn(std::function<void(SourceId)> tell) { on_turn_ = std::move(tell); }
    /// Forgets everything, for a new term.
    void clear();
    /// Call this about once a millisecond for each application. One without a call has no limit.
    void update(SourceId application, bool is_required, Duration queue_time, Instant now);
    /// Call this before each round of messages.
    void poll(Instant now) {
        if (committed_ != applied_.index()) {
            on_commit(now);
        }
        if (!called_.empty()) [[unlikely]] {
            end_turns(now);
        }
    }

    /// Returns how many of `count` messages may go into the log's next entry. After 0, the gateway waits in a
    /// line: ask again.
    [[nodiscard]] std::int64_t allowance(
        const SourceState& gateway, SourceId to, std::int64_t count, Instant now);
    /// What allowance() has allowed was appended, up to `index`.
    void on_taken(SourceId gateway, SourceId to, std::int64_t count, std::uint64_t index, Instant now);
    void on_handled(SourceId application, std::uint64_t index, Instant now);
    /// A gateway reports that it has given up `count` requests, because their answers would be late.
    void on_refusals(SourceId gateway, SourceId to, std::int64_t count, bool shares_name, Instant now);

    /// Returns null for an application without a limit.
    [[nodiscard]] const WorkBudget* budget_of(SourceId application) const;
    [[nodiscard]] bool is_stuck(SourceId to, Instant now) const;
    /// Whether gateways have lately refused requests for this application, or have waited for some time
    /// without a break.
    [[nodiscard]] bool is_overloaded(SourceId application, Instant now) const;
    void add_troubles(health::Troubles& troubles, Instant now) const;

  private:
    struct Principal {
        std::int64_t next_place = 0;
        std::int64_t waiting = 0;  ///< its gateways in the line
    };
    struct Ticket {
        std::int64_t place = 0;  ///< It counts the messages that the principal has had before.
        std::uint64_t number = 0;
        std::int64_t size = 0;
        SourceId gateway = 0;
        Principal* principal = nullptr;

        auto operator<=>(const Ticket&) const = default;
    };
    /// A gateway's recent messages. The counts are halved each second.
    struct Offers {
        std::int64_t taken = 0;
        std::int64_t refused = 0;
        bool shares_name = false;
    };
    struct Queue {
        SourceId application = 0;
        WorkBudget budget;
        bool is_required = false;
        std::vector<Ticket> line{};                       ///< a heap, with the next ticket on top
        std::int64_t place = 0;                           ///< of the last ticket that was called
        std::map<std::uint64_t, Principal> principals{};  ///< by the digest of their names
        std::int64_t principals_waiting = 0;
        std::int64_t reserved = 0;  ///< for gateways whose turn has come

        Instant full_since = Instant::never();
        Instant full_at{};
        Instant overloaded_until{};
        std::vector<Offers> offers{};  ///< by gateway
        Instant halve_at{};

        [[nodiscard]] std::int64_t room() const { return budget.room() - reserved; }
        /// The messages of one turn, so that `turns` of them take at most half of the budget. It is at
        /// least 1.
        [[nodiscard]] std::int64_t turn_size(std::int64_t turns = 1) const;
        [[nodiscard]] Offers& offers_of(SourceId gateway) {
            return offers[gateway < offers.size() ? gateway : kEverybody];
        }
        void on_left(const Ticket& ticket) { principals_waiting -= --ticket.principal->waiting == 0 ? 1 : 0; }
        [[nodiscard]] bool counts(SourceId to) const {
            return to == application || (to == kEverybody && is_required);
        }
    };
    /// A gateway's place. It belongs to the name, so opening again earns nothing.
    struct Seat {
        SourceId awaited = kEverybody;  ///< the application in whose line it is, or has its turn
        std::int64_t granted = 0;
        bool is_reserved = false;  ///< `granted` counts in Queue::reserved.
        bool is_used = false;
        Instant granted_at;
    };

    [[nodiscard]] Queue* find(SourceId application);
    void on_commit(Instant now);
    void end_turns(Instant now);
    void join(Queue& queue, const SourceState& gateway);
    void leave(SourceId gateway);
    /// Gives turns while there is room.
    void call_next(Queue& queue, Instant now);
    void release(Seat& seat);
    static void watch(Queue& queue, Instant now);
    [[nodiscard]] health::Trouble trouble_of(const Queue& queue, Instant now) const;

    const OrderState& applied_;
    std::function<void(SourceId)> on_turn_ = [](SourceId) {};
    std::list<Queue> queues_;
    std::vector<Seat> seats_;       ///< by source
    std::vector<SourceId> called_;  ///< the gateways that may have a turn
    std::uint64_t tickets_ = 0;
    std::uint64_t committed_ = 0;
};

}  // namespace fulmar::sequencer
