// How a sequencer's leader keeps applications apart: their own gateways, their list, and their loops.
#include "base/printable.h"
#include "sequencer/leader/control/switch_handler.h"
#include "sequencer/leader/leader.h"
#include "sequencer/order/everybody.h"
#include "sequencer/order/overload_schema.h"
#include "sequencer/order/refusal.h"

namespace fulmar::sequencer {

bool Leader::is_retired(const SourceState& source) const {
    return source.is_halted && claims_ != nullptr && claims_->is_retired(source.name);
}

bool Leader::is_halted_for(const SourceState& source, std::span<const std::byte> principal) const {
    const Retirement* retirement = claims_ != nullptr ? claims_->find_retirement(source.name) : nullptr;
    return source.is_halted && (retirement == nullptr || retirement->is_reopened) &&
           (source.principal.empty() || std::ranges::equal(source.principal, principal));
}

std::optional<bool> Leader::is_kept_out(const sbe::Decoder<Opened>& opening, const SourceState* source,
    std::span<const std::byte> principal) const {
    if (source == nullptr || source->has_writer(opening.get<"openId">()) ||
        (source->is_halted && !is_halted_for(*source, principal))) {
        return false;
    }
    return source->kind == SourceKind::kGroup && switches_ != nullptr
               ? switches_->is_halted(*source, opening.data<"replica">())
               : is_halted_for(*source, principal);
}

Status Leader::check_listed(std::string_view application) const {
    // A wrong list on one member must not end a running service at the next election.
    const SourceState* source = applied_.find(application);
    if (options_.lists(application) || (source != nullptr && !source->is_halted)) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        "member " + std::to_string(sessions_.options().id) + " does not have '" +
            base::printable(application) +
            "' in `sequencer.applications`: add it on all members, or try a build with --canary under a listed name");
}

bool Leader::is_unlisted(const SourceState& source) const {
    return source.kind == SourceKind::kGroup && !source.is_halted && !options_.lists(source.name);
}

std::int64_t Leader::eager_replicas(const SourceState& source) const {
    return std::ranges::count_if(
        source.writers, [this](const Writer& each) { return eager_.reads_ahead(each.session); });
}

bool Leader::is_only_eager(const SourceState& source) const {
    const auto could_serve = [&](const Writer& each) {
        const ReplicaReport* report = reports_.find(each.session);
        // A replica that has diverged has a trouble of its own, with another remedy.
        return !eager_.reads_ahead(each.session) &&
               (report == nullptr || report->applied != 0 || source.dispute.find(each.session) != nullptr);
    };
    return eager_replicas(source) > 0 && std::ranges::none_of(source.writers, could_serve);
}

Result<SourceId> Leader::find_recipient(std::string_view name) const {
    const auto is_application = [this](const SourceState& each) {
        return each.kind == SourceKind::kGroup && !is_retired(each);
    };
    if (const SourceState* named = applied_.find(name); named != nullptr && is_application(*named)) {
        return named->id;
    }
    std::vector<SourceId> all;
    std::vector<SourceId> required;
    std::string names;
    for (const SourceState& each : applied_.applications()) {
        if (is_application(each)) {
            all.push_back(each.id);
            names += (names.empty() ? "" : ", ") + each.name;
            const ClaimedApplication* claimed = claims_ != nullptr ? claims_->find(each.name) : nullptr;
            required.insert(
                required.end(), claimed != nullptr && claimed->rules.is_optional() ? 0 : 1, each.id);
        }
    }
    // An optional application that joins must not shut out the gateways that have needed no name so far.
    if (name.empty() && (all.size() == 1 || required.size() == 1)) {
        return (required.empty() ? all : required).front();
    }
    const std::string which = name.empty() ? "" : " '" + std::string(name.substr(0, kNameMax)) + "'";
    const std::string choice = names.substr(0, kNameMax) + (names.size() > kNameMax ? " ..." : "");
    return fail(all.empty() ? ErrorCode::kResourceTemporarilyUnavailable : ErrorCode::kGeneric,
        base::printable(name.empty() && !all.empty()
                            ? "the cluster has several applications: name one of " + choice
                            : "the cluster has no application" + which + ": start a replica of it first" +
                                  (all.empty() ? "" : ", or name one of " + choice)));
}

Status Leader::admit_application(const sbe::Decoder<Opened>& opening, std::span<const std::byte> tail) {
    if (opening.get<"kind">() == SourceKind::kGroup) {
        return check_listed(opening.data<"name">());
    }
    const auto wish = sbe::Decoder<OpenFor>::decode(tail);
    if (!wish || wish->get<"afterEpoch">() != 0) {
        return Done{};
    }
    const std::string_view name = wish->data<"application">();
    FULMAR_TRY(application, name == kEveryApplication ? Result<SourceId>(kEverybody) : find_recipient(name));
    tell_recipient(opening.get<"clusterSessionId">(), application);
    return Done{};
}

void Leader::tell_recipient(cluster::SessionId session, SourceId application) {
    sessions_.post<Recipient>(session, [&](auto& message) {
        message.template set<"clusterSessionId">(session).template set<"application">(application);
        message.template set<"mayReopen">(std::uint8_t{1});
    });
}

ControlledAction Leader::on_recipient(std::span<const std::byte> message) {
    const auto said = sbe::Decoder<Recipient>::decode(message);
    if (!said || !is_from_writer(*said)) {
        return refuse();
    }
    const SourceState& writer = *applied_.find(said->get<"source">());
    admission_.set_recipient(writer, said->get<"application">());
    if (const auto report = sbe::Decoder<RecipientAndRefusals>::decode(message)) {
        admission_.queues().on_refusals(writer.id, report->get<"application">(), report->get<"refused">(),
            report->get<"sharesName">() != 0, now_);
        return ControlledAction::kContinue;
    }
    const auto state = sbe::Decoder<RecipientAndState>::decode(message);
    if (state && state->get<"lacksFrom">() != 0) {
        feeds_.on_complaint(writer, state->get<"lacksFrom">() - 1, now_);
    } else {
        feeds_.on_content(writer);
    }
    if (auto* session = open_session(said->get<"clusterSessionId">());
        session != nullptr && state && state->get<"placement">() != 0) {
        session->placement = state->get<"placement">();
    }
    return ControlledAction::kContinue;
}

std::string Leader::why_away(const SourceState& application) const {
    if (application.is_halted) {
        return is_retired(application) ? "is retired" : "is halted";
    }
    if (admission_.holds(application)) {
        return "is held because its replicas disagree";
    }
    return std::string(admission_.stop_of(application.name).substr(0, kNameMax));
}

std::string_view Leader::awaited_text(SourceId to, RefusalReason reason) {
    if (reason != RefusalReason::kAway) {
        return reason == RefusalReason::kLogFull ? admission_.filled_by() : std::string_view();
    }
    const SourceState& application = admission_.awaited_by(to);
    const auto [known, is_new] = absences_.try_emplace(application.id);
    if (is_new) {
        known->second = awaited_with_reason(application.name, why_away(application));
    }
    return known->second;
}

health::Troubles Leader::troubles() const {
    const bool serves_any = feeds_.has_complaints() && feeds_.serves_any(applied_);
    health::Troubles found;
    const auto examine = [&](const SourceState& source) {
        if (feeds_.lacks_feed(source)) {
            found.push_back(health::Trouble{health::Kind::kNoFeed, source.name}.when("mild", serves_any));
        }
        if (const SourceState* partner = applied_.find(loops_.loop_of(source.id).partner)) {
            found.push_back(
                health::Trouble{health::Kind::kAnswerLoop, source.name}.with("other", partner->name));
        }
        if (is_unlisted(source)) {
            found.push_back({health::Kind::kUnlisted, source.name});
        }
        if (is_only_eager(source)) {
            found.push_back({health::Kind::kOnlyEager, source.name});
        }
    };
    if (is_leading() && feeds_.has_complaints()) {
        std::ranges::for_each(applied_.sources(), examine);
    } else if (is_leading()) {
        for (const SourceState& application : applied_.applications()) {
            examine(application);
        }
    }
    if (is_leading()) {
        admission_.add_troubles(found, now_);
        found.insert(found.end(), tenants_.troubles().begin(), tenants_.troubles().end());
    }
    return found;
}

/// A gateway that names no application is told the only one that it reaches, since it may not write to
/// everybody.
Status Leader::admit_tenants_application(
    const sbe::Decoder<Opened>& opening, std::span<const std::byte> tail) {
    const auto wish = sbe::Decoder<OpenFor>::decode(tail);
    const std::string_view step = opening.data<"replica">();
    if (wish ? wish->get<"afterEpoch">() != 0
             : step == gateway_step::kConfirm || step == gateway_step::kReturn) {
        return Done{};  // It knows its application.
    }
    const std::string_view name = wish ? wish->data<"application">() : std::string_view();
    if (name == kEveryApplication) {
        return fail(ErrorCode::kGeneric, "a tenant may not write to everybody: name its application");
    }
    const cluster::ClientSessions::Session& session = *sessions_.find(opening.get<"clusterSessionId">());
    std::vector<SourceId> reached;
    for (const SourceState& each : applied_.applications()) {
        if (each.kind == SourceKind::kGroup && !is_retired(each) &&
            options_.reaches(session.owner, each.name)) {
            reached.push_back(each.id);
        }
    }
    const Result<SourceId> application =
        name.empty() && reached.size() == 1 ? reached.front() : find_recipient(name);
    if (application && std::ranges::contains(reached, *application)) {
        tell_recipient(session.id, *application);
        return Done{};
    }
    if (!application && application.error().code == ErrorCode::kResourceTemporarilyUnavailable) {
        return Unexpected{application.error()};
    }
    if (name.empty() && !reached.empty()) {
        return fail(
            ErrorCode::kGeneric, "the cluster has several applications: ask its operator which one to name");
    }
    const std::string which = name.empty() ? "" : " '" + base::printable(name.substr(0, kNameMax)) + "'";
    return fail(
        ErrorCode::kGeneric, "the cluster has no application" + which + " for this tenant: " + kReachAdvice);
}

}  // namespace fulmar::sequencer
