#include "sequencer/leader/tenant_rules.h"

#include <algorithm>
#include <set>
#include <string>

#include "cluster_member/tenants.h"
#include "sequencer/leader/openings.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/inbox_schema.h"

namespace fulmar::sequencer {
namespace {

/// Whether all messages of a BatchRequest go to the same application, and answer nothing. A malformed batch
/// may pass, since the log gets only its refusal.
bool is_request_to_application(
    const sbe::Decoder<BatchRequest>& batch, std::span<const std::byte> message, const OrderState& order) {
    const SourceState* recipient = order.find(first_recipient(message));
    if (recipient == nullptr || recipient->kind != SourceKind::kGroup || batch.get<"cause">() != 0) {
        return false;
    }
    for (std::size_t at = kBatchHeader; at + kMessageHeader <= message.size();
         at += length_in_batch(base::load_le<std::uint32_t>(message.data(), at) & kMessageLengthMax)) {
        if (base::load_le<SourceId>(message.data(), at + sizeof(std::uint32_t)) != recipient->id) {
            return false;
        }
    }
    return true;
}

}  // namespace

bool TenantRules::admit(std::span<const std::byte> message, const LinkPeer& tenant) {
    const auto session_of = [&](const auto& request) {
        Session* session = sessions_.find(request.template get<"clusterSessionId">());
        return session != nullptr && !session->is_ending &&
                       sessions_.admit(*session, &tenant, cluster::Right::kSession)
                   ? session
                   : nullptr;
    };
    if (const auto batch = sbe::Decoder<BatchRequest>::decode(message)) [[likely]] {
        Session* session = session_of(*batch);
        if (session == nullptr || !admit_source(*session, batch->get<"source">())) {
            return false;
        }
        if (!is_request_to_application(*batch, message, applied_)) {
            sessions_.end(*session, cluster::CloseReason::kServiceAction,
                "a tenant may write only requests to its application: address the whole batch to that one");
        } else if (!options_.reaches(tenant.name, applied_.find(first_recipient(message))->name)) {
            sessions_.end(*session, cluster::CloseReason::kServiceAction,
                std::string("this tenant may not write to that application: ") + kReachAdvice);
        }
        return !session->is_ending;
    }
    // A gateway repeats the other requests, so their answers need not pile up for one that reads none.
    if (const auto opening = sbe::Decoder<Opened>::decode(message)) {
        const Session* session = session_of(*opening);
        return session != nullptr && session->egress->has_room() && admit_opening(*opening, tenant);
    }
    const auto is_about_own_gateway = [&](const auto& decoded) {
        Session* session = decoded ? session_of(*decoded) : nullptr;
        return session != nullptr && session->egress->has_room() &&
               admit_source(*session, decoded->template get<"source">());
    };
    return is_about_own_gateway(sbe::Decoder<WantInbox>::decode(message)) ||
           is_about_own_gateway(sbe::Decoder<Recipient>::decode(message));
}

bool TenantRules::admit_source(Session& session, SourceId id) {
    const SourceState* source = applied_.find(id);
    if (source != nullptr && cluster::is_mark_of(session.owner, source->principal)) {
        return true;
    }
    sessions_.end(
        session, cluster::CloseReason::kServiceAction, cluster::explain_tenant_names(session.owner));
    return false;
}

bool TenantRules::admit_opening(const sbe::Decoder<Opened>& opening, const LinkPeer& tenant) {
    const bool is_gateway = opening.get<"kind">() == SourceKind::kGateway;
    if (is_gateway && cluster::is_tenants_name(tenant.name, opening.data<"name">())) {
        return true;
    }
    refuse_opening(sessions_, opening.get<"clusterSessionId">(), opening.get<"openId">(),
        is_gateway ? cluster::explain_tenant_names(tenant.name)
                   : cluster::explain_role(tenant, cluster::Right::kReplica));
    return false;
}

std::optional<ControlledAction> TenantRules::limit_names(
    const Session& session, std::uint64_t open_id, std::size_t opening) {
    const auto names = static_cast<std::size_t>(std::ranges::count_if(applied_.sources(),
        [&session](const SourceState& each) { return cluster::is_mark_of(session.owner, each.principal); }));
    if (names + opening < cluster::kTenantNamesMax) {
        return std::nullopt;
    }
    if (names < cluster::kTenantNamesMax) {
        return ControlledAction::kAbort;  // The openings in the log may be its last ones.
    }
    refuse_opening(sessions_, session.id, open_id,
        session.owner + " has used " + std::to_string(cluster::kTenantNamesMax) +
            " names, which is a tenant's limit, and closed ones still count: open one of those again, or ask the cluster's operator to add another tenant");
    return ControlledAction::kContinue;
}

void TenantRules::watch(Instant now) {
    if (now < due_) {
        return;
    }
    due_ = now + seconds(1);
    troubles_.clear();
    const std::set<std::string> tenants = sessions_.tenants();
    if (tenants.empty()) {
        return;
    }
    for (const SourceState& source : applied_.sources()) {
        if (source.kind != SourceKind::kGateway || source.is_gone ||
            cluster::is_tenant_mark(source.principal)) {
            continue;
        }
        const auto tenant = tenants.lower_bound(source.name.substr(0, source.name.find('.') + 1));
        if (tenant != tenants.end() && cluster::is_tenants_name(*tenant, source.name)) {
            troubles_.push_back(
                health::Trouble{health::Kind::kTenantsNameHeld, source.name}.with("tenant", *tenant));
        }
    }
}

}  // namespace fulmar::sequencer
