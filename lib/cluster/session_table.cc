#include "cluster/session_table.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"

namespace fulmar::cluster {

bool SessionTable::open(Opening opening, std::int64_t now_ns) {
    if (sessions_.size() >= limits_.sessions_max ||
        opening.response_channel.size() + opening.principal.size() > kOpeningBytesMax) {
        return false;
    }
    const SessionId id = opening.id;
    return sessions_
        .try_emplace(id, Session{.opening = std::move(opening), .active_ns = now_ns, .replies = {}})
        .second;
}

std::optional<SessionTable::Session> SessionTable::close(SessionId id) {
    auto node = sessions_.extract(id);
    return node ? std::optional(std::move(node.mapped())) : std::nullopt;
}

const SessionTable::Session* SessionTable::touch(SessionId id, std::int64_t now_ns) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) {
        return nullptr;
    }
    found->second.active_ns = std::max(found->second.active_ns, now_ns);
    return &found->second;
}

SessionTable::Judged SessionTable::judge(
    SessionId id, std::uint64_t sequence, std::uint64_t acknowledged, std::int64_t now_ns) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) {
        return {};
    }
    Session& session = found->second;
    session.active_ns = std::max(session.active_ns, now_ns);
    acknowledge(session, acknowledged);
    if (sequence <= session.acknowledged) {
        return {.verdict = Verdict::kForgotten, .session = &session};
    }
    if (sequence <= session.applied && !FULMAR_PLANTED(kDoubleApply)) {
        return {.verdict = Verdict::kRepeated,
            .reply = session.replies[sequence - session.acknowledged - 1],
            .session = &session};
    }
    if (sequence > session.applied + 1) {
        return {.verdict = Verdict::kAhead, .session = &session};
    }
    if (session.applied - session.acknowledged >= kWindow ||
        session.replies.bytes() > limits_.reply_bytes_max) {
        return {.verdict = Verdict::kFull, .session = &session};
    }
    return {.verdict = Verdict::kApply, .session = &session};
}

void SessionTable::reply(SessionId id, std::uint64_t sequence, std::span<const std::byte> bytes) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) {
        return;  // the command closed it
    }
    reply(found->second, sequence, bytes);
}

void SessionTable::reply(Session& session, std::uint64_t sequence, std::span<const std::byte> bytes) {
    if (FULMAR_PLANTED(kDoubleApply) && sequence <= session.applied) {
        return;
    }
    FULMAR_ASSERT(sequence == session.applied + 1, "commands follow one another");
    session.applied = sequence;
    session.replies.push(bytes);
}

void SessionTable::acknowledge(Session& session, std::uint64_t sequence) {
    // A client cannot have the reply to what was not applied, whatever it says.
    const std::uint64_t known = std::min(sequence, session.applied);
    if (session.acknowledged < known) {
        session.replies.pop(known - std::exchange(session.acknowledged, known));
    }
}

const SessionTable::Session* SessionTable::find(SessionId id) const {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? nullptr : &found->second;
}

const SessionTable::Session* SessionTable::find_from(SessionId id) const {
    const auto found = sessions_.lower_bound(id);
    return found == sessions_.end() ? nullptr : &found->second;
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): try_emplace moves it
bool SessionTable::restore(Session session) {
    const bool is_whole = session.acknowledged <= session.applied &&
                          session.applied - session.acknowledged == session.replies.size() &&
                          session.replies.size() <= kWindow;
    const SessionId id = session.opening.id;
    return is_whole && sessions_.try_emplace(id, std::move(session)).second;
}

}  // namespace fulmar::cluster
