#include "agent/link_counters.h"

#include <algorithm>
#include <utility>

#include "agent/receive_endpoints.h"
#include "agent/send_endpoints.h"
#include "layout/link_notice.h"
#include "secure/links.h"

namespace fulmar::agent {
namespace {

constexpr Duration kLinkUpdateInterval = milliseconds(50);
constexpr Duration kLinksOnlyQuiet = seconds(10);
/// A refused handshake is repeated every second.
constexpr Duration kRefusedAddressShownFor = seconds(3);
constexpr std::size_t kRefusedAddressesMax = 32;
constexpr std::string_view kFilesInForce = "files rejected";
constexpr std::string_view kNoPeerExpires = "no peer expires earlier";

}  // namespace

LinkCounters::LinkCounters(ConductorServices& services, const ConductorContext& context,
    const SendEndpoints& sending, const ReceiveEndpoints& receiving)
    : services_(services),
      manager_(*context.counters),
      sending_(sending),
      receiving_(receiving),
      links_(context.links),
      on_notice_(context.on_notice),
      sealed_peers_(context.sealed_peers) {
    if (links_ == nullptr) {
        return;
    }
    namespace type = layout::counter_type;
    mode_ = allocate(type::kLinkMode, "");
    mode_.set_release(static_cast<std::int64_t>(links_->mode()));
    folder_ = allocate(type::kLinkFolder, "");
    links_up_ = allocate(type::kLinksUp, "up");
    handshakes_ = allocate(type::kLinkHandshakes, "handshakes");
    last_refusal_ = allocate(type::kLinkLastRefusal, "last refusal");
    denials_ = allocate(type::kLinkDenials, "denials");
    open_handshakes_ = allocate(type::kLinkHandshakesOpen, "open handshakes");
    heard_notice_ = allocate(type::kLinkHeardNotice, "notice of a denial");
    expiry_ = allocate(type::kLinkCertificateExpiry, "certificate expires");
    peer_expiry_ = allocate(type::kLinkPeerCertificateExpiry, kNoPeerExpires);
    due_ = allocate(type::kLinkCertificateDue, "certificate is due");
    peer_due_ = allocate(type::kLinkPeerCertificateDue, "peer's certificate is due");
    files_rejected_ = allocate(type::kLinkFilesRejected, kFilesInForce);
    plain_packets_ = allocate(type::kLinkPlainPackets, "plain packets");
    last_plain_packet_ = allocate(type::kLinkLastPlainPacket, "last plain packet");
    for (std::size_t i = 0; i < refusals_.size(); ++i) {
        refusals_[i] = allocate(type::kLinkRefusals,
            "refused " + std::string(layout::kLinkRefusalWords[i].name), static_cast<std::int64_t>(i));
    }
    update({});
}

observe::Counter LinkCounters::allocate(
    std::int32_t type, std::string_view label, std::int64_t registration_id) {
    const std::string whole = std::string(layout::kLinkLabelStart).append(label);
    return services_.allocate_counter({type, {}, whole, registration_id, -1});
}

void LinkCounters::relabel(const observe::Counter& counter, std::string_view label) {
    const std::string whole = std::string(layout::kLinkLabelStart).append(label);
    manager_.set_label(counter.id(), whole);
}

bool LinkCounters::has_news() const {
    return links_->journal().has_news();
}

void LinkCounters::update(Instant now) {
    std::erase_if(refused_addresses_, [&](const auto& each) {
        return now >= each.second.until && (services_.free_counter(each.second.counter.id()), true);
    });
    next_update_ = now + kLinkUpdateInterval;
    if (links_ == nullptr) {
        for (SealedPeerQueue* peers : sealed_peers_) {
            if (port::Endpoint peer; peers != nullptr && peers->try_pop(peer)) {
                show_sealed_peer(now, peer);
            }
        }
        return;
    }
    for (std::size_t i = 0; i < refusals_.size(); ++i) {
        refusals_[i].set_release(
            static_cast<std::int64_t>(links_->journal().refusals(static_cast<layout::LinkRefusal>(i))));
    }
    const auto plain_packets =
        static_cast<std::int64_t>(links_->sealer(secure::Side::kSender).plain_packets() +
                                  links_->sealer(secure::Side::kReceiver).plain_packets());
    if (std::exchange(plain_packets_shown_, plain_packets) != plain_packets) {
        plain_packets_.set_release(plain_packets);
        last_plain_packet_.set_release(services_.epoch_ms());
    }
    if (!own_notice_.empty() && links_->journal().try_set_own_notice(own_notice_)) {
        own_notice_.clear();
    }
    if (const auto report = links_->journal().take_report()) {
        show(now, *report);
    }
}

void LinkCounters::show(Instant now, const secure::LinkReport& report) {
    relabel(mode_, report.name + " " + std::string(report.role ? link_role_name(*report.role) : "none") +
                       " " + std::string(layout::link_mode_name(links_->mode())));
    relabel(folder_, report.folder);
    links_up_.set_release(static_cast<std::int64_t>(report.links));
    handshakes_.set_release(static_cast<std::int64_t>(report.handshakes));
    due_.set_release(report.due_at);
    expiry_.set_release(report.expires_at);
    const bool is_peer_first = report.first_peer_expiry.due_at < report.due_at;
    peer_due_.set_release(is_peer_first ? report.first_peer_expiry.due_at : 0);
    relabel(peer_expiry_, is_peer_first ? report.first_peer_expiry.name : kNoPeerExpires);
    peer_expiry_.set_release(is_peer_first ? report.first_peer_expiry.at : 0);
    relabel(files_rejected_, report.rejected_files.empty() ? kFilesInForce : report.rejected_files);
    files_rejected_.set_release(report.rejected_files.empty() ? 0 : 1);
    if (!report.last_refusal.empty()) {
        show_refusal(report.last_refusal);
    }
    denials_.set_release(static_cast<std::int64_t>(report.denials));
    open_handshakes_.set_release(static_cast<std::int64_t>(report.open_handshakes));
    if (!report.heard_notice.empty() &&
        std::exchange(shown_notice_, report.heard_notice) != report.heard_notice) {
        show_notice(report.heard_notice);
    }
    if (!report.unlinked.empty()) {
        show_unlinked(now, report.unlinked);
    }
    for (const std::string& line : report.lines) {
        if (on_notice_) {
            on_notice_(line);
        }
    }
}

void LinkCounters::show_notice(std::string_view notice) {
    services_.free_counters(heard_histories_);
    const std::string label = std::string(layout::kLinkLabelStart) + "history in a denial";
    for (const layout::NoticedHistory& each : layout::decode_link_notice(notice)) {
        const auto key = std::as_bytes(std::span(&each, 1));
        heard_histories_.push_back(
            services_.allocate_counter({layout::counter_type::kLinkHeardHistory, key, label, 0, -1}).id());
    }
    heard_notice_.set_release(1);
}

void LinkCounters::show_refusal(const std::string& line) {
    if (last_refusal_.id() == layout::kNullCounterId) {
        last_refusal_ = allocate(layout::counter_type::kLinkLastRefusal, "");
    }
    relabel(last_refusal_, line);
    last_refusal_.set_release(services_.epoch_ms());
}

void LinkCounters::show_unlinked(Instant now, const std::map<port::Endpoint, std::string>& lines) {
    for (const auto& endpoint : sending_.all()) {
        if (const auto found = lines.find(endpoint->identity.address); found != lines.end()) {
            show_refused_address(now, sending_.peer_of(*endpoint), found->second);
        }
    }
    for (const auto& endpoint : receiving_.all()) {
        if (const auto found = lines.find(endpoint->identity.control); found != lines.end()) {
            show_refused_address(now, port::to_string(found->first), found->second);
        }
    }
}

void LinkCounters::show_refused_address(Instant now, const std::string& address, const std::string& line) {
    const std::string label = std::string(layout::kLinkLabelStart) + line;
    if (const auto shown = refused_addresses_.find(address); shown != refused_addresses_.end()) {
        manager_.set_label(shown->second.counter.id(), label);
        shown->second.until = now + kRefusedAddressShownFor;
    } else if (refused_addresses_.size() < kRefusedAddressesMax) {
        const auto key =
            std::as_bytes(std::span(address)).first(std::min(address.size(), layout::kCounterKeyMax));
        observe::Counter counter =
            services_.allocate_counter({layout::counter_type::kLinkRefusedAddress, key, label, 0, -1});
        counter.set_release(1);
        refused_addresses_[address] = {counter, now + kRefusedAddressShownFor};
    }
}

void LinkCounters::show_sealed_peer(Instant now, const port::Endpoint& peer) {
    const std::string line = secure::refusal_line(peer,
        {.reason = layout::LinkRefusal::kByPeer,
            .detail =
                "it takes only sealed packets; give this driver a `secure-dir`, or set FULMAR_SECURE_DIR"});
    show_refusal(line);
    show_unlinked(now, {{peer, line}});
    if (now >= next_notice_ && on_notice_) {
        next_notice_ = now + kLinksOnlyQuiet;
        on_notice_(line);
    }
}

}  // namespace fulmar::agent
