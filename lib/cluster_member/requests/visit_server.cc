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
VisitGuest::Name guest_name(const sbe::Decoder<M>& envelope, const LinkPeer* peer) {
    return {envelope.template get<"visitorId">(), envelope.template data<"endpoint">(),
        envelope.template get<"isBulk">() != 0, peer_name(peer)};
}

}  // namespace

VisitServer::VisitServer(const MemberOptions& options, Client& client, const Secret& draw, Handler handler)
    : house_{options, client},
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

int VisitServer::poll(Instant now, raft::MemberId leader, OpenReplays open_replays) {
    now_ = now;
    house_.leader = leader;
    tickets_.set_open_replays(open_replays);
    const auto take_fragment = [this](const Image& image, std::span<const std::byte> fragment,
                                   const Header& header) {
        peer_ = image.peer();
        assemble(assembler_, image, fragment, header);
    };
    int work = requests_.open() + requests_.poll_images(take_fragment, kVisitFragmentsMax);
    std::erase_if(guests_, [&](const std::shared_ptr<VisitGuest>& guest) {
        work += guest->poll(now);
        return guest->has_left(now);
    });
    return work;
}

void VisitServer::take(std::span<const std::byte> message) {
    if (const auto request = sbe::Decoder<VisitRequest>::decode(message)) {
        if (const auto guest = guest_of(guest_name(*request, peer_))) {
            return serve(guest, *request);
        }
    } else if (const auto login = sbe::Decoder<VisitLogin>::decode(message)) {
        if (const auto guest = guest_of(guest_name(*login, peer_))) {
            return log_in(*guest, *login);
        }
    }
    if (house_.options.on_error) {
        house_.options.on_error({ErrorCode::kGeneric,
            "a message on stream " + std::to_string(kVisitRequestStream) +
                " is no visitor's request, and is dropped: give other programs another stream id or port"});
    }
}

std::shared_ptr<VisitGuest> VisitServer::guest_of(const VisitGuest::Name& name) {
    const auto known = std::ranges::find_if(guests_, [&name](const auto& guest) { return guest->is(name); });
    if (known != guests_.end()) {
        (*known)->on_heard(now_);
        return *known;
    }
    if (!is_plain_endpoint(name.endpoint)) {
        return nullptr;
    }
    make_room(name.is_bulk);
    return guests_.emplace_back(std::make_shared<VisitGuest>(house_, name, now_));
}

void VisitServer::make_room(bool is_bulk) {
    std::size_t alike = 0;
    auto quietest = guests_.end();
    for (auto guest = guests_.begin(); guest != guests_.end(); ++guest) {
        if ((*guest)->is_bulk() == is_bulk) {
            quietest = ++alike == 1 || (*guest)->heard_at() < (*quietest)->heard_at() ? guest : quietest;
        }
    }
    if (alike >= (is_bulk ? kBulkGuestsMax : kGuestsMax)) {
        guests_.erase(quietest);
    }
}

void VisitServer::serve(const std::shared_ptr<VisitGuest>& guest, const sbe::Decoder<VisitRequest>& request) {
    const std::int64_t id = request.get<"requestId">();
    const bool is_hello = sbe::Decoder<VisitHello>::decode(request.data<"request">()).has_value();
    // It needs no login, since a member of another cluster may not accept the visitor's credentials.
    if (make_notice_ && (!std::exchange(guest->has_notice, true) || is_hello)) {
        guest->post(id, VisitStep::kHistory, make_notice_());
    }
    const auto holder = tickets_.check(request.data<"ticket">(), guest->peer());
    if (!holder) {
        return guest->post(id, VisitStep::kLoginNeeded);
    }
    if (!guest->open(id)) {
        return;
    }
    if (!members_.empty() && guest->members_told != members_changes_) {
        guest->members_told = members_changes_;
        guest->post(id, VisitStep::kMembers, members_);
    }
    Visit visit(request.data<"request">(),
        {request.get<"visitorId">(), holder->is_logged_in, holder->principal, peer_}, VisitReply(guest, id));
    if (is_hello) {
        return visit.answer({});
    }
    handler_(visit);
    if (!visit.is_taken()) {
        visit.refuse(VisitFault::kUnknown,
            "member " + std::to_string(house_.options.id) + " does not know this request of schema " +
                std::to_string(visit.schema_id()) +
                (house_.options.layer.reads_log ? ", because it is of an older version: upgrade it"
                                                : ": it runs no sequencer, or is of an older version"));
    }
}

void VisitServer::log_in(VisitGuest& guest, const sbe::Decoder<VisitLogin>& login) {
    using Kind = Login::Decision::Kind;
    const std::int64_t id = login.get<"requestId">();
    const std::span<const std::byte> credentials = login.data<"credentials">();
    archive::Authenticator* const authenticator = house_.options.authenticator;
    if (authenticator == nullptr) {
        return guest.post(id, VisitStep::kTicket, tickets_.issue({.is_logged_in = true}, guest.peer()));
    }
    if (credentials.size() > kVisitCredentialsMax) {
        return reject(guest, id, true);
    }
    const bool is_response = login.get<"isResponse">() != 0;
    if (is_response && (guest.login.challenged_id() == 0 || id != guest.login_request_id)) {
        return;  // A newer challenge is on its way, or the visitor begins again.
    }
    guest.login_request_id = id;
    const Login::Decision decision = is_response
                                         ? guest.login.respond(credentials, now_)
                                         : guest.login.begin(*authenticator, ++logins_, credentials, now_);
    if (decision.kind == Kind::kChallenge) {
        guest.post(id, VisitStep::kChallenge, decision.bytes);
    } else if (decision.kind != Kind::kAccept) {
        reject(guest, id, !credentials.empty());
    } else if (decision.bytes.size() > VisitTickets::kPrincipalMax) {
        const std::string text = "the principal has more than " +
                                 std::to_string(VisitTickets::kPrincipalMax) +
                                 " bytes: give it a shorter name in the members' `credentials-file`";
        guest.post(id, VisitStep::kRejected, std::as_bytes(std::span(text)));
    } else {
        guest.post(id, VisitStep::kTicket, tickets_.issue({true, decision.bytes}, guest.peer()));
    }
}

void VisitServer::reject(VisitGuest& guest, std::int64_t request_id, bool has_credentials) {
    switch (has_credentials ? OpenReplays::kOff : tickets_.open_replays()) {
        case OpenReplays::kUndecided: return;  // The visitor tries again.
        case OpenReplays::kOn:
            return guest.post(request_id, VisitStep::kTicket, tickets_.issue({}, guest.peer()));
        case OpenReplays::kOff:
            return guest.post(
                request_id, VisitStep::kRejected, std::as_bytes(std::span(login_advice(has_credentials))));
    }
}

}  // namespace fulmar::cluster
