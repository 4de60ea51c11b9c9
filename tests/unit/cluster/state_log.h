/// A log as a leader writes it, message by message, and what a replicated state makes of it, as text.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "cluster/membership_message.h"
#include "cluster/state_machine.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster::test {

inline std::span<const std::byte> bytes_of(std::string_view text) {
    return std::as_bytes(std::span(text));
}
inline std::string text_of(std::span<const std::byte> bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

/// What was told to clients: a line each, to be taken.
class Told final : public StateOutput {
  public:
    void on_opened(const SessionTable::Session& session) override {
        line("opened " + std::to_string(session.opening.id) + " for " +
             std::to_string(session.opening.correlation_id));
    }
    void on_closed(const SessionTable::Opening& session, CloseReason why) override {
        line("closed " + std::to_string(session.id) + " why " + std::to_string(static_cast<int>(why)));
    }
    void on_reply(SessionId session, std::uint64_t sequence, ReplyCode code, std::int64_t,
        std::span<const std::byte> bytes) override {
        line("reply " + std::to_string(session) + "." + std::to_string(sequence) + " code " +
             std::to_string(static_cast<int>(code)) + " '" + text_of(bytes) + "'");
    }
    void on_message(SessionId session, std::span<const std::byte> bytes) override {
        line("message " + std::to_string(session) + " '" + text_of(bytes) + "'");
    }
    void on_action(ClusterAction action, std::int64_t) override {
        line("action " + std::to_string(static_cast<int>(action)));
    }

    /// What was told since, one after the other.
    [[nodiscard]] std::string take() { return std::exchange(lines_, {}); }

  private:
    void line(const std::string& text) { lines_ += (lines_.empty() ? "" : "; ") + text; }
    std::string lines_;
};

struct Entry {
    std::vector<std::byte> message;
    std::int64_t position = 0;
};

class Log {
  public:
    [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }
    /// Of all that follows.
    std::int64_t time_ns = 1'000;

    const Entry& open(SessionId id, std::int64_t correlation_id = 5, std::string_view principal = "") {
        return add<SessionOpenEvent>([&](auto& event) {
            event.template set<"clusterSessionId">(id)
                .template set<"correlationId">(correlation_id)
                .template set<"responseStreamId">(102)
                .template data<"responseChannel">("aeron:udp?endpoint=localhost:9000")
                .template data<"encodedPrincipal">(bytes_of(principal));
        });
    }
    const Entry& close(SessionId id, CloseReason why = CloseReason::kClientAction) {
        return add<SessionCloseEvent>([&](auto& event) {
            event.template set<"clusterSessionId">(id).template set<"closeReason">(why);
        });
    }
    const Entry& command(
        SessionId id, std::uint64_t sequence, std::string_view text, std::uint64_t acknowledged = 0) {
        return add<Command>(
            [&](auto& command) {
                command.template set<"clusterSessionId">(id)
                    .template set<"sequence">(sequence)
                    .template set<"acknowledged">(acknowledged);
            },
            text);
    }
    const Entry& message(SessionId id, std::string_view text) {
        return add<SessionMessageHeader>(
            [&](auto& header) { header.template set<"clusterSessionId">(id); }, text);
    }
    const Entry& timer(std::int64_t number) {
        return add<TimerEvent>([&](auto& event) { event.template set<"correlationId">(number); });
    }
    const Entry& action(ClusterAction action, std::int32_t flags = 0) {
        return add<ClusterActionRequest>(
            [&](auto& request) { request.template set<"action">(action).template set<"flags">(flags); });
    }
    const Entry& term(std::int64_t id, ClusterTimeUnit unit = ClusterTimeUnit::kNanos) {
        return add<NewLeadershipTermEvent>(
            [&](auto& event) { event.template set<"leadershipTermId">(id).template set<"timeUnit">(unit); });
    }
    const Entry& membership(const raft::Membership& membership) {
        std::vector<std::byte> buffer(1'024);
        buffer.resize(encode_membership(1, membership, buffer));
        return add(std::move(buffer));
    }
    const Entry& add(std::vector<std::byte> message) {
        position_ += (32 + std::ssize(message) + 31) / 32 * 32;
        return entries_.emplace_back(Entry{std::move(message), position_});
    }

  private:
    template <class M, class Fill>
    const Entry& add(Fill&& fill, std::string_view payload = {}) {
        std::array<std::byte, 1'024> buffer{};
        sbe::Encoder<M> message(buffer);
        message.template set<"timestamp">(time_ns);
        fill(message);
        const auto encoded = message.finish();
        REQUIRE(encoded);
        std::vector<std::byte> whole(encoded->begin(), encoded->end());
        whole.insert(whole.end(), bytes_of(payload).begin(), bytes_of(payload).end());
        return add(std::move(whole));
    }

    std::int64_t position_ = 0;
    std::vector<Entry> entries_;
};

/// A machine, and the log that moves it.
struct Member {
    explicit Member(Services services, const StateMachine::Options& options = {})
        : machine(options, std::move(services), told) {}

    /// What it tells of it.
    std::string operator()(const Entry& entry) {
        const Status applied = machine.apply(entry.message, entry.position);
        REQUIRE_MESSAGE(applied, applied.error().message);
        return told.take();
    }

    Told told;
    StateMachine machine;
};

template <class... Ts>
Services services_of(std::unique_ptr<Ts>... services) {
    Services all;
    (all.push_back(std::move(services)), ...);
    return all;
}

}  // namespace fulmar::cluster::test
