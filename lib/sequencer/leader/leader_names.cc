// How a sequencer's leader picks a free name for gateways that share one.
#include <string>

#include "base/plant.h"
#include "cluster_member/tenants.h"
#include "sequencer/leader/leader.h"
#include "sequencer/order/encoded.h"

namespace fulmar::sequencer {

bool Leader::picks_name(std::span<const std::byte> tail) const {
    const auto terms = sbe::Decoder<OpenFor>::decode(tail);
    return terms && terms->get<"needsFreeName">() == kPicksName;
}

std::span<const std::byte> Leader::with_picked_name(std::span<const std::byte> opening) {
    const auto asked = sbe::Decoder<Opened>::decode(opening);
    if (!asked || !order_ || asked->get<"kind">() != SourceKind::kGateway) {
        return opening;
    }
    const auto tail = opening.subspan(asked->encoded_length());
    const auto* session = open_session(asked->get<"clusterSessionId">());
    const std::string_view given = asked->data<"name">();
    const std::string_view step = asked->data<"replica">();
    if (session == nullptr || !picks_name(tail) || given.size() > kNameMax || step.size() > kNameMax) {
        return opening;
    }
    const std::string name =
        pick_name(given.substr(0, given.find_last_not_of("0123456789") + 1), asked->get<"openId">(),
            cluster::name_holder(session->is_tenant ? session->owner : "", session->principal));
    picked_ = encoded<Opened>(name.size() + step.size(), [&](sbe::Encoder<Opened>& event) {
        event.set<"clusterSessionId">(session->id)
            .set<"openId">(asked->get<"openId">())
            .set<"kind">(SourceKind::kGateway);
        event.data<"name">(name).data<"replica">(step);
    });
    picked_.insert(picked_.end(), tail.begin(), tail.end());
    return picked_;
}

/// The search ends at the first name that was never used, because no leader has picked one beyond it.
std::string Leader::pick_name(
    std::string_view stem, std::uint64_t open_id, std::span<const std::byte> principal) const {
    const bool has_owners = sessions_.options().authenticator != nullptr;
    std::string lowest_free;
    for (std::size_t number = 0;; ++number) {
        std::string name = std::string(stem) + std::to_string(number);
        const SourceState* source = applied_.find(name);
        const std::optional<std::uint64_t> opener = order_->opener_of(name);
        const bool is_repeated =
            opener == open_id ||
            (source != nullptr && (source->has_writer(open_id) || source->is_fenced(open_id)));
        if (is_repeated && !FULMAR_PLANTED(kPicksAgain)) {
            return name;
        }
        if (opener) {
            continue;
        }
        if (source == nullptr) {
            return lowest_free.empty() ? name : lowest_free;
        }
        if (lowest_free.empty() && source->is_gone && source->kind == SourceKind::kGateway &&
            !is_halted_for(*source, principal) &&
            cluster::marks_allow_opening(source->principal, source->is_halted, principal) &&
            (!has_owners || source->may_open(principal))) {
            lowest_free = std::move(name);
        }
    }
}

}  // namespace fulmar::sequencer
