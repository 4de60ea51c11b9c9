/// What operators want of applications: that a standby writes, that snapshots are taken, or that one that is
/// held goes on. The leader puts it into the log, where replicas and members read it, and answers the
/// operator when the log shows that it is done.
///
/// Replicas take their snapshots one after another, as each is told nothing meanwhile and the others go on.
/// threads: the member's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster_member/client_sessions.h"
#include "cluster_member/log_appender.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "sequencer/leader/input_guard.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

class ReplicaInstructions {
  public:
    struct Instructed {
        ControlVerb verb = ControlVerb::kPromote;
        std::string application;
        std::string replica;  ///< empty: each standby
    };
    /// Puts an instruction into the log. False: the log takes nothing now.
    using Append = std::function<bool(const Instructed&)>;
    /// Tells the operator why the command was not carried out. An empty text means that it was.
    using Answer = std::function<void(std::string_view refusal)>;

    ReplicaInstructions(cluster::ClientSessions& sessions, const cluster::LogAppender& log,
        const OrderState& applied, const InputGuard& guard)
        : sessions_(sessions), log_(log), applied_(applied), guard_(guard) {}

    /// The request is answered at once where it cannot be done, else by a later poll.
    void take(const sbe::Decoder<ControlRequest>& request, Instant now);
    /// Does the same for an operator who has no session, and waits at most for `timeout`.
    void take(const Instructed& wanted, Duration timeout, Answer answer, Instant now) {
        begin(wanted, {.answer = std::move(answer)}, timeout, now);
    }
    [[nodiscard]] bool is_any_open() const { return !open_.empty(); }
    void poll(Instant now, const Append& append);
    /// This member does not lead any more. The operator asks the next leader.
    void clear() { open_.clear(); }

  private:
    static constexpr std::size_t kOpenMax = 64;

    struct Asker {
        Answer answer;
        std::optional<cluster::SessionId> session{};  ///< The command ends with it.
    };
    struct Open {
        Asker asker;
        Instant deadline;
        std::vector<Instructed> left;        ///< the last one is under way, or comes next
        std::optional<std::int64_t> logged;  ///< where the log ended before the instruction
        Instant logged_at;                   ///< when that was
        std::vector<std::uint64_t> writers;  ///< openings of the application that were there before
    };

    void begin(const Instructed& wanted, Asker asker, Duration timeout, Instant now);
    /// What has to be done, or why it cannot be.
    [[nodiscard]] Result<std::vector<Instructed>> plan(const Instructed& wanted) const;
    /// Returns whether nothing is left to do.
    [[nodiscard]] bool advance(Open& open, Instant now, const Append& append) const;
    [[nodiscard]] bool is_done(const Open& open) const;
    [[nodiscard]] std::string explain_delay(const Instructed& wanted) const;

    cluster::ClientSessions& sessions_;
    const cluster::LogAppender& log_;
    const OrderState& applied_;
    const InputGuard& guard_;
    std::vector<Open> open_;
};

}  // namespace fulmar::sequencer
