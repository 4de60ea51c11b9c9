#include "cluster_client/visit_link.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/bytes.h"

namespace fulmar::cluster_client {
namespace {

/// A stream to a running member has connected long before this.
constexpr Duration kProbeAfter = milliseconds(100);
constexpr Duration kConnectingMax = milliseconds(400);
constexpr std::int32_t kProbeTermLength = 64 * 1024;
/// Room for the fields, the endpoint and the ticket of an envelope.
constexpr std::size_t kVisitEnvelopeMax = 1024;

}  // namespace

VisitLink::VisitLink(const Sender& sender, MemberEndpoint member, std::size_t index)
    : sender_(sender), member_(std::move(member)), index_(index) {}

std::unique_ptr<Ingress> VisitLink::open(std::int32_t stream_id, std::int32_t term_length) const {
    const std::string common = "aeron:udp?sparse=true|linger=0|term-length=" + std::to_string(term_length);
    auto stream =
        std::make_unique<Ingress>(sender_.client, config::ChannelUri::parse(common).value(), stream_id, true);
    const Status learnt = stream->learn(std::to_string(member_.member_id) + "=" + member_.endpoint);
    FULMAR_ASSERT(learnt.has_value(), "the endpoint has been parsed before");
    return stream;
}

void VisitLink::poll(Instant now) {
    if (stream_ == nullptr) {
        stream_ = open(cluster::kVisitRequestStream, cluster::visit_streams(sender_.is_bulk).term_length);
        polled_at_ = opened_at_ = connected_at_ = now;
        was_connected_ = false;
    }
    stream_->poll(now);
    is_full_ = false;
    is_connected_ = stream_->members().front()->is_connected();
    if (is_connected_) {
        was_connected_ = true;
        connected_at_ = now;
        probe_.reset();
    } else {
        stream_->renew(*stream_->members().front(), now);
        probe(now);
    }
    polled_at_ = now;
    if (is_logging_in_ && is_connected_ && now >= log_in_at_) {
        // Each attempt has a number of its own, so that a late challenge is not answered.
        ++logins_;
        log_in_at_ = now + login_wait_.next();
        send_login(
            false, sender_.credentials.initial ? sender_.credentials.initial() : std::vector<std::byte>());
    }
}

void VisitLink::probe(Instant now) {
    if (!was_connected_ || now - connected_at_ < kProbeAfter) {
        return;
    }
    if (probe_ == nullptr) {
        probe_ = open(ClusterClientOptions{}.ingress_stream_id, kProbeTermLength);
    }
    probe_->poll(now);
    IngressMember& ingress = *probe_->members().front();
    if (!ingress.is_connected()) {
        probe_->renew(ingress, now);
    } else {
        stream_.reset();  // The member may have given the old stream up for good, so only a new one counts.
        probe_.reset();
    }
}

void VisitLink::close() {
    stream_.reset();
    probe_.reset();
    is_connected_ = is_silent_ = is_logging_in_ = false;
}

bool VisitLink::is_connecting(Instant now) const {
    return !is_connected_ && now - opened_at_ < kConnectingMax;
}

std::int64_t VisitLink::wire_id(std::int64_t number) const {
    return number * static_cast<std::int64_t>(kMembersMax) + static_cast<std::int64_t>(index_);
}

bool VisitLink::offer_pieces(term::Buffers pieces) {
    is_full_ = is_full_ || !is_connected_ || !offer(*stream_->members().front()->publication, pieces).is_ok();
    sent_at_ = is_full_ ? sent_at_ : polled_at_;
    return !is_full_;
}

bool VisitLink::send(std::int64_t number, std::span<const std::byte> request) {
    if (is_logging_in_ || is_full_ || !is_connected_) {
        return false;
    }
    std::array<std::byte, kVisitEnvelopeMax> buffer;
    sbe::Encoder<cluster::VisitRequest> envelope(buffer);
    envelope.set<"visitorId">(sender_.visitor_id).set<"requestId">(wire_id(number));
    envelope.set<"isBulk">(static_cast<std::uint8_t>(sender_.is_bulk));
    envelope.data<"endpoint">(sender_.endpoint);
    envelope.data<"ticket">(ticket_);
    // The envelope ends with the length of the request, which follows it without a copy.
    const std::span<std::byte> head = *envelope.finish();
    base::store_le(head.last(sizeof(std::uint32_t)).data(), 0, static_cast<std::uint32_t>(request.size()));
    const std::array<std::span<const std::byte>, 2> pieces{head, request};
    return offer_pieces(pieces);
}

void VisitLink::log_in() {
    ticket_.clear();
    if (!std::exchange(is_logging_in_, true)) {
        log_in_at_ = {};
        login_wait_.reset();
    }
}

void VisitLink::send_login(bool is_response, std::span<const std::byte> credentials) {
    // One byte too many is enough for the member to reject them.
    credentials = credentials.first(std::min(credentials.size(), cluster::kVisitCredentialsMax + 1));
    std::array<std::byte, kVisitEnvelopeMax + cluster::kVisitCredentialsMax> buffer;
    sbe::Encoder<cluster::VisitLogin> login(buffer);
    login.set<"visitorId">(sender_.visitor_id).set<"requestId">(wire_id(logins_));
    login.set<"isBulk">(static_cast<std::uint8_t>(sender_.is_bulk));
    login.set<"isResponse">(static_cast<std::uint8_t>(is_response));
    login.data<"endpoint">(sender_.endpoint);
    login.data<"credentials">(credentials);
    const std::span<const std::byte> bytes = *login.finish();
    (void)offer_pieces({&bytes, 1});  // The next attempt makes up for one that finds no room.
}

void VisitLink::on_challenge(std::int64_t number, std::span<const std::byte> challenge) {
    if (is_logging_in_ && number == logins_) {
        const auto& respond = sender_.credentials.on_challenge;
        send_login(true, respond ? respond(challenge) : std::vector<std::byte>());
    }
}

void VisitLink::on_ticket(std::span<const std::byte> ticket) {
    if (is_logging_in_ && ticket.size() <= cluster::kVisitTicketMax) {
        is_logging_in_ = false;
        ticket_.assign(ticket.begin(), ticket.end());
        ++tickets_;
    }
}

std::string VisitLink::name() const {
    return "member " + std::to_string(member_.member_id) + " at " + member_.endpoint;
}

std::string VisitLink::explain_silence() const {
    if (stream_ != nullptr && !stream_->trouble().empty()) {
        return "there is no stream to " + name() + ": " + stream_->trouble();
    }
    if (!is_connected_) {
        return name() + " cannot be reached: check that it runs and that the address is right";
    }
    if (is_logging_in_ && !is_silent_) {
        return name() + " has not finished the login yet";
    }
    return name() + " does not answer: check that it runs and can reach this program at " + sender_.endpoint;
}

}  // namespace fulmar::cluster_client
