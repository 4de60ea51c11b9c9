/// Which clients there are, and what became of the commands of those that count them: a part of the
/// replicated state, equal on every member that has applied the log to the same position.
///
/// A session of our own client numbers its commands 1, 2, 3 ... and repeats what it has no reply to, after a
/// leader change on another connection. Here each is applied once: one that was applied before is answered
/// with the reply it got then, kept until the client says that it has it. A session counts from its first
/// command on; one of an Aeron client has none, and its messages are applied as often as they are in the log.
///
/// What a session costs is bounded: replies of at most kWindow commands, of at most `reply_bytes_max`
/// together and the last one.
/// threads: one owner.  errors: verdicts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/reply_queue.h"

namespace fulmar::cluster {

using SessionId = std::int64_t;

class SessionTable {
  public:
    static constexpr std::uint64_t kWindow = 1024;
    /// Of a response channel and a principal together.
    static constexpr std::size_t kOpeningBytesMax = std::size_t{1} << 16;

    /// What the log means depends on them, so they are the same on all members, always: no setting changes
    /// them. A leader may open fewer.
    struct Limits {
        std::size_t sessions_max = std::size_t{1} << 20;
        std::size_t reply_bytes_max = std::size_t{1} << 20;  ///< of one session
    };
    /// As the log says when it is opened.
    struct Opening {
        SessionId id = 0;
        std::int64_t position = 0;        ///< of the log, behind the event
        std::int64_t correlation_id = 0;  ///< of the client's request
        std::int32_t response_stream_id = 0;
        std::string response_channel;
        std::vector<std::byte> principal;
    };
    struct Session {
        Opening opening;
        std::int64_t active_ns = 0;      ///< log time of the last message
        std::uint64_t applied = 0;       ///< the last command
        std::uint64_t acknowledged = 0;  ///< replies up to here have arrived
        ReplyQueue replies;              ///< of those behind, one each, in order
    };

    enum class Verdict : std::uint8_t {
        kApply,      ///< it is the next: apply it, then reply
        kRepeated,   ///< it was applied: `reply` is what it got
        kForgotten,  ///< it was applied, and the client said that it knows
        kAhead,      ///< one before it is missing: the client will repeat it, and this one
        kFull,       ///< the client takes no replies: it is not applied
        kUnknown,    ///< no such session, or no more: nobody can say what became of it
    };
    struct Judged {
        Verdict verdict = Verdict::kUnknown;
        std::span<const std::byte> reply{};  ///< until the table is told anything else
        Session* session = nullptr;          ///< but for kUnknown
    };

    explicit SessionTable(const Limits& limits) : limits_(limits) {}

    /// False: the table is full, or has the session, or what it is to keep of it is too long.
    [[nodiscard]] bool open(Opening opening, std::int64_t now_ns);
    /// What it was. Nothing: there is none.
    std::optional<Session> close(SessionId id);
    /// A keep-alive, or a message without number, of log time `now_ns`. Null: no such session.
    const Session* touch(SessionId id, std::int64_t now_ns);
    /// A command, when the log has come to it. `acknowledged`: the client has all
    /// replies up to that command.
    [[nodiscard]] Judged judge(
        SessionId id, std::uint64_t sequence, std::uint64_t acknowledged, std::int64_t now_ns);
    /// To the command just judged kApply, once for each; it may be empty.
    void reply(SessionId id, std::uint64_t sequence, std::span<const std::byte> bytes);
    /// The same without a search, where the session that was judged is known to be open still.
    static void reply(Session& session, std::uint64_t sequence, std::span<const std::byte> bytes);

    [[nodiscard]] const Session* find(SessionId id) const;
    [[nodiscard]] std::size_t size() const { return sessions_.size(); }
    /// The first whose id is not less: snapshots go through them in that order.
    [[nodiscard]] const Session* find_from(SessionId id) const;
    /// From a snapshot. False: it cannot be one of this table's: it is there already, or its replies are not
    /// those of the commands behind what was acknowledged.
    [[nodiscard]] bool restore(Session session);

  private:
    static void acknowledge(Session& session, std::uint64_t sequence);

    Limits limits_;
    std::map<SessionId, Session> sessions_;
};

}  // namespace fulmar::cluster
