#include "agent/link_counters.h"

#include "secure/links.h"

namespace fulmar::agent {
namespace {

constexpr Duration kLinkUpdateInterval = milliseconds(50);
constexpr Duration kLinksOnlyQuiet = seconds(10);
constexpr std::string_view kFilesInForce = "files rejected";

}  // namespace

LinkCounters::LinkCounters(ConductorServices& services, const ConductorContext& context)
    : services_(services),
      manager_(*context.counters),
      links_(context.links),
      on_notice_(context.on_notice),
      sealed_peers_(context.sealed_peers) {
    if (links_ == nullptr) {
        return;
    }
    namespace type = layout::counter_type;
    mode_ = allocate(type::kLinkMode, "");
    mode_.set_release(static_cast<std::int64_t>(links_->mode()));
    links_up_ = allocate(type::kLinksUp, "up");
    handshakes_ = allocate(type::kLinkHandshakes, "handshakes");
    last_refusal_ = allocate(type::kLinkLastRefusal, "last refusal");
    expiry_ = allocate(type::kLinkCertificateExpiry, "certificate expires");
    files_rejected_ = allocate(type::kLinkFilesRejected, kFilesInForce);
    plain_packets_ = allocate(type::kLinkPlainPackets, "plain packets");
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

void LinkCounters::update(Instant now) {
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
    plain_packets_.set_release(
        static_cast<std::int64_t>(links_->sealer(secure::Side::kSender).plain_packets() +
                                  links_->sealer(secure::Side::kReceiver).plain_packets()));
    if (const auto report = links_->journal().take_report()) {
        show(*report);
    }
}

void LinkCounters::show(const secure::LinkReport& report) {
    relabel(mode_, report.name + " " + std::string(report.role ? link_role_name(*report.role) : "none") +
                       " " + std::string(layout::link_mode_name(links_->mode())));
    links_up_.set_release(static_cast<std::int64_t>(report.links));
    handshakes_.set_release(static_cast<std::int64_t>(report.handshakes));
    expiry_.set_release(report.expires_at);
    relabel(files_rejected_, report.rejected_files.empty() ? kFilesInForce : report.rejected_files);
    files_rejected_.set_release(report.rejected_files.empty() ? 0 : 1);
    if (!report.last_refusal.empty()) {
        show_refusal(report.last_refusal);
    }
    for (const std::string& line : report.lines) {
        if (on_notice_) {
            on_notice_(line);
        }
    }
}

void LinkCounters::show_refusal(const std::string& line) {
    if (last_refusal_.id() == layout::kNullCounterId) {
        last_refusal_ = allocate(layout::counter_type::kLinkLastRefusal, "");
    }
    relabel(last_refusal_, line);
    last_refusal_.set_release(services_.epoch_ms());
}

void LinkCounters::show_sealed_peer(Instant now, const port::Endpoint& peer) {
    const std::string line = secure::refusal_line(peer,
        {.reason = layout::LinkRefusal::kByPeer,
            .detail =
                "it takes only sealed packets; give this driver a `secure-dir`, or set FULMAR_SECURE_DIR"});
    show_refusal(line);
    if (now >= next_notice_ && on_notice_) {
        next_notice_ = now + kLinksOnlyQuiet;
        on_notice_(line);
    }
}

}  // namespace fulmar::agent
