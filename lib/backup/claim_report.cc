#include "backup/claim_report.h"

#include <algorithm>
#include <string>

#include "base/hex.h"
#include "cluster/end_schema.h"
#include "config/advice.h"

namespace fulmar::backup {
namespace {

std::string retiring_command(const RunParts& parts, const std::string& name) {
    config::Remedy remedy{"backup retire", {name}, {"--members", parts.visitor.options().members}};
    if (parts.visitor.options().credentials.initial) {
        remedy.log_in();
    }
    return config::advised(remedy);
}

}  // namespace

int ClaimReport::poll(Instant now, std::int64_t position) {
    if (visit_ == 0) {
        const Duration interval = trouble_ || is_logged(position) ? kIdleInterval : kBusyInterval;
        if (!error_ && (!answered_at_ || now - *answered_at_ >= interval)) {
            ask(position);
        }
        return 0;
    }
    const auto result = parts_.visitor.take(visit_);
    if (!result) {
        return 0;
    }
    visit_ = 0;
    if (needs_end()) {
        take_end(*result, now);
        return 1;
    }
    answered_at_ = now;
    has_met_other_history_ = result->fault == cluster::VisitFault::kOtherHistory;
    const Result<ClaimList> list =
        result->is_ok() ? decode_claim_list(result->bytes) : Result<ClaimList>(Unexpected{error_of(*result)});
    trouble_ = list ? std::nullopt : std::optional(list.error());
    if (list) {
        take(*list);
    }
    return 1;
}

bool ClaimReport::is_logged(std::int64_t position) const {
    return logged_ && logged_->position == position && logged_->head == parts_.chain.catalog().head().hash;
}

void ClaimReport::ask(std::int64_t position) {
    if (needs_end()) {
        visit_ = parts_.visitor.ask(cluster_client::VisitTarget::leader(), cluster::end_request());
        return;
    }
    const Hash head = parts_.chain.catalog().head().hash;
    const auto fill = [&](sbe::Encoder<cluster::ReportBackup>& report) {
        report.set<"historyHigh">(branch_.id.high)
            .set<"historyLow">(branch_.id.low)
            .set<"position">(position)
            .set<"goesOn">(parts_.options.is_once ? 0 : 1)
            .set<"gaps">(static_cast<std::uint32_t>(parts_.chain.catalog().gaps().size()));
        report.data<"name">(parts_.options.name);
        report.data<"head">(std::span<const std::byte>(head));
        report.data<"expected">(
            logged_ ? std::span<const std::byte>(logged_->head) : std::span<const std::byte>());
    };
    visit_ = parts_.visitor.ask(
        cluster_client::VisitTarget::leader(), cluster::encode_visit<cluster::ReportBackup>(fill));
}

void ClaimReport::take_end(const cluster_client::VisitResult& result, Instant now) {
    if (const auto end = sbe::Decoder<cluster::EndConfirmed>::decode(result.bytes)) {
        confirmed_end_ = end->get<"position">();
    } else {
        answered_at_ = now;
        trouble_ = error_of(result);
        trouble_->message = "no leader has confirmed where the log ends: " + result.text;
    }
}

void ClaimReport::take(const ClaimList& list) {
    if (!first_end_) {
        first_end_ = std::max(list.applied_position, confirmed_end_.value_or(0));
        tell_former_names(list);
    }
    const std::string& name = parts_.options.name;
    const cluster::BackupClaim* claim = list.find(name);
    if (claim == nullptr) {
        if (logged_) {
            error_ = Error{ErrorCode::kGeneric,
                "an operator has retired the backup '" + name + "': start it again if it should go on"};
        }
        return;
    }
    // `recover` leaves the claim of the backup that followed the previous history.
    const bool is_inherited = !is_registered_ && claim->is_inherited_by(branch_);
    const bool is_known = (logged_ && logged_->head == claim->head) || is_own(*claim);
    if (!is_known && !is_inherited) {
        const bool is_empty = parts_.chain.catalog().is_empty();
        error_ = Error{is_empty ? ErrorCode::kResourceTemporarilyUnavailable : ErrorCode::kGeneric,
            "the members know a backup '" + name + "' whose head " + base::to_hex(claim->head) +
                " is not in this directory, so it is another backup or " +
                (is_empty ? "its disk is not mounted yet: mount it, " : "this one has lost its end: ") +
                "choose another --name, or end that claim with " + retiring_command(parts_, name)};
        return;
    }
    logged_ = *claim;
    is_registered_ = is_registered_ || is_own(*claim);
}

void ClaimReport::tell_former_names(const ClaimList& list) const {
    const RunOptions& options = parts_.options;
    for (const cluster::BackupClaim& claim : list.claims) {
        if (options.on_notice && claim.name != options.name && parts_.chain.catalog().find(claim.head)) {
            options.on_notice(
                "this backup has also run under the name '" + claim.name +
                "', whose claim still holds the log: unless a copy goes on under that name, end it with " +
                retiring_command(parts_, claim.name));
        }
    }
}

bool ClaimReport::is_own(const cluster::BackupClaim& claim) const {
    const Catalog& catalog = parts_.chain.catalog();
    // The last run may have ended long after its last report, and a pruning may have removed that head since.
    const bool is_pruned =
        !is_registered_ && catalog.pruned_until() > 0 && claim.position <= catalog.pruned_until();
    return claim.head == Hash{} || catalog.find(claim.head).has_value() || is_pruned;
}

}  // namespace fulmar::backup
