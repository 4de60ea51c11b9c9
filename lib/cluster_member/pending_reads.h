/// Holds clients' queries at the leader until they can be answered linearizably, as with Raft's read index.
///
/// The consensus first confirms that this member still leads, and names a log position. The services answer
/// when they have applied the log up to that position. A visitor that asks where the log ends (ConfirmEnd)
/// waits in the same way.
/// threads: the member's thread.
/// bounds: kReadsMax waiting reads.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "cluster/state_machine.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/requests/visit.h"
#include "raft/node.h"

namespace fulmar::cluster {

class HealthWatch;

class PendingReads {
  public:
    static constexpr std::size_t kReadsMax = 4096;

    [[nodiscard]] bool is_empty() const { return reads_.empty(); }
    [[nodiscard]] bool is_full() const { return reads_.size() >= kReadsMax; }
    void add(SessionId session, std::int64_t correlation_id, std::span<const std::byte> question);
    void add(VisitReply visitor);
    /// Drops all reads when this member loses the leadership. The clients then ask the next leader.
    void clear() { reads_.clear(); }

    /// Asks the consensus to confirm each read that has arrived since the last call. `published` is
    /// LogAppender::end().
    void ask(raft::Node& node, std::int64_t published);
    void on_confirmed(const raft::ReadAnswer& confirmation);
    /// Answers the confirmed reads whose position the state has reached, in the order of their arrival.
    void answer(const StateMachine& state, raft::Term term, ClientSessions& sessions, HealthWatch& health);

  private:
    struct Pending {
        std::uint64_t id = 0;
        SessionId session = 0;
        std::int64_t correlation_id = 0;
        bool is_confirmed = false;
        /// The read's position; it stays -1 if this member has lost the leadership.
        std::int64_t position = -1;
        std::vector<std::byte> question{};
        std::optional<VisitReply> visitor{};  ///< set if a visitor has asked, and not a session
    };

    [[nodiscard]] ReplyCode query(
        const StateMachine& state, std::span<const std::byte> question, HealthWatch& health);

    std::deque<Pending> reads_;  // The reads have consecutive ids.
    std::uint64_t last_id_ = 0;
    std::uint64_t last_asked_ = 0;
    std::vector<std::byte> answer_;
};

}  // namespace fulmar::cluster
