#include "cluster_member/requests/visit_server.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster_member/channels.h"

namespace fulmar::cluster {
namespace {

/// One turn takes about two chunks.
constexpr int kVisitFragmentsMax = 96;

template <class M>
VisitClient::Name visit_client_name(const sbe::Decoder<M>& envelope, const LinkPeer* peer) {
    return {envelope.template get<"visitorId">(), envelope.template data<"endpoint">(),
        envelope.template get<"isBulk">() != 0, peer_name(peer)};
}

}  // namespace

VisitServer::VisitServer(const MemberOptions& options, Client& client, const Secret& draw, Handler handler)
    : host_{options, client},
      handler_(std::move(handler)),
      tickets_(options.authenticator != nullptr, draw),
      assembler_(Taker{this}),
      requests_(client) {
    SubscriptionHandlers handlers;
    handlers.on_unavailable_image = [this](Image& image) { assembler_.remove_session(assembly_id(image)); };
    for (const std::string& channel : own_channels(options, &MemberAddress::ingress)) {
        requests_.listen_on(channel + "|sparse=true", kVisitRequestStream, handlers);
    }
}

int VisitServer::poll(Instant now, raft::MemberId leader) {
    now_ = now;
    host_.leader = leader;
    const auto take_fragment = [this](const Image& image, std::span<const std::byte> fragment,
                                   const Header& header) {
        peer_ = image.peer();
        image_id_ = image.correlation_id();
        assemble(assembler_, image, fragment, header);
    };
    int work = requests_.open() + requests_.poll_images(take_fragment, kVisitFragmentsMax);
    std::erase_if(clients_, [&](const std::shared_ptr<VisitClient>& client) {
        work += client->poll(now);
        return client->has_left(now);
    });
    return work;
}

void VisitServer::take(std::span<const std::byte> message) {
    if (const auto request = sbe::Decoder<VisitRequest>::decode(message)) {
        if (const auto client = client_of(visit_client_name(*request, peer_))) {
            serve(client, *request);
        }
    } else if (const auto login = sbe::Decoder<VisitLogin>::decode(message)) {
        if (const auto client = client_of(visit_client_name(*login, peer_))) {
            log_in(*client, *login);
        }
    } else {
        report_foreign();
    }
}

void VisitServer::report_foreign() const {
    if (host_.options.on_error) {
        host_.options.on_error({ErrorCode::kGeneric,
            "a message on stream " + std::to_string(kVisitRequestStream) +
                " is no visitor's request, and is dropped: give other programs another stream id or port"});
    }
}

std::shared_ptr<VisitClient> VisitServer::client_of(const VisitClient::Name& name) {
    const auto known =
        std::ranges::find_if(clients_, [&name](const auto& client) { return client->is(name); });
    if (known != clients_.end()) {
        (*known)->on_heard(now_);
        return *known;
    }
    if (!is_plain_endpoint(name.endpoint)) {
        report_foreign();
        return nullptr;
    }
    const auto is_stranger_here = [this](const auto& client) { return client->stranger_on == image_id_; };
    if (std::ranges::count_if(clients_, is_stranger_here) >= kStrangersMax) {
        return nullptr;
    }
    make_room(name.is_bulk);
    clients_.emplace_back(std::make_shared<VisitClient>(host_, name, now_))->stranger_on = image_id_;
    return clients_.back();
}

void VisitServer::make_room(bool is_bulk) {
    std::size_t alike = 0;
    auto quietest = clients_.end();
    for (auto client = clients_.begin(); client != clients_.end(); ++client) {
        if ((*client)->is_bulk() == is_bulk) {
            quietest = ++alike == 1 || (*client)->heard_at() < (*quietest)->heard_at() ? client : quietest;
        }
    }
    if (alike >= (is_bulk ? kBulkClientsMax : kClientsMax)) {
        clients_.erase(quietest);
    }
}

void VisitServer::serve(
    const std::shared_ptr<VisitClient>& client, const sbe::Decoder<VisitRequest>& request) {
    const std::int64_t id = request.get<"requestId">();
    const bool is_hello = sbe::Decoder<VisitHello>::decode(request.data<"request">()).has_value();
    // It needs no login, since a member of another cluster may not accept the visitor's credentials.
    if (make_notice_ && (!std::exchange(client->has_notice, true) || is_hello)) {
        client->post(id, VisitStep::kHistory, make_notice_());
    }
    const auto principal = tickets_.check(request.data<"ticket">(), client->peer());
    if (!principal && !tickets_.is_closed()) {
        return client->post(id, VisitStep::kLoginNeeded);
    }
    if (principal) {
        client->stranger_on.reset();
    }
    if (!client->open(id)) {
        return;
    }
    if (!principal) {
        return VisitReply(client, id)
            .refuse(VisitFault::kAgain,
                "member " + std::to_string(host_.options.id) +
                    " lacks the logins of other members, so it serves nobody: give it their settings");
    }
    if (!members_.empty() && client->members_told != members_changes_) {
        client->members_told = members_changes_;
        client->post(id, VisitStep::kMembers, members_);
    }
    Visit visit(
        request.data<"request">(), {request.get<"visitorId">(), *principal, peer_}, VisitReply(client, id));
    if (is_hello) {
        return visit.answer({});
    }
    handler_(visit);
    if (!visit.is_taken() && visit.is_tenants()) {
        visit.refuse(VisitFault::kRefused, explain_role(*peer_, Right::kRead));
    } else if (!visit.is_taken()) {
        visit.refuse(VisitFault::kUnknown,
            "member " + std::to_string(host_.options.id) +
                (host_.options.layer.reads_log
                        ? " does not know this request of schema " + std::to_string(visit.schema_id()) +
                              ": run this program's release on it"
                        : " runs no sequencer: set `sequencer.enabled = true` on all members"));
    }
}

void VisitServer::log_in(VisitClient& client, const sbe::Decoder<VisitLogin>& login) {
    using Kind = Login::Decision::Kind;
    const std::int64_t id = login.get<"requestId">();
    const std::span<const std::byte> credentials = login.data<"credentials">();
    archive::Authenticator* const authenticator = host_.options.authenticator;
    if (authenticator == nullptr) {
        return client.post(id, VisitStep::kTicket, tickets_.issue({}, 0, client.peer()));
    }
    const auto reject = [&] {
        const std::string_view advice = login_advice(host_.options, !credentials.empty());
        client.post(id, VisitStep::kRejected, std::as_bytes(std::span(advice)));
    };
    if (credentials.size() > kVisitCredentialsMax) {
        return reject();
    }
    const bool is_response = login.get<"isResponse">() != 0;
    if (is_response && (client.login.challenged_id() == 0 || id != client.login_request_id)) {
        return;  // A newer challenge is on its way, or the visitor begins again.
    }
    client.login_request_id = id;
    const Login::Decision decision = is_response
                                         ? client.login.respond(credentials, now_)
                                         : client.login.begin(*authenticator, ++logins_, credentials, now_);
    if (decision.kind == Kind::kChallenge) {
        client.post(id, VisitStep::kChallenge, decision.bytes);
    } else if (decision.kind != Kind::kAccept) {
        reject();
    } else if (decision.bytes.size() > VisitTickets::kPrincipalMax) {
        const std::string text = "the principal has more than " +
                                 std::to_string(VisitTickets::kPrincipalMax) +
                                 " bytes: give it a shorter name in the members' `credentials-file`";
        client.post(id, VisitStep::kRejected, std::as_bytes(std::span(text)));
    } else {
        client.post(
            id, VisitStep::kTicket, tickets_.issue(decision.bytes, client.login.pass(), client.peer()));
    }
}

}  // namespace fulmar::cluster
