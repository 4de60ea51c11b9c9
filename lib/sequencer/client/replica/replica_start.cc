#include "sequencer/client/replica/replica_start.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/plant.h"
#include "base/units.h"
#include "config/advice.h"
#include "sequencer/client/replica/advice.h"

namespace fulmar::sequencer {

int ReplicaStart::poll(Instant now) {
    if (error_) {
        return 0;
    }
    // The log drops that snapshot again when a quicker replica completes the hand-over.
    if (begun_.unlisted && parts_.registration.lists(*begun_.unlisted)) {
        begun_.unlisted.reset();
    }
    switch (stage_) {
        case Stage::kList: list_folder(); break;
        case Stage::kChoose:
            if (!is_waiting() || now >= choose_at_) {
                choose_at_ = now + kChooseInterval;
                const bool may_arrive = is_waiting() && takes_over() && uses_members();
                choose(may_arrive ? arrival_.poll(now, parts_.registration.application, *rules_.hand_over())
                                  : std::nullopt);
            }
            return is_waiting() ? 0 : 1;
        case Stage::kHistory:
            if (!history_->poll(now)) {
                return 0;
            }
            on_history();
            break;
        case Stage::kFetch: return fetch(now);
        case Stage::kCheck: check(); break;
        case Stage::kLoad: load(); break;
        case Stage::kFindEnd:
            if (!end_->poll(now) &&
                end_->waited() < std::min(ClusterWait::kLong, parts_.options.sequencer.connect_timeout / 2)) {
                return 0;
            }
            locator_.emplace(parts_.visitor, Locator::Wanted{.by = LocateBy::kEnd, .member = end_->member()});
            stage_ = Stage::kLocate;
            break;
        case Stage::kLocate:
            if (!locator_->poll(now)) {
                return 0;
            }
            on_located();
            break;
        case Stage::kDone: return 0;
    }
    return 1;
}

void ReplicaStart::list_folder() {
    stage_ = Stage::kChoose;
    if (parts_.store == nullptr || !parts_.store->has_folder()) {
        return;
    }
    for (const std::string& file : parts_.store->names()) {
        const auto head = read_head(file);
        if (!head) {
            reject({.file = file}, head.error().message);
        } else if (!head->name || head->name == parts_.replica.group()) {
            files_.push_back({head->snapshot, file, head->name.has_value()});
        } else if (file.size() == kSnapshotNameLength && refuse_foreign(file, *head->name)) {
            return;  // This replica's own snapshots would have such names, and would displace the file.
        }
    }
}

Result<SnapshotCheck::Head> ReplicaStart::read_head(const std::string& file) {
    FULMAR_TRY(opened, parts_.store->open(file));
    std::array<std::byte, SnapshotCheck::kHeadBytes> bytes;
    FULMAR_TRY(count, opened->read(0, bytes));
    SnapshotCheck start;
    FULMAR_TRY_VOID(start.take(std::span(bytes).first(count)));
    if (const auto& head = start.head()) {
        return *head;
    }
    return fail(ErrorCode::kGeneric, "the file ends too early, or its head is damaged");
}

bool ReplicaStart::refuse_foreign(const std::string& file, const std::string& name) {
    if (std::ranges::any_of(
            parts_.host.replicas(), [&](const auto& each) { return each->group() == name; })) {
        return false;
    }
    error_.emplace(EndReason::kSnapshotUnusable,
        parts_.store->path_of(file) + ": the snapshot belongs to another program: it holds '" + name +
            "' where this program runs '" + parts_.replica.group() +
            "'; leave it there, and give this program a folder of its own with --snapshots");
    return true;
}

bool ReplicaStart::takes_over() const {
    return !parts_.options.canary && rules_.hands_over_to(parts_.replica.rules().versions());
}

std::string ReplicaStart::why_inactive() const {
    const VersionRange build = parts_.replica.rules().versions();
    const std::uint32_t active = parts_.registration.active.value_or(build.newest);
    const bool may_run_beside = rules_.last_switch() == nullptr && !awaits_switch(parts_.options);
    if (build.has(active) || may_run_beside || parts_.options.canary || takes_over()) {
        return "";
    }
    return advise({"sequencer switch", {parts_.replica.group()}, {"--to", std::to_string(build.newest)}},
               parts_.options.sequencer.members) +
           ", since version " + std::to_string(active) + " is active";
}

bool ReplicaStart::may_begin_with(std::uint32_t version, const Place& place) const {
    if (takes_over()) {
        return rules_.hand_over()->hands_over(version, place);
    }
    const RuleChange* last = rules_.last_switch();
    return rules_.admits(version, place) &&
           (parts_.options.canary ? last == nullptr || place.position > last->position
                                  : rules_.can_replay(parts_.replica.rules().versions(), place.position));
}

std::uint32_t ReplicaStart::version_at(std::int64_t position) const {
    const VersionRange build = parts_.replica.rules().versions();
    if (parts_.options.canary) {
        return build.newest;
    }
    return takes_over()
               ? rules_.hand_over()->to
               : rules_.version_at(position).value_or(parts_.registration.active.value_or(build.oldest));
}

bool ReplicaStart::renew_rules() {
    const Rules& present = parts_.registration.rules;
    return !FULMAR_PLANTED(kRulesMixed) && std::exchange(rules_, present) != present;
}

bool ReplicaStart::is_overtaken() const {
    const Registration& known = parts_.registration;
    return begun_.unlisted && !known.lists(*begun_.unlisted) && !known.may_list(*begun_.unlisted);
}

void ReplicaStart::begin_load() {
    // A fetch may outlast a switch or a skip, and this is the last moment at which the application is empty.
    if (renew_rules() &&
        (!why_inactive().empty() || !may_begin_with(candidate_.snapshot.version, begun_.snapshot))) {
        stage_ = Stage::kChoose;
        return;
    }
    begun_.unseen = UnseenLog::between(rules_, begun_.snapshot.position);
    parts_.replica.rules().begin_under(
        rules_, version_at(begun_.snapshot.position), begun_.snapshot.position);
    offset_ = 0;
    load_.emplace(parts_.host, parts_.replica);
    stage_ = Stage::kLoad;
}

void ReplicaStart::choose(const std::optional<KeptSnapshot>& arriving) {
    rules_ = parts_.registration.rules;
    if (awaited_ = why_inactive(); is_waiting()) {
        return;
    }
    // A quick-start snapshot that is not even tried must go too. Its build may come back, or the doubt may
    // end.
    for (const SnapshotCandidate& file : files_) {
        const bool is_judged = parts_.store->is_for_quick_starts() && !std::ranges::contains(rejected_, file);
        if (const std::string why = is_judged ? why_unusable(file) : ""; !why.empty()) {
            reject(file, why);
        }
    }
    std::vector<SnapshotCandidate> candidates = files_;
    if (uses_members()) {
        for (const KeptSnapshot& kept : parts_.registration.kept) {
            candidates.push_back({.snapshot = kept});
        }
    }
    const auto is_unusable = [this](const SnapshotCandidate& each) {
        return std::ranges::find(rejected_, each) != rejected_.end() ||
               !may_begin_with(each.snapshot.version, each.snapshot.place);
    };
    std::erase_if(candidates, is_unusable);
    const bool is_early = candidates.empty() && arriving && parts_.registration.may_list(*arriving) &&
                          !is_unusable({.snapshot = *arriving});
    if (is_early) {
        candidates.push_back({.snapshot = *arriving});
    }
    if (candidates.empty()) {
        if (may_begin_with(0, parts_.registration.first) || (parts_.options.canary && !uses_members())) {
            return begin_empty();
        }
        if (!uses_members()) {
            error_.emplace(EndReason::kRefused,
                "'" + parts_.replica.group() +
                    "' has had rules that this build cannot replay; leave out --from-start");
        }
        awaited_ = takes_over() ? "the snapshot of the version that hands over"
                                : "a snapshot from after the last switch, which " +
                                      advise({"sequencer snapshot", {parts_.replica.group()}},
                                          parts_.options.sequencer.members) +
                                      " has a running replica take";
        return;
    }
    sort_candidates(candidates, version_at(INT64_MAX));
    candidate_ = std::move(candidates.front());
    if (const std::string why = candidate_.file.empty() ? "" : why_unusable(candidate_); !why.empty()) {
        return reject(candidate_, why);
    }
    const KeptSnapshot& snapshot = candidate_.snapshot;
    begun_ = {
        .trace = {{snapshot.history_high, snapshot.history_low}, snapshot.term, snapshot.place.position},
        .snapshot = snapshot.place,
        .is_from_zero = !candidate_.has_head,
        .unlisted = is_early ? arriving : std::nullopt};
    history_.emplace(parts_.visitor, begun_.trace);
    stage_ = Stage::kHistory;
}

std::string ReplicaStart::why_unusable(const SnapshotCandidate& file) const {
    return parts_.store->is_for_quick_starts()
               ? why_no_quick_start(file, parts_.registration, parts_.options.build)
               : why_outdated(file, parts_.registration);
}

void ReplicaStart::on_history() {
    if (const auto& refusal = history_->error()) {
        if (refusal->reason == EndReason::kOtherHistory) {
            return reject(candidate_, "it is of a history that the cluster does not have");
        }
        error_ = *refusal;
        return;
    }
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): this check has just ended
    begun_.trace.history = history_->passed().history;
    if (candidate_.file.empty()) {
        download_.emplace(parts_.bulk_visitor, *parts_.store, candidate_.snapshot, parts_.replica.group());
        if (begun_.unlisted) {
            download_->try_once();
        }
        stage_ = Stage::kFetch;
        return;
    }
    auto opened = parts_.store->open(candidate_.file);
    if (!opened) {
        return reject(candidate_, opened.error().message);
    }
    file_ = *std::move(opened);
    offset_ = 0;
    check_.emplace();
    stage_ = Stage::kCheck;
}

int ReplicaStart::fetch(Instant now) {
    const int work = download_->poll(now);
    if (is_overtaken() || (begun_.unlisted && download_->outcome() == SnapshotDownload::Outcome::kUnusable)) {
        download_.reset();  // Its sender may have died, and the same snapshot may come from another one.
        stage_ = Stage::kChoose;
        return 1;
    }
    switch (download_->outcome()) {
        case SnapshotDownload::Outcome::kOpen: return work;
        case SnapshotDownload::Outcome::kUnusable: reject(candidate_, download_->error()->message); break;
        case SnapshotDownload::Outcome::kFailed:
            error_.emplace(download_->error()->reason,
                "cannot fetch " + describe(candidate_) + ": " + download_->error()->message);
            break;
        case SnapshotDownload::Outcome::kChecked:
            begun_.fetched = file_ = download_->file();
            begun_.origin = "the snapshot at index " + std::to_string(begun_.snapshot.index) +
                            " from member " + std::to_string(download_->member());
            begin_load();
            break;
    }
    download_.reset();
    return 1;
}

Result<std::span<const std::byte>> ReplicaStart::read_piece() {
    piece_.resize(kPieceLength);
    FULMAR_TRY(count, file_->read(offset_, piece_));
    offset_ += count;
    return std::span<const std::byte>(piece_).first(count);
}

void ReplicaStart::check() {
    const auto piece = read_piece();
    if (!piece) {
        return reject(candidate_, piece.error().message);
    }
    if (const Status checked = piece->empty() ? check_->end() : check_->take(*piece); !checked) {
        return reject(candidate_, checked.error().message);
    }
    if (!piece->empty()) {
        return;
    }
    for (const std::string& name : check_->groups()) {
        if (refuse_foreign(candidate_.file, name)) {
            return;
        }
    }
    if (std::ranges::find(check_->groups(), parts_.replica.group()) == check_->groups().end()) {
        rejected_.push_back(candidate_);  // It serves the program's other applications.
        stage_ = Stage::kChoose;
        return;
    }
    begun_.origin = "the snapshot at index " + std::to_string(begun_.snapshot.index) + " in its folder";
    begin_load();
}

/// The application has seen a part of the snapshot by now, so no other one can be tried.
void ReplicaStart::load() {
    const auto piece = read_piece();
    const EventMark::Scope scope =
        parts_.replica.guard().marked(Callback::kLoadSnapshot, begun_.snapshot.index);
    const Status loaded = !piece           ? Status(Unexpected{piece.error()})
                          : piece->empty() ? load_->end()
                                           : load_->take(*piece);
    if (loaded) {
        stage_ = piece->empty() ? Stage::kDone : Stage::kLoad;
        return;
    }
    rejection_ = (candidate_.file.empty() ? "" : describe(candidate_) + ": ") + loaded.error().message;
    if (!candidate_.file.empty() && parts_.store->is_for_quick_starts()) {
        parts_.store->set_aside(candidate_.file);
        error_.emplace(EndReason::kMustRestart, rejection_ + "; it is deleted, so start the replica again");
        return;
    }
    const std::string advice =
        parts_.options.canary ? "correct the program, or run the canary with --from-start"
        : takes_over()        ? "correct its load_snapshot"
        : candidate_.file.empty()
            ? "correct the program, or withdraw the snapshot with " +
                  advise({"sequencer snapshot", {parts_.replica.group()},
                             {"--drop", std::to_string(begun_.snapshot.index)}},
                      parts_.options.sequencer.members)
            : "move it out of the folder to begin from the snapshot before it, or from the log";
    error_.emplace(
        EndReason::kSnapshotUnusable, describe(candidate_) + ": " + loaded.error().message + "; " + advice);
}

void ReplicaStart::begin_empty() {
    const Registration& registration = parts_.registration;
    const bool begins_now = parts_.options.start == FirstIndex::kNow;
    const bool is_observer = !parts_.options.writes && parts_.options.replica.empty();
    if (registration.application != 0) {
        if (registration.first.position <= 0) {
            return finish_empty({}, {});
        }
        locator_.emplace(parts_.visitor, Locator::Wanted{LocateBy::kPosition, registration.first.position});
    } else if (begins_now && !is_observer) {
        error_.emplace(EndReason::kRefused,
            "'" + parts_.replica.group() +
                "' cannot begin now, because the log does not record that for its other replicas; leave out --start now");
        return;
    } else if (begins_now) {
        end_.emplace(parts_.visitor);
        stage_ = Stage::kFindEnd;
        return;
    } else if (!sends_heartbeats(parts_.options, parts_.replica.group()) && !parts_.options.from_start) {
        locator_.emplace(parts_.visitor, Locator::Wanted{LocateBy::kOldest});
    } else {
        return finish_empty({}, {});
    }
    stage_ = Stage::kLocate;
}

void ReplicaStart::on_located() {
    const Registration& registration = parts_.registration;
    if (const auto& failure = locator_->error()) {
        const bool is_lost = registration.application != 0 && failure->reason == EndReason::kLogPurged;
        error_.emplace(failure->reason,
            "'" + parts_.replica.group() +
                "' has no usable snapshot, and cannot begin at its first index: " + failure->message +
                (is_lost ? advise_retiring(parts_.replica.group(), parts_.options.sequencer.members) : ""));
        return;
    }
    Located& located = locator_->result();
    if (renew_rules() || (end_ && located.end.position < end_->position())) {
        stage_ = Stage::kChoose;
        return;
    }
    if (registration.application != 0) {
        return finish_empty(registration.first, std::move(located));
    }
    const bool begins_now = parts_.options.start == FirstIndex::kNow;
    const Place first = begins_now ? located.end : located.place;
    if (end_ && !end_->is_answered()) {
        report("'" + parts_.replica.group() + "' begins after index " + std::to_string(first.index) +
               ", which may be long ago, since " + end_->why_waiting());
    }
    if (parts_.options.start == FirstIndex::kFirst && first.index != 0) {
        error_ = without_first_index(parts_.replica.group(), first.index);
        return;
    }
    finish_empty(first, std::move(located));
}

void ReplicaStart::finish_empty(const Place& first, Located located) {
    parts_.replica.rules().begin_under(rules_, version_at(first.position), first.position);
    if (sends_heartbeats(parts_.options, parts_.replica.group()) && !parts_.options.from_start) {
        parts_.replica.states().note_empty_state();
    }
    begun_ = {.trace = located.trace,
        .is_from_zero = first.index == 0,
        .origin = first.index == 0 ? "" : "an empty state after index " + std::to_string(first.index)};
    parts_.host.begin_empty(parts_.replica, first, std::move(located.order), located.place.position);
    stage_ = Stage::kDone;
}

void ReplicaStart::reject(const SnapshotCandidate& candidate, const std::string& why) {
    const bool is_file = !candidate.file.empty();
    report(describe(candidate) + " is not used: " + why +
           (is_file && !parts_.store->is_for_quick_starts()
                   ? "; it is renamed to *.unusable, and you may delete it"
                   : "") +
           "; the replica tries another snapshot, or else the log");
    if (is_file) {
        parts_.store->set_aside(candidate.file);
    }
    rejected_.push_back(candidate);
    file_.reset();
    stage_ = Stage::kChoose;
}

std::string ReplicaStart::describe(const SnapshotCandidate& candidate) const {
    return candidate.file.empty() ? "the members' snapshot of '" + parts_.replica.group() + "' at index " +
                                        std::to_string(candidate.snapshot.place.index)
                                  : parts_.store->path_of(candidate.file);
}

std::string ReplicaStart::progress() const {
    const auto line = [this](const std::string& verb, std::uint64_t done, std::uint64_t total) {
        return verb + " " + describe(candidate_) + ": " + base::size_text(done) + " of " +
               base::size_text(total);
    };
    switch (stage_) {
        case Stage::kFetch:
            return download_->received() == 0
                       ? ""
                       : line("fetching", download_->received(), candidate_.snapshot.length);
        case Stage::kCheck: return line("checking", offset_, file_->length());
        case Stage::kLoad: return line("loading", offset_, file_->length());
        default: return "";
    }
}

std::string ReplicaStart::why_waiting() const {
    switch (stage_) {
        case Stage::kHistory: return history_->why_waiting();
        case Stage::kFetch: return download_->trouble();
        case Stage::kFindEnd: return end_->why_waiting();
        case Stage::kLocate: return locator_->why_waiting();
        default: return "";
    }
}

void ReplicaStart::report(const std::string& text) const {
    if (parts_.options.sequencer.on_error) {
        parts_.options.sequencer.on_error({ErrorCode::kGeneric, text});
    }
}

}  // namespace fulmar::sequencer
