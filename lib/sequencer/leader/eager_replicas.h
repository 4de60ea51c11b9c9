/// Serves the eager replicas on the leader's media driver, so that a message and its answer are committed
/// with one sync instead of two (lib/decisions/0097).
///
/// Each such replica has a stream, called its *tail*, to which the leader copies each new Batch and Tick. The
/// leader delays replicating the entry until those replicas have answered, for at most kAnswerTimeout.
///
/// A full tail never blocks the log. An entry that does not fit reaches the replica through the feed.
/// threads: the member's thread. Nothing is allocated per entry.
/// errors: if the driver refuses a tail, on_error is told, and the replica's next request tries again.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "client/requested.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/log_appender.h"
#include "sequencer/order/eager_schema.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class EagerReplicas {
  public:
    /// The longest time for which an entry is deferred.
    static constexpr Duration kAnswerTimeout = milliseconds(1);

    /// All three outlive it.
    EagerReplicas(cluster::ClientSessions& sessions, cluster::LogAppender& log, const OrderState& applied)
        : sessions_(sessions), log_(log), applied_(applied) {}
    /// Without this call there are no tails. Both outlive it.
    void enable(Client& client, const cluster::StateMachine& state) {
        client_ = &client;
        state_ = &state;
    }

    /// The sender writes for its source. last_index: the last one in the log.
    void on_request(const sbe::Decoder<ReadsAhead>& request, std::uint64_t last_index);
    /// Opens and closes tails. Call it every few milliseconds while this member leads.
    void maintain();
    /// Releases the entries that have waited for long enough. Returns the work done.
    int poll(Instant now) { return log_.has_deferred() && now >= release_at_ ? give_up() : 0; }
    [[nodiscard]] Instant next_due() const { return log_.has_deferred() ? release_at_ : Instant::never(); }
    /// This member no longer leads.
    void clear();

    [[nodiscard]] bool has_tails() const { return !tails_.empty(); }
    /// Appends a Batch or a Tick, and copies it to the tails. Returns false if the log cannot take it now.
    /// from: its writer, or kEverybody.  index: its last one.
    [[nodiscard, gnu::noinline]] bool append(std::span<const std::byte> head, std::span<const std::byte> rest,
        SourceId from, std::uint64_t index, Instant now);

    /// Whether all that this member has yet to apply has gone through append(). None of that can hold an
    /// application, so an output need not wait until its cause is applied.
    [[nodiscard]] bool are_only_messages_open() const;
    [[nodiscard]] bool reads_ahead(cluster::SessionId session) const;

  private:
    struct Replica {
        std::int32_t tail_id = 0;
        cluster::SessionId session = 0;
        SourceId source = 0;
        client::Requested<ExclusivePublication> tail{};
        bool keeps_up = false;
        std::uint64_t awaited = 0;  ///< The deferred entries wait until it has handled this index.
    };

    [[nodiscard]] int give_up();
    void check(const Status& status) const;

    cluster::ClientSessions& sessions_;
    cluster::LogAppender& log_;
    const OrderState& applied_;
    Client* client_ = nullptr;
    const cluster::StateMachine* state_ = nullptr;
    std::vector<Replica> replicas_;
    std::vector<Replica*> tails_;  ///< those that are on this driver
    Instant release_at_;
    std::int64_t run_begin_ = 0;  ///< The log between these two positions has gone through append().
    std::int64_t run_end_ = 0;
};

}  // namespace fulmar::sequencer
