#include "cluster_member/ingress.h"

#include <set>

#include "cluster/session_details.h"
#include "cluster_member/channels.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::cluster {
namespace {

constexpr std::size_t kTemplateAt = 2;
constexpr std::size_t kSchemaAt = 4;
constexpr std::size_t kSbeHeader = 8;

/// The words by which hot messages are told before anything is checked: template and schema.
constexpr std::uint32_t kind(std::uint32_t schema, std::uint32_t template_id) {
    return schema << 16 | template_id;
}

/// A tenant may send these, and what the layer takes from it.
constexpr bool is_session_upkeep(std::uint32_t message_kind) {
    switch (message_kind) {
        case kind(ClusterSchema::kId, SessionConnectRequest::kId):
        case kind(ClusterSchema::kId, ChallengeResponse::kId):
        case kind(ClusterSchema::kId, SessionKeepAlive::kId):
        case kind(ClusterSchema::kId, SessionCloseRequest::kId): return true;
        default: return false;
    }
}

}  // namespace

Ingress::Ingress(const MemberOptions& options, Client& client, ClientConnects& connects,
    ClientSessions& sessions, LogAppender& log, PendingReads& reads)
    : options_(options),
      connects_(connects),
      sessions_(sessions),
      log_(log),
      reads_(reads),
      images_(client.arrivals()),
      subscriptions_(client) {
    sessions.set_images(images_);
    SubscriptionHandlers handlers;
    handlers.on_available_image = [this](Image& image) { images_.add(image); };
    handlers.on_unavailable_image = [this](Image& image) {
        assembler_.remove_session(assembly_id(image));
        images_.forget(image);
    };
    // Fulmar's own tools and gateways know only the default stream.
    for (const std::int32_t stream_id : std::set{options.ingress_stream_id, kIngressStream}) {
        subscriptions_.listen(own_channels(options, &MemberAddress::ingress), stream_id, handlers);
        subscriptions_.listen_on("aeron:ipc", stream_id, handlers);
    }
}

int Ingress::poll(Instant now, const Leadership& leadership, bool is_suspended) {
    now_ = now;
    leadership_ = leadership;
    is_suspended_ = is_suspended;
    const auto take_fragment = [this](const Image& image, std::span<const std::byte> fragment,
                                   const Header& header) {
        peer_ = image.peer();
        return header.is_unfragmented() ? on_message(fragment)
                                        : assemble(assembler_, image, fragment, header);
    };
    return subscriptions_.open() + images_.poll(take_fragment, options_.ingress_turn_max);
}

ControlledAction Ingress::on_message(std::span<const std::byte> message) {
    if (message.size() < kSbeHeader) {
        return refuse();
    }
    ++counts_.messages;
    const auto template_id = base::load_le<std::uint16_t>(message.data(), kTemplateAt);
    const auto schema = base::load_le<std::uint16_t>(message.data(), kSchemaAt);
    if (schema == layer_schema_) {
        const auto action = layer_->on_ingress(message, peer_, now_);
        return action ? *action : refuse();
    }
    if (is_tenant(peer_) && !is_session_upkeep(kind(schema, template_id))) [[unlikely]] {
        return refuse_tenant(message);
    }
    switch (kind(schema, template_id)) {
        case kind(ClusterSchema::kId, SessionMessageHeader::kId): return on_session_message(message);
        case kind(CommandSchema::kId, Command::kId): return on_command(message);
        case kind(CommandSchema::kId, Read::kId): return on_read(message);
        default: on_other(message); break;
    }
    return ControlledAction::kContinue;
}

ControlledAction Ingress::refuse_tenant(std::span<const std::byte> message) {
    const auto end_session = [this](const auto& decoded) {
        if (decoded) {
            (void)sender(decoded->template get<"clusterSessionId">(), Right::kRead);
        }
    };
    end_session(sbe::Decoder<SessionMessageHeader>::decode(message));
    end_session(sbe::Decoder<Command>::decode(message));
    end_session(sbe::Decoder<Read>::decode(message));
    end_session(sbe::Decoder<AdminRequest>::decode(message));
    return refuse();
}

ClientSessions::Session* Ingress::sender(SessionId id, Right right) {
    ClientSessions::Session* session = leadership_.is_ours ? sessions_.find(id) : nullptr;
    return session == nullptr || session->is_ending || !sessions_.admit(*session, peer_, right) ? nullptr
                                                                                                : session;
}

ControlledAction Ingress::refuse_sender(SessionId id) {
    if (leadership_.is_ours) {
        sessions_.on_unknown(id, peer_, now_);
    }
    return refuse();
}

ControlledAction Ingress::back_pressure(ClientSessions::Session& session) {
    // A client that waits for a reply gives up on a silent leader. No command has the number 0, so it takes
    // this one only as a sign of life.
    if (sessions_.hold(session, now_) && session.sends_requests) {
        sessions_.post<Reply>(session.id, [&](auto& reply) {
            reply.template set<"leadershipTermId">(leadership_.term)
                .template set<"clusterSessionId">(session.id)
                .template set<"sequence">(0)
                .template set<"code">(ReplyCode::kOk);
        });
    }
    return ControlledAction::kAbort;
}

ControlledAction Ingress::on_session_message(std::span<const std::byte> message) {
    const auto header = sbe::Decoder<SessionMessageHeader>::decode(message);
    if (!header || header->get<"leadershipTermId">() != leadership_.term) {
        return refuse();
    }
    const SessionId id = header->get<"clusterSessionId">();
    const auto payload = message.subspan(header->encoded_length());
    ClientSessions::Session* session = sender(id, Right::kWrite);
    // Aeron's header is shorter than a command's.
    const bool fits = payload.size() + sbe::encoded_length<SessionMessageHeader> <= log_.message_max();
    if (session == nullptr || (!fits && is_too_long(*session, payload))) {
        return refuse_sender(id);
    }
    return may_append(*session) && log_.append_message(id, payload) ? take(*session)
                                                                    : back_pressure(*session);
}

ControlledAction Ingress::on_command(std::span<const std::byte> message) {
    // Of any term: it is applied once, whoever was meant to hear it.
    const auto command = sbe::Decoder<Command>::decode(message);
    if (!command || !leadership_.is_ours) {
        return refuse();
    }
    const auto payload = message.subspan(command->encoded_length());
    ClientSessions::Session* session = sender(command->get<"clusterSessionId">(), Right::kWrite);
    if (session == nullptr || is_too_long(*session, payload)) {
        return refuse_sender(command->get<"clusterSessionId">());
    }
    if (options_.make_external) [[unlikely]] {
        return refuse_request(*session);
    }
    session->sends_requests = true;
    return may_append(*session) && log_.append_command(*command, payload) ? take(*session)
                                                                          : back_pressure(*session);
}

ControlledAction Ingress::refuse_request(ClientSessions::Session& session) {
    sessions_.end(session, CloseReason::kServiceAction,
        "this cluster runs an Aeron service, which takes neither commands nor queries: use AeronCluster, or "
        "ClusterClient::offer()");
    return refuse();
}

/// The log would never take it, and the client would wait for ever.
bool Ingress::is_too_long(ClientSessions::Session& session, std::span<const std::byte> payload) {
    if (!log_.is_open() || payload.size() <= log_.payload_max()) {
        return false;
    }
    sessions_.end(session, CloseReason::kServiceAction,
        std::string(session_detail::kTooLong) + "a message of " + std::to_string(payload.size()) +
            " bytes does not fit the cluster's log, which takes " + std::to_string(log_.payload_max()));
    return true;
}

ControlledAction Ingress::on_read(std::span<const std::byte> message) {
    const auto read = sbe::Decoder<Read>::decode(message);
    ClientSessions::Session* session = read ? sender(read->get<"clusterSessionId">()) : nullptr;
    if (session == nullptr) {
        return read ? refuse_sender(read->get<"clusterSessionId">()) : refuse();
    }
    if (options_.make_external) {
        return refuse_request(*session);
    }
    session->sends_requests = true;
    if (reads_.is_full()) {
        (void)refuse();
        return take(*session);
    }
    if (!session->egress->has_room()) {
        return back_pressure(*session);
    }
    reads_.add(read->get<"clusterSessionId">(), read->get<"correlationId">(),
        message.subspan(read->encoded_length()));
    return take(*session);
}

/// Answered as by a stock member: who is authorised to nothing hears so, and what was begun is answered
/// before it is done.
bool Ingress::on_admin_request(const sbe::Decoder<AdminRequest>& request) {
    const SessionId id = request.get<"clusterSessionId">();
    ClientSessions::Session* session = sender(id);
    if (session == nullptr || request.get<"leadershipTermId">() != leadership_.term) {
        return false;
    }
    session->heard = now_;
    const AdminAction wanted = request.get<"requestType">();
    AdminResponseCode code = AdminResponseCode::kOk;
    std::string message;
    if (!has_right(peer_, Right::kCommand)) {
        code = AdminResponseCode::kUnauthorisedAccess;
        message = explain_role(*peer_, Right::kCommand);
    } else if (!options_.is_admin(session->principal)) {
        // In a stock member's words.
        code = AdminResponseCode::kUnauthorisedAccess;
        message = "Execution of the SNAPSHOT request was not authorised";
    } else if (wanted != AdminAction::kSnapshot) {
        code = AdminResponseCode::kError;
        message = "Unknown request type";
    } else if (!log_.act_once({login_author(session->principal), "cluster snapshot"},
                   [this] { return log_.append_action(ClusterAction::kSnapshot); })) {
        code = AdminResponseCode::kError;
        message = "The log takes nothing now: try again";
    }
    sessions_.post<AdminResponse>(id, [&](auto& response) {
        response.template set<"clusterSessionId">(id)
            .template set<"correlationId">(request.get<"correlationId">())
            .template set<"requestType">(wanted)
            .template set<"responseCode">(code);
        response.template data<"message">(message);
        response.template data<"payload">(std::span<const std::byte>());
    });
    return true;
}

void Ingress::on_other(std::span<const std::byte> message) {
    bool is_known = true;
    const sbe::Error error = sbe::dispatch<IngressMessages>(message, [&]<class M>(
                                                                         const sbe::Decoder<M>& other) {
        if constexpr (std::is_same_v<M, SessionConnectRequest>) {
            sought_until_ = now_ + kLately;
            connects_.on_request(other, images_.present(), peer_, now_);
        } else if constexpr (std::is_same_v<M, ChallengeResponse>) {
            connects_.on_challenge_response(other, peer_, now_);
        } else if constexpr (std::is_same_v<M, SessionKeepAlive> || std::is_same_v<M, SessionCloseRequest>) {
            ClientSessions::Session* session = sender(other.template get<"clusterSessionId">());
            is_known = session != nullptr;
            if (is_known) {
                session->heard = now_;
            } else if (!leadership_.is_ours) {
                sought_until_ = now_ + kLately;
            } else if (std::is_same_v<M, SessionKeepAlive> && !options_.layer.reads_log) {
                // A gateway or a replica opens its next session by itself, and then learns what has happened.
                sessions_.on_unknown(other.template get<"clusterSessionId">(), peer_, now_);
            }
            if (is_known && other.template get<"leadershipTermId">() < leadership_.term) {
                sessions_.tell_again(*session);
            }
            if (is_known && std::is_same_v<M, SessionCloseRequest>) {
                sessions_.end(*session, CloseReason::kClientAction);
            }
        } else if constexpr (std::is_same_v<M, AdminRequest>) {
            is_known = on_admin_request(other);
        } else {
            is_known = false;
        }
    });
    if (!is_known || error.fault != sbe::Fault::kNone) {
        (void)refuse();
    }
}

}  // namespace fulmar::cluster
