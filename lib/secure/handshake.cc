#include "secure/handshake.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "base/printable.h"

namespace fulmar::secure {

Handshake::Handshake(Instant now, const Context& context, const Start& start, std::unique_ptr<TlsSession> tls)
    : context_(context), start_(start), tls_(std::move(tls)) {
    if (!start.is_server) {
        advance(now, {});
    }
}

void Handshake::receive(Instant now, const LinkPacket& piece) {
    const Bytes bytes = stream_.receive(now, piece);
    if (is_finished()) {
        // A client that refuses the greeting acknowledges it too.
        has_unconfirmed_keys_ = has_unconfirmed_keys_ && bytes.empty();
        return;
    }
    if (stream_.is_overrun()) {
        failure_ = {.reason = LinkRefusal::kHandshake, .detail = "it has sent more than 32 KiB"};
        tls_.reset();
    } else if (!bytes.empty()) {
        advance(now, bytes);
    }
}

void Handshake::advance(Instant now, Bytes bytes) {
    tls_->receive(bytes);
    failure_ = tls_->failure();
    if (const auto& peer = tls_->peer(); peer && !failure_) {
        failure_ = converse(now, *peer);
        if (failure_ && failure_->reason != LinkRefusal::kByPeer) {
            refuse(failure_->reason);
        }
    }
    if (FULMAR_PLANTED(kLinkUpEarly) && failure_ && !start_.is_server && own_.key_number != 0) {
        (void)add_keys(now, *tls_->peer(), own_);
    }
    std::vector<std::byte> output;
    tls_->take_output(output);
    stream_.write(now, output);
    if (failure_ || has_unconfirmed_keys_) {
        tls_.reset();
    }
}

void Handshake::refuse(LinkRefusal reason) {
    const std::string notice = reason == LinkRefusal::kDenied ? context_.journal.own_notice() : "";
    tls_->write(
        Greeting{.refusal = reason, .notice_length = static_cast<std::uint8_t>(notice.size())}.write());
    if (!notice.empty()) {
        tls_->write(std::as_bytes(std::span(notice)));
    }
}

/// TLS has verified the peer's certificate. Returns why there will be no link.
std::optional<Refusal> Handshake::converse(Instant now, const Certificate& peer) {
    const auto role = context_.links.roles().judge(peer);
    if (!role) {
        return Refusal{role.error(), peer.name};
    }
    if (name_hash(context_.crypto, peer.name) != start_.run.name_hash) {
        return Refusal{LinkRefusal::kHandshake, peer.name, "it claims the run of another name"};
    }
    if (!start_.is_server && own_.key_number == 0) {
        own_ = new_greeting();
        tls_->write(own_.write());
    }
    tls_->take_input(input_);
    if (input_.size() < Greeting::kBytes) {
        return std::nullopt;
    }
    const auto theirs = Greeting::read(Bytes(input_).first(Greeting::kBytes));
    if (theirs && theirs->refusal) {
        if (input_.size() < Greeting::kBytes + theirs->notice_length) {
            return std::nullopt;
        }
        if (theirs->notice_length > 0 && *role == LinkRole::kMember) {
            const std::string_view notice(
                reinterpret_cast<const char*>(&input_[Greeting::kBytes]), theirs->notice_length);
            context_.journal.change(
                [&](LinkReport& report) { report.heard_notice = base::printable(notice); });
        }
        return Refusal{LinkRefusal::kByPeer, peer.name, peers_reason(*theirs->refusal),
            *theirs->refusal == LinkRefusal::kDenied && !start_.is_server};
    }
    if (!theirs || theirs->run != start_.run) {
        return Refusal{LinkRefusal::kHandshake, peer.name, "its greeting is wrong"};
    }
    if (start_.is_server) {
        own_ = new_greeting();
    }
    if (const auto refused = add_keys(now, peer, *theirs)) {
        return Refusal{*refused, peer.name};
    }
    if (start_.is_server) {
        tls_->write(own_.write());
    }
    return std::nullopt;
}

Greeting Handshake::new_greeting() const {
    return {.key_number = context_.links.new_number(),
        .generation = context_.links.generation(start_.run) + 1,
        .run = context_.run};
}

std::optional<LinkRefusal> Handshake::add_keys(Instant now, const Certificate& peer, const Greeting& theirs) {
    FULMAR_ASSERT(!has_unconfirmed_keys_, "a second export of the same secrets would repeat nonces");
    Agreement agreement{start_.run, peer, start_.place.address, own_.key_number, theirs.key_number,
        {std::max(own_.generation, theirs.generation), start_.number}};
    if (!tls_->export_secrets(kExporterLabel, agreement.secrets)) {
        context_.crypto.wipe(agreement.secrets);
        return LinkRefusal::kHandshake;
    }
    if (start_.is_server) {
        const auto half = agreement.secrets.begin() + agreement.secrets.size() / 2;
        std::swap_ranges(agreement.secrets.begin(), half, half);
    }
    const auto refused = context_.links.add(now, agreement);
    has_unconfirmed_keys_ = !refused;
    return refused;
}

std::optional<std::uint32_t> Handshake::take_confirmed() {
    if (!has_unconfirmed_keys_ || (start_.is_server && !stream_.is_acknowledged())) {
        return std::nullopt;
    }
    FULMAR_SIM_ASSERT(is_finished() && own_.key_number != 0, "only a finished handshake has keys");
    has_unconfirmed_keys_ = false;
    return own_.key_number;
}

void Handshake::transmit(Instant now) {
    const LinkPacket header = start_.is_server
                                  ? LinkPacket{.type = LinkPacket::Type::kToClient, .number = start_.number}
                                  : LinkPacket{.type = LinkPacket::Type::kToServer,
                                        .number = start_.number,
                                        .run = context_.run,
                                        .cookie = start_.cookie};
    stream_.transmit(now, header, [this](const LinkPacket& piece) {
        LinkPacket::Buffer buffer;
        const Bytes bytes = piece.write(buffer);
        context_.posts[index_of(start_.place.side)].to_sealer.offer(
            Piece{start_.place, {bytes.begin(), bytes.end()}});
    });
}

}  // namespace fulmar::secure
