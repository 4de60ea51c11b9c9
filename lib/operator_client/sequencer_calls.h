/// An operator's commands to a sequencer. They are polled like the calls of calls.h.
///
/// A command goes to each new leader until one answers, because a leader knows nothing of its predecessor's
/// commands. A poll returns only the outcome of a success. A refusal becomes its error.
/// threads: the client's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "cluster_client/session.h"
#include "operator_client/calls.h"
#include "operator_client/local_connection.h"

namespace fulmar::operator_client {

/// Gives a command through a member's directory. A follower passes it on to its leader.
class SequencerCall {
  public:
    SequencerCall(LocalConnection& connection, sequencer::ControlCommand command, Instant now);
    ~SequencerCall() { connection_.drop_command(); }
    SequencerCall(const SequencerCall&) = delete;
    SequencerCall& operator=(const SequencerCall&) = delete;

    [[nodiscard]] CallProgress<sequencer::ControlOutcome> poll(Instant now);
    [[nodiscard]] CallError interrupted() const;

  private:
    void give(const MemberStatus& status, Instant now);
    [[nodiscard]] CallProgress<sequencer::ControlOutcome> check(const MemberStatus& status, Instant now);

    LocalConnection& connection_;
    const sequencer::ControlCommand command_;
    const Instant deadline_;
    StatusCall status_;                 // It finds a leader, and then shows whether that one stays.
    std::optional<std::int64_t> term_;  // of the leader that has the command now
};

/// Gives a command as an admin, on an open session. The session outlives the call.
class SequencerSessionCall final : private cluster_client::Companion {
  public:
    struct Options {
        std::int64_t correlation_id = 0;
        Instant deadline;  ///< Each leader is told how much of this time is left.
        Reach reach;
    };

    SequencerSessionCall(
        cluster_client::Session& session, sequencer::ControlCommand command, Options options);
    ~SequencerSessionCall() { session_.set_companion(nullptr); }
    SequencerSessionCall(const SequencerSessionCall&) = delete;
    SequencerSessionCall& operator=(const SequencerSessionCall&) = delete;

    /// It polls the session too, and closes it when the leader has answered.
    [[nodiscard]] CallProgress<sequencer::ControlOutcome> poll(Instant now);
    [[nodiscard]] static CallError interrupted();

  private:
    [[nodiscard]] std::uint16_t schema_id() const override { return sequencer::SequencerSchema::kId; }
    void on_message(std::span<const std::byte> message) override;
    void on_new_leader() override { is_sent_ = false; }
    /// A leader that has the command says nothing until it is done, however long that takes.
    [[nodiscard]] bool is_waiting() const override { return !is_sent_; }

    cluster_client::Session& session_;
    const sequencer::ControlCommand command_;
    const Options options_;
    bool is_sent_ = false;
    std::optional<sequencer::ControlOutcome> outcome_;
};

}  // namespace fulmar::operator_client
