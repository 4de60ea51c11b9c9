/// What clients send, over the network or through the driver beside the member: taken in order from each,
/// checked, and put into the log by the leader. What the log cannot take yet stays in the client's stream,
/// which holds that client back.
///
/// threads: the member's. Nothing is allocated per message that arrives in one piece.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "cluster_member/busy_images.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/layer.h"
#include "cluster_member/pending_reads.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::cluster {

class Ingress {
  public:
    struct Counts {
        std::uint64_t messages = 0;
        std::uint64_t refused = 0;  ///< of no session here, of another term, or no message at all
    };

    Ingress(const MemberOptions& options, Client& client, ClientConnects& connects, ClientSessions& sessions,
        LogAppender& log, PendingReads& reads);

    /// The layer gets the messages of its schema from now on.
    void install(Layer& layer) {
        layer_ = &layer;
        layer_schema_ = layer.schema_id();
    }

    /// `is_suspended`: no messages are taken, for an operator or for slow services.
    int poll(Instant now, const Leadership& leadership, bool is_suspended);
    [[nodiscard]] Instant next_due(Instant now) const { return images_.next_due(now); }

    [[nodiscard]] bool is_open() const { return subscriptions_.is_open(); }
    [[nodiscard]] std::vector<std::string> addresses() const { return subscriptions_.addresses(); }
    [[nodiscard]] const std::optional<Error>& error() const { return subscriptions_.error(); }
    [[nodiscard]] const Counts& counts() const { return counts_; }
    /// This member does not lead, and a client has lately turned to it. Clients do that only until they hear
    /// from a leader.
    [[nodiscard]] bool is_sought() const { return !leadership_.is_ours && now_ < sought_until_; }
    /// This member leads, no new client has lately reached it, and it has no clients or most are silent.
    [[nodiscard]] bool is_deserted() const {
        return leadership_.is_ours && now_ >= sought_until_ && sessions_.are_most_silent(now_ - kLately);
    }

  private:
    /// A client speaks at least once a second.
    static constexpr Duration kLately = seconds(2);

    struct OnMessage {
        Ingress* ingress;
        ControlledAction operator()(std::span<const std::byte> message, const Header& /*header*/) const {
            return ingress->on_message(message);
        }
    };

    [[nodiscard]] ControlledAction on_message(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_session_message(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_command(std::span<const std::byte> message);
    [[nodiscard]] ControlledAction on_read(std::span<const std::byte> message);
    /// Ends the session that the message names, so that the tenant learns why.
    [[nodiscard]] ControlledAction refuse_tenant(std::span<const std::byte> message);
    void on_other(std::span<const std::byte> message);
    [[nodiscard]] bool on_admin_request(const sbe::Decoder<AdminRequest>& request);
    /// The open session with this id, if this member leads and the message's peer may use it so. Null:
    /// refuse.
    [[nodiscard]] ClientSessions::Session* sender(SessionId id, Right right = Right::kSession);
    /// Refuses a message, and tells its client if the session has ended.
    [[nodiscard]] ControlledAction refuse_sender(SessionId id);
    /// A client that reads no answers gets no more of them to wait for.
    [[nodiscard]] bool may_append(const ClientSessions::Session& session) const {
        return !is_suspended_ && !log_.holds_clients() && session.egress->has_room();
    }
    /// The client's message is consumed.
    [[nodiscard]] ControlledAction take(ClientSessions::Session& session) {
        session.heard = now_;
        return ControlledAction::kContinue;
    }
    /// The client's message stays in its stream.
    [[nodiscard]] ControlledAction back_pressure(ClientSessions::Session& session);
    /// It is told so, and ends.
    [[nodiscard]] bool is_too_long(ClientSessions::Session& session, std::span<const std::byte> payload);
    /// An ExternalService takes neither commands nor queries.
    [[nodiscard]] ControlledAction refuse_request(ClientSessions::Session& session);
    [[nodiscard]] ControlledAction refuse() {
        ++counts_.refused;
        return ControlledAction::kContinue;
    }

    const MemberOptions& options_;
    ClientConnects& connects_;
    ClientSessions& sessions_;
    LogAppender& log_;
    PendingReads& reads_;
    Layer* layer_ = nullptr;
    std::int32_t layer_schema_ = -1;
    BusyImages images_;
    ControlledFragmentAssembler<OnMessage> assembler_{OnMessage{this}};
    /// Its handlers use the two members above, so it is destroyed before them.
    SubscriptionGroup subscriptions_;
    Counts counts_;
    Instant sought_until_{};
    // Of this round.
    Instant now_;
    Leadership leadership_;
    bool is_suspended_ = false;
    const LinkPeer* peer_ = nullptr;  // of the present message
};

}  // namespace fulmar::cluster
