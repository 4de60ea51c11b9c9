#include "cluster_member/requests/backup_requests.h"

#include <algorithm>

#include "cluster/state_machine.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/options.h"
#include "cluster_member/requests/visit.h"

namespace fulmar::cluster {

bool BackupRequests::on_visit(Visit& visit, Instant now) {
    const auto report = sbe::Decoder<ReportBackup>::decode(visit.request());
    const auto retirement = sbe::Decoder<RetireBackup>::decode(visit.request());
    if (!report && !retirement && !sbe::Decoder<ListBackups>::decode(visit.request())) {
        return false;
    }
    if ((!retirement || visit.require(Right::kRetireBackup)) && admit(visit) &&
        (!report || take(visit, *report, now)) && (!retirement || take(visit, *retirement))) {
        answer(visit);
    }
    return true;
}

bool BackupRequests::admit(Visit& visit) const {
    if (!parts_.leadership.is_ours) {
        visit.refuse(VisitFault::kNotLeader, "only the leader keeps the backups' claims");
    }
    return !visit.is_taken();
}

bool BackupRequests::take(Visit& visit, const sbe::Decoder<ReportBackup>& report, Instant now) {
    const std::string_view name = report.data<"name">();
    const std::int64_t position = report.get<"position">();
    const BackupClaim* claim = find(name);
    BackupHead head{};
    if (!parts_.options.allows_backups()) {
        visit.refuse(VisitFault::kRefused,
            "the leader serves no backups: set `serve-backups = true` in each member's configuration");
    } else if (!parts_.options.may_run_backups(visit.principal())) {
        visit.refuse(VisitFault::kRefused,
            "this login may not run a backup: add its name to `backup-clients` in each member's configuration");
    } else if (!BackupClaims::is_valid_name(name) || position < 0 ||
               report.data<"head">().size() != head.size()) {
        visit.refuse(VisitFault::kRefused, "the backup's report is malformed");
    } else if (HistoryId{report.get<"historyHigh">(), report.get<"historyLow">()} !=
               parts_.state.history().id()) {
        visit.refuse(VisitFault::kOtherHistory, "the leader is of another history than the backup");
    } else if (position > parts_.state.position()) {
        visit.refuse(VisitFault::kAgain, "the backup has more of the log than the leader has applied");
    } else if (claim == nullptr && parts_.state.backups().size() >= BackupClaims::kBackupsMax) {
        visit.refuse(
            VisitFault::kRefused, "the cluster has " + std::to_string(BackupClaims::kBackupsMax) +
                                      " backups, which is the limit: end one with `fulmar backup retire`");
    }
    if (visit.is_taken()) {
        return false;
    }
    if (claim != nullptr) {
        silences_.on_report(name, report.get<"goesOn">() == 1, now, report.get<"gaps">().value_or(0));
    }
    std::ranges::copy(report.data<"head">(), head.begin());
    const std::span<const std::byte> expected = report.data<"expected">();
    const bool is_change = claim == nullptr ? expected.empty()
                                            : std::ranges::equal(claim->head, expected) &&
                                                  (claim->head != head || claim->position != position);
    if (is_change && may_log(name, now) && parts_.appender.append_backup_reached(name, position, head)) {
        logged_at_.emplace(name, now);
    }
    return true;
}

bool BackupRequests::take(Visit& visit, const sbe::Decoder<RetireBackup>& request) {
    if (!parts_.options.is_admin(visit.principal())) {
        visit.refuse(VisitFault::kRefused,
            "only the members' `admins` may retire a backup: log in as one of them, or run this on a member's machine "
            R"(with only its `driver-dir` as --dir; see "Only an admin retires a backup" in CHANGELOG.md)");
        return false;
    }
    const std::string_view name = request.data<"name">();
    // The visitor repeats its request.
    (void)parts_.appender.act_once({login_author(visit.principal()), "backup retire " + record_word(name)},
        [&] { return retire(name); });
    return true;
}

Status BackupRequests::retire(std::string_view name) {
    if (find(name) == nullptr) {
        return fail(ErrorCode::kGeneric, explain_unknown_backup(name, parts_.state.backups()));
    }
    return parts_.state.position() >= parts_.appender.backups_retired_until() &&
                   parts_.appender.append_backup_retired(name)
               ? Status(Done{})
               : fail(ErrorCode::kResourceTemporarilyUnavailable, "the log takes nothing now: try again");
}

std::map<std::string, Duration> BackupRequests::silent(std::int64_t time_ns, Instant now) {
    const std::span<const BackupClaim> claims =
        parts_.leadership.is_ours ? parts_.state.backups() : std::span<const BackupClaim>();
    // A log with a claim has a history.
    return silences_.look(
        claims, time_ns, now, claims.empty() ? Branch{} : parts_.state.history().branches.back());
}

const BackupClaim* BackupRequests::find(std::string_view name) const {
    const std::span<const BackupClaim> claims = parts_.state.backups();
    const auto found = std::ranges::find(claims, name, &BackupClaim::name);
    return found == claims.end() ? nullptr : &*found;
}

bool BackupRequests::may_log(std::string_view name, Instant now) {
    std::erase_if(logged_at_, [&](const auto& each) { return now - each.second >= kEntryInterval; });
    // Until a retirement is applied, the state still has its claim, and a report would bring that back.
    return parts_.state.position() >= parts_.appender.backups_retired_until() &&
           logged_at_.size() < BackupClaims::kBackupsMax && !logged_at_.contains(name);
}

void BackupRequests::answer(Visit& visit) const {
    visit.answer(encode_visit<BackupList>([&](sbe::Encoder<BackupList>& list) {
        const HistoryId history = parts_.state.history().id();
        list.set<"historyHigh">(history.high).set<"historyLow">(history.low);
        list.set<"appliedPosition">(parts_.state.position());
        auto backups = list.group<"backups">();
        for (const BackupClaim& claim : parts_.state.backups()) {
            auto each = backups.add();
            each.set<"position">(claim.position).set<"timeNs">(claim.time_ns);
            each.data<"name">(claim.name);
            each.data<"head">(std::span<const std::byte>(claim.head));
        }
    }));
}

}  // namespace fulmar::cluster
