#include "sequencer/leader/openings.h"

#include <algorithm>

#include "base/assert.h"
#include "cluster_member/tenants.h"
#include "sequencer/retention/application_logins.h"

namespace fulmar::sequencer {
namespace {

WriterDenial fenced_writer() {
    return {DenialCause::kFenced,
        "another gateway has opened it and has replaced this one; give them different names if both should run"};
}

}  // namespace

std::optional<WriterDenial> Openings::judge(const sbe::Decoder<Opened>& opening, const SourceState* source,
    std::span<const std::byte> principal) const {
    // A gateway must not take the name before the application's first replica does, either.
    const std::optional<Status> named = check_login(options_.layer.logins, opening.data<"name">(), principal);
    if (named && !*named) {
        return WriterDenial{DenialCause::kNameTaken, named->error().message};
    }
    if (source == nullptr) {
        return std::nullopt;
    }
    if (!cluster::marks_allow_opening(source->principal, source->is_halted, principal)) {
        return WriterDenial{DenialCause::kNameTaken,
            cluster::is_tenant_mark(principal)
                ? "another driver has used the name, so a tenant can never have it: choose another one"
                : "the name belongs to a tenant: choose another one"};
    }
    // Without authentication all clients are alike.
    return judge_known(
        opening, *source, named || options_.authenticator == nullptr || source->may_open(principal));
}

std::optional<WriterDenial> Openings::judge_known(
    const sbe::Decoder<Opened>& opening, const SourceState& source, bool is_owner) const {
    FULMAR_ASSERT(opening.data<"name">() == source.name, "the opening is for this source");
    const std::uint64_t open_id = opening.get<"openId">();
    const std::string_view replica = opening.data<"replica">();
    // A gateway that still waits for its answer does not read the feed, so it learns these two facts here.
    if (source.is_fenced(open_id) && source.is_halted) {
        return halted();
    }
    if (source.is_fenced(open_id)) {
        return fenced_writer();
    }
    if (!is_owner) {
        return WriterDenial{DenialCause::kNameTaken,
            "the name belongs to another principal: log in as that one, or have an admin free it with `fulmar "
            "sequencer halt`"};
    }
    if (opening.get<"kind">() != source.kind) {
        const std::string owner = source.kind == SourceKind::kGateway ? "a gateway" : "an application";
        return WriterDenial{DenialCause::kNameTaken, "the name belongs to " + owner + ": choose another one"};
    }
    if (source.has_writer(open_id)) {
        return std::nullopt;
    }
    if (source.kind == SourceKind::kGroup) {
        const bool is_replaced = std::ranges::find(replaced_, open_id) != replaced_.end();
        return is_replaced ? std::optional(replaced(replica)) : std::nullopt;
    }
    // A new epoch for a gateway that is gone would fence its successor.
    if (replica == gateway_step::kReturn || replica == gateway_step::kConfirm) {
        return WriterDenial{
            DenialCause::kGone, "the log already says that this gateway is gone; open it again"};
    }
    return std::nullopt;
}

std::optional<WriterDenial> Openings::judge_terms(const sbe::Decoder<OpenFor>& terms, std::uint64_t open_id,
    const SourceState* source, cluster::HistoryId history) {
    if (source != nullptr && source->has_writer(open_id)) {
        return std::nullopt;  // It is a repetition.
    }
    if (terms.get<"needsFreeName">() != 0 && source != nullptr && source->is_connected()) {
        return WriterDenial{
            DenialCause::kNameTaken, "all names that it may take are in use: try again later"};
    }
    const std::uint32_t epoch = terms.get<"afterEpoch">();
    if (epoch == 0) {
        return std::nullopt;
    }
    if (source == nullptr || source->epoch < epoch ||
        history != cluster::HistoryId{terms.get<"historyHigh">(), terms.get<"historyLow">()}) {
        return WriterDenial{DenialCause::kOtherHistory, "the cluster was recovered, restored or replaced"};
    }
    if (source->is_halted) {
        return halted();
    }
    // An opening that came to nothing is no successor. It may even be this gateway's own.
    const bool is_stillborn = source->epoch == epoch + 1 && source->is_on_trial() && source->is_gone;
    return source->epoch == epoch || is_stillborn ? std::nullopt : std::optional(fenced_writer());
}

const Writer* Openings::replace(const sbe::Decoder<Opened>& opening, const SourceState& source) {
    const auto namesake = std::ranges::find(source.writers, opening.data<"replica">(), &Writer::replica);
    if (source.kind != SourceKind::kGroup || namesake == source.writers.end() ||
        namesake->open_id == opening.get<"openId">()) {
        return nullptr;
    }
    if (replaced_.size() == kReplacedMax) {
        replaced_.pop_front();
    }
    replaced_.push_back(namesake->open_id);
    return &*namesake;
}

WriterDenial Openings::halted() {
    return {
        DenialCause::kHalted, "an operator has halted it; it may write after `fulmar sequencer continue`"};
}

WriterDenial Openings::replaced(std::string_view replica) {
    return {DenialCause::kNameTaken, "another replica has started under the name '" + std::string(replica) +
                                         "' and has replaced this one; give each one its own --replica"};
}

void refuse_opening(cluster::ClientSessions& sessions, cluster::SessionId session, std::uint64_t open_id,
    std::string_view reason) {
    sessions.post<OpenRefusal>(session, [&](auto& refusal) {
        refusal.template set<"clusterSessionId">(session).template set<"openId">(open_id);
        refusal.template data<"reason">(reason);
    });
}

}  // namespace fulmar::sequencer
