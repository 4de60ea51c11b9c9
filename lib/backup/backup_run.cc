#include "backup/backup_run.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "base/utc_text.h"

namespace fulmar::backup {
namespace {

constexpr int kRunCompletionsMax = 64;

/// Returns the term of the last message before the catalog's end.
std::int64_t term_at_end(const Catalog& catalog, const Place& end) {
    if (!catalog.pieces().empty() && catalog.pieces().back().end == end) {
        return catalog.pieces().back().term;
    }
    const MemberSnapshot* snapshot = catalog.member_snapshot_from(end.position);
    return snapshot != nullptr && snapshot->place == end ? snapshot->term : PieceScan::kAnyTerm;
}

/// Returns where the stretch begins that goes on at the catalog's end.
std::int64_t stretch_begin(const Catalog& catalog, const Place& end) {
    if (!catalog.gaps().empty()) {
        return catalog.gaps().back().end.position;
    }
    return catalog.pieces().empty() ? end.position : catalog.pieces().front().begin.position;
}

/// Returns the oldest snapshot from which this member has the log, whether it or the backup holds the
/// snapshot.
std::optional<std::int64_t> oldest_start(const Catalog& catalog, const cluster::ClusterDescription& member) {
    if (member.begin_position == 0) {
        return 0;
    }
    const auto listed = std::ranges::find_if(
        member.snapshots, [&](const auto& each) { return each.position >= member.begin_position; });
    const MemberSnapshot* held = catalog.member_snapshot_from(member.begin_position);
    if (held != nullptr && (listed == member.snapshots.end() || held->place.position < listed->position)) {
        return held->place.position;
    }
    return listed == member.snapshots.end() ? std::nullopt : std::optional(listed->position);
}

std::string gap_notice(const Gap& gap, bool is_sequencer) {
    const std::string what =
        is_sequencer
            ? "index " + std::to_string(gap.begin.index + 1) + " to " + std::to_string(gap.end.index)
            : "position " + std::to_string(gap.begin.position) + " to " + std::to_string(gap.end.position);
    return "gap: the members have purged " + what + " (until " + base::utc_text(gap.end.time_ns) +
           ") before the backup could copy it, so it goes on from their snapshot";
}

}  // namespace

BackupRun::BackupRun(RunOptions options, const Ports& ports, Catalog catalog)
    : options_(std::move(options)),
      catalog_(std::move(catalog)),
      chain_(ports.hub, catalog_, ChainWriter::Role::kRun),
      parts_{options_, ports.visitor, ports.hub, ports.clock, chain_},
      survey_(std::make_unique<ClusterSurvey>(parts_)),
      snapshots_(parts_) {}

int BackupRun::poll(Instant now) {
    if (is_done_) {
        return 0;
    }
    int work = parts_.visitor.poll(now) + parts_.hub.poll(kRunCompletionsMax) + chain_.poll(now);
    const bool has_news = survey_->poll(now) > 0;
    if (has_news) {
        take_survey(*survey_);
    }
    const std::optional<std::int64_t> start_before = start_;
    const cluster::ClusterDescription* description = survey_->description();
    if (log_ == nullptr && !is_stopping_ && chain_.is_idle() && description != nullptr && facts_) {
        find_start(*description, *facts_);
    }
    if (start_ && (has_news || start_ != start_before)) {
        // The members may still have snapshots that `prune` has removed, or is removing at this moment.
        snapshots_.want(*survey_, std::max(*start_, catalog_.pruned_until()));
    }
    if (const auto position = claimed_position(); position && claim_ != nullptr) {
        work += claim_->poll(now, *position);
    }
    if (log_ != nullptr) {
        work += log_->poll(now);
    }
    if (may_write()) {
        // A snapshot is of no use before the log reaches it, so the log gets the last room on the disk.
        const bool is_log_stuck = log_ != nullptr && log_->pieces().trouble();
        work += snapshots_.poll(now, is_log_stuck ? claimed_position().value_or(0) : INT64_MAX);
    }
    check_errors();
    if (log_ != nullptr) {
        watch_log(*log_, now);
    }
    if (is_stopping_) {
        wind_up(now);
    }
    return work;
}

void BackupRun::take_survey(const ClusterSurvey& survey) {
    facts_ = survey.facts();
    if (facts_) {
        chain_.set_facts(*facts_);
    }
    if (claim_ == nullptr && survey.description() != nullptr) {
        claim_ = std::make_unique<ClaimReport>(parts_, survey.description()->history.branches.back());
    }
}

void BackupRun::find_start(const cluster::ClusterDescription& description, const ClusterFacts& facts) {
    if (gone_at_ && survey_->described_at() < *gone_at_) {
        return;
    }
    const std::optional<Place> end = catalog_.end();
    if (end && (!gone_at_ || description.begin_position <= end->position)) {
        start_ = stretch_begin(catalog_, *end);
        const bool was_gone = gone_at_.has_value();
        begin_log(facts, *end, term_at_end(catalog_, *end));
        if (was_gone) {
            log_->begin_with({ErrorCode::kResourceTemporarilyUnavailable,
                "member " + std::to_string(description.member_id) + " lists position " +
                    std::to_string(end->position) +
                    " in its log, but no member has sent it: check the directories with `fulmar cluster verify`"});
        }
        return;
    }
    start_ = oldest_start(catalog_, description);
    if (!start_) {
        start_trouble_ = Error{ErrorCode::kResourceTemporarilyUnavailable,
            "member " + std::to_string(description.member_id) +
                " has no snapshot from which its log goes on: take one with `fulmar cluster snapshot`"};
        return;
    }
    start_trouble_.reset();
    if (!may_write()) {
        return;
    }
    if (*start_ == 0) {
        return begin_log(facts, {}, 0);
    }
    const MemberSnapshot* snapshot = catalog_.member_snapshot_from(*start_);
    if (snapshot == nullptr || snapshot->place.position != *start_) {
        return;
    }
    if (!end) {
        return begin_log(facts, snapshot->place, snapshot->term);
    }
    const Gap gap{*end, snapshot->place};
    FULMAR_ASSERT(gap.begin.position < description.begin_position && gap.begin.position < gap.end.position,
        "a gap begins in log that the member has purged");
    (void)chain_.append(gap, parts_.clock.epoch_ns());
    gone_at_.reset();
    if (options_.on_notice) {
        options_.on_notice(gap_notice(gap, facts.is_sequencer));
    }
}

void BackupRun::begin_log(const ClusterFacts& facts, const Place& begin, std::int64_t term) {
    log_ = std::make_unique<LogCopy>(parts_, facts, begin, term);
    gone_at_.reset();
    start_trouble_.reset();
}

void BackupRun::watch_log(LogCopy& log, Instant now) {
    const std::optional<std::int64_t> goal =
        options_.is_once && claim_ != nullptr ? claim_->first_end() : std::nullopt;
    if (goal && log.pieces().end().position >= *goal) {
        log.stop();
        const ClusterSurvey::Applications* applications = survey_->applications();
        if (log.pieces().is_idle() && applications != nullptr && !snapshots_.lacks_any_until(*goal)) {
            stop();
        }
    } else if (log.is_gone() && log.pieces().is_idle()) {
        gone_at_ = now;
        log_.reset();
    }
}

void BackupRun::check_errors() {
    const bool is_registered = claim_ != nullptr && claim_->is_registered();
    if (survey_->has_met_other_history() || (claim_ != nullptr && claim_->has_met_other_history())) {
        if (may_write()) {
            return fail(other_history_error());
        }
        // An empty backup has first heard a member that was still replaying an earlier history.
        survey_ = std::make_unique<ClusterSurvey>(parts_);
        claim_.reset();
        facts_.reset();
        start_.reset();
        return;
    }
    const std::optional<Error> none;
    for (const auto* error : {&chain_.error(), claim_ != nullptr ? &claim_->error() : &none,
             log_ != nullptr ? &log_->error() : &none}) {
        if (*error) {
            return fail(**error);
        }
    }
    // A refusal at the start is a mistake in the settings. Later it may be a change that is being rolled out.
    for (const auto* refusal : {&survey_->trouble(), claim_ != nullptr ? &claim_->trouble() : &none}) {
        if (!is_registered && *refusal && (*refusal)->code == ErrorCode::kNotSupported) {
            return fail(**refusal);
        }
    }
}

void BackupRun::fail(Error error) {
    if (!error_) {
        error_ = std::move(error);
    }
    stop();
}

void BackupRun::wind_up(Instant now) {
    snapshots_.stop();
    if (log_ != nullptr) {
        log_->stop();
    }
    const bool is_saved =
        chain_.is_idle() && snapshots_.is_idle() && (log_ == nullptr || log_->pieces().is_idle());
    const bool cannot_save =
        chain_.error() || chain_.trouble() || (log_ != nullptr && log_->pieces().trouble());
    if (!is_saved && !cannot_save) {
        return;
    }
    report_until_ = report_until_.value_or(now + kLastReportTimeout);
    const std::optional<std::int64_t> position = claimed_position();
    const bool is_reported = error_ || !position || claim_ == nullptr || claim_->is_logged(*position);
    is_done_ = (is_reported || now >= *report_until_) && parts_.hub.under_way() == 0;
}

std::optional<std::int64_t> BackupRun::claimed_position() const {
    const std::optional<Place>& end = catalog_.end();
    return end ? std::max(end->position, start_.value_or(0)) : start_;
}

/// An empty backup waits until the leader has confirmed its history and its name.
bool BackupRun::may_write() const {
    return !catalog_.is_empty() || (claim_ != nullptr && claim_->is_registered());
}

std::optional<Error> BackupRun::trouble() const {
    const std::optional<Error> none;
    std::optional<Error> of_snapshots = snapshots_.trouble();
    for (const auto* each : {&chain_.trouble(), log_ != nullptr ? &log_->trouble() : &none,
             &survey_->trouble(), &start_trouble_, claim_ != nullptr ? &claim_->trouble() : &none}) {
        if (*each) {
            return *each;
        }
    }
    return of_snapshots;
}

RunStatus BackupRun::status(Instant now) const {
    RunStatus status{.is_following = log_ != nullptr,
        .end = catalog_.end().value_or(Place{.position = start_.value_or(0)}),
        .head = catalog_.head(),
        .snapshots_length = snapshots_.length_wanted(),
        .gaps = catalog_.gaps().size(),
        .last_gap_ns = catalog_.last_gap_ns(),
        .trouble = trouble()};
    const cluster::ClusterDescription* description = survey_->description();
    if (description == nullptr) {
        const std::int64_t since_ns = status.end.time_ns;
        status.lag =
            nanoseconds(since_ns == 0 ? 0 : std::max<std::int64_t>(0, parts_.clock.epoch_ns() - since_ns));
        return status;
    }
    std::int64_t commit = description->commit_position;
    std::int64_t since_ns = std::max(status.end.time_ns, description->history.branches.front().time_ns);
    bool is_behind = commit > status.end.position;
    if (log_ != nullptr) {
        const PieceWriter& pieces = log_->pieces();
        const std::optional<std::int64_t> news_ns = pieces.unsaved_news_ns();
        // The description may be newer than the last answer about the log, so it counts only without one.
        commit = log_->commit_position() == 0 || log_->trouble() ? std::max(commit, log_->commit_position())
                                                                 : log_->commit_position();
        is_behind = news_ns || commit > pieces.end().position;
        since_ns = news_ns.value_or(std::max({since_ns, pieces.end().time_ns, log_->caught_up_ns()}));
    }
    status.lag_length = is_behind ? std::max<std::int64_t>(0, commit - status.end.position) : 0;
    if (is_behind || (log_ != nullptr && log_->trouble())) {
        const std::int64_t cluster_ns = description->time_ns + (now - survey_->described_at()).ns;
        status.lag = nanoseconds(std::max<std::int64_t>(0, cluster_ns - since_ns));
    }
    return status;
}

}  // namespace fulmar::backup
