#include "tests/sim/history/history_oracle.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/digest.h"
#include "cluster/history_entries.h"
#include "cluster/snapshot_file.h"
#include "sequencer/order/rule_fields.h"
#include "sequencer/order/sequenced.h"

namespace fulmar::sim {
namespace {

std::optional<Tally> find_tally(std::span<const std::byte> file) {
    const auto mark = std::as_bytes(std::span(&Tally::kMark, 1));
    const auto found = std::search(file.begin(), file.end(), mark.begin(), mark.end());
    if (file.end() - found < static_cast<std::ptrdiff_t>(sizeof(Tally))) {
        return std::nullopt;
    }
    Tally state;
    std::memcpy(&state, &*found, sizeof state);
    return state;
}

std::vector<sequencer::KeptSnapshot> usable_snapshots(const sequencer::ClaimedApplication& application) {
    std::vector<sequencer::KeptSnapshot> kept = application.snapshots;
    std::erase_if(kept, [&rules = application.rules](const sequencer::KeptSnapshot& each) {
        return !rules.admits(each) || !rules.can_replay({1, 2}, each.place.position);
    });
    return kept;
}

}  // namespace

std::uint64_t Tally::weight(const Sequenced& input) {
    return base::digest(
        static_cast<std::uint64_t>(input.time_ns), base::digest(input.index, base::digest(input.bytes)));
}

void HistoryOracle::follow() {
    for (const auto& host : hosts_) {
        const cluster::Member* member = is_member(host->id()) ? host->member() : nullptr;
        if (member != nullptr && !member->snapshots().is_installing() &&
            member->snapshots().newest() > member->consensus().durable()) {
            verdict_.fail("member " + std::to_string(host->id()) +
                          " has a snapshot beyond its durable log, so a restart would drop that log");
        }
        const std::int64_t limit =
            member == nullptr ? 0 : std::min(member->consensus().commit(), member->consensus().durable());
        while (end() < limit && !verdict_.failed()) {
            auto message = MemberDirectory(host->disk()).message_at(end(), limit);
            if (!message) {
                break;
            }
            add(*std::move(message));
        }
    }
    for (; !told_.empty() && told_.front().state.last <= index(); told_.pop_front()) {
        const Told& told = told_.front();
        if (const std::string fault = fault_of(told.application, told.state, told.state.last);
            !fault.empty()) {
            verdict_.fail(told.who + " has a state that " + fault);
        }
        if (told.version != 0 && !versions().was_active(told.version, told.state.last)) {
            verdict_.fail(told.who + " handles index " + std::to_string(told.state.last) + " as version " +
                          std::to_string(told.version) + ", which was not active there");
        }
    }
    for (; !found_.empty() && found_.front().second.position <= end(); found_.pop_front()) {
        judge_found(found_.front().first, found_.front().second);
    }
}

std::int64_t HistoryOracle::committed() const {
    std::int64_t most = 0;
    for (const auto& host : hosts_) {
        most = std::max(most, host->committed());
    }
    return most;
}

void HistoryOracle::add(MemberDirectory::Message message) {
    const std::span<const std::byte> bytes = message.bytes;
    const std::int64_t released = claims().released().position;
    const std::uint64_t changes = claims().changes();
    const std::uint64_t index_before = index();
    if (const Status applied = log_.state->apply(bytes, message.begin); !applied) {
        return verdict_.fail("the log at " + std::to_string(message.begin) + ": " + applied.error().message);
    }
    if (const auto batch = sbe::Decoder<sequencer::Batch>::decode(bytes)) {
        sequencer::each_message(*batch, bytes.subspan(batch->encoded_length()),
            [this](const Sequenced& each) { add_message(each); });
    } else if (cluster::is_history_entry(bytes)) {
        add_branch(cluster::decode_history_entry(bytes).value().branch);
    } else if (const auto reached = sbe::Decoder<cluster::BackupReached>::decode(bytes)) {
        log_.backup_positions.push_back(reached->get<"position">());
        count(HistoryCount::kBackupReached);
    } else if (const auto changed = sbe::Decoder<sequencer::RuleChanged>::decode(bytes)) {
        add_change(sequencer::change_of(*changed));
    } else if (const auto registered = sbe::Decoder<sequencer::Registered>::decode(bytes)) {
        versions().on_registered(registered->get<"version">());
    } else if (model_ != nullptr && index() != index_before) {
        model_->on_index(index(), log_.state->order().time_ns());
    }
    inboxes_.on_entry(bytes, message.end);
    log_.digest = base::digest(base::digest(bytes), log_.digest);
    log_.entries.push_back({std::move(message), index()});
    if (claims().changes() != changes) {
        check_new_snapshots();
        if (const sequencer::ClaimedApplication* required = claims().find(kRequired)) {
            log_.starts[end()] =
                sequencer::find_starts(*required, {.log_begin = claims().released().position});
        }
    }
    if (claims().released().position > released) {
        count(HistoryCount::kReleased);
        check_release(released);
    }
}

void HistoryOracle::add_message(const Sequenced& message) {
    log_.weights[message.index] = Tally::weight(message);
    if (model_ != nullptr) {
        model_->on_message(message);
    }
    if (message.to == kEverybody) {
        log_.sums[message.index] = sum_up_to(message.index) + Tally::weight(message);
        log_.open.insert(message.index);
    } else if (model_ != nullptr) {
        log_.open.erase(message.cause);
    } else if (message.cause == 0) {
        requests_.on_request(message);  // Only requesters write to one application.
    } else if (requests_.on_reply(message)) {
        return;
    } else if (log_.open.erase(message.cause) == 0) {
        verdict_.fail("index " + std::to_string(message.index) + " answers index " +
                      std::to_string(message.cause) + ", which is no input or has an answer");
    } else {
        Tally::Answer answer;
        std::memcpy(&answer, message.bytes.data(), sizeof answer);
        if (const std::string wrong =
                versions().on_output(message.cause, answer.version, answer.is_of_skip != 0);
            !wrong.empty()) {
            verdict_.fail(wrong);
        }
    }
}

void HistoryOracle::add_change(const sequencer::RuleChange& change) {
    verdict_.note("the engine " + change.text());
    if (model_ != nullptr) {
        return model_->on_change(change);
    }
    if (const std::string wrong = versions().on_change(change, index()); !wrong.empty()) {
        verdict_.fail(wrong);
    }
    switch (change.kind) {
        case sequencer::ChangeKind::kInPlace: return count(HistoryCount::kSwitchedInPlace);
        case sequencer::ChangeKind::kDone: return count(HistoryCount::kHandedOver);
        case sequencer::ChangeKind::kCancelled: return count(HistoryCount::kHandOverCancelled);
        case sequencer::ChangeKind::kSkipped: return count(HistoryCount::kSkipped);
        default: break;
    }
}

void HistoryOracle::add_branch(const cluster::Branch& branch) {
    log_.state->on_branch(branch);
    log_.branches.push_back(branch);
    log_.branch_indexes.push_back(index());
    is_branching_ = false;
    if (branch.cause != cluster::BranchCause::kRestored) {
        return;
    }
    log_.backup_positions.clear();
    log_.seen_snapshots.clear();
    if (const auto restored = std::exchange(restored_, std::nullopt)) {
        if (index() != restored->index || log_.weights != restored->weights) {
            verdict_.fail("a restore to index " + std::to_string(restored->index) + " ends at index " +
                          std::to_string(index()) + ", or has other messages than the original");
        }
    }
}

void HistoryOracle::rewind(std::int64_t position) {
    Log former = std::exchange(log_, {});
    is_rewinding_ = true;
    requests_.on_cut();
    inboxes_.on_cut(hosts_.front()->node().clock().epoch_ns());
    if (model_ != nullptr) {
        model_->on_rewind();
    }
    for (Entry& entry : former.entries) {
        if (entry.message.end <= position) {
            add(std::move(entry.message));
        }
    }
    cut_off_ = {former.weights.upper_bound(index()), former.weights.end()};
    is_rewinding_ = false;
    is_branching_ = true;
    released_beyond_cut_ = 0;
    ++cuts_;
    told_.clear();
    found_.clear();
}

void HistoryOracle::on_recovered(ClusterHost& survivor, std::int64_t position) {
    const std::int64_t begin = std::min({released(), first_start_of(survivor, INT64_MAX), position});
    rewind(position);
    released_beyond_cut_ = begin;
    for (const std::string& name : log_.seen_snapshots) {
        const auto has_it = [&name](const auto& host) {
            return MemberDirectory(host->disk()).file(name).has_value();
        };
        if (std::ranges::none_of(hosts_, has_it)) {
            lost_with_disks_.insert(name);
        }
    }
}

void HistoryOracle::on_taken_over(raft::MemberId survivor, std::int64_t position) {
    for (const auto& host : hosts_) {
        outside_.insert(host->id());
    }
    outside_.erase(survivor);
    taken_over_at_ = position;
    is_branching_ = true;
}

void HistoryOracle::check_bytes(
    ClusterHost& host, std::int64_t begin, std::int64_t end, const std::string& when) {
    MemberDirectory directory(host.disk());
    for (const Entry& entry : log_.entries) {
        const MemberDirectory::Message& original = entry.message;
        if (original.begin >= begin && original.end <= end &&
            directory.message_at(original.begin, end) != original) {
            return verdict_.fail(when + ", the log of member " + std::to_string(host.id()) +
                                 " differs from the original at " + std::to_string(original.begin));
        }
    }
}

void HistoryOracle::on_restored(std::uint64_t index, std::int64_t begin, std::int64_t cut) {
    for (const auto& host : hosts_) {
        if (is_member(host->id())) {
            check_bytes(*host, begin, cut, "after a restore");
        }
    }
    Restored restored{index, {log_.weights.begin(), log_.weights.upper_bound(index)}};
    rewind(cut);
    restored_ = std::move(restored);
}

void HistoryOracle::set_replacing(raft::MemberId member, bool is_replacing) {
    if (is_replacing) {
        replacing_.insert(member);
    } else {
        replacing_.erase(member);
        check_disks();
    }
}

void HistoryOracle::set_member(raft::MemberId host, bool is_member) {
    if (is_member) {
        outside_.erase(host);
        check_disks();
    } else {
        outside_.insert(host);
    }
}

void HistoryOracle::check_release(std::int64_t released_before) {
    const std::int64_t released = claims().released().position;
    const auto check = [&](std::int64_t claimed, const char* holder) {
        if (claimed >= released_before && claimed < released && !is_rewinding_) {
            verdict_.fail("the log is released up to " + std::to_string(released) + ", and " + holder +
                          " claims it from " + std::to_string(claimed));
        }
    };
    // The leader's log may be longer than the committed one, so a claim near the limit may have given way.
    const auto is_within_limit = [this](std::int64_t claimed) { return end() - claimed < log_max_ * 3 / 4; };
    if (const sequencer::ClaimedApplication* required = claims().find(kRequired)) {
        const std::vector<sequencer::KeptSnapshot> kept = usable_snapshots(*required);
        check(kept.empty() ? required->first.position : kept.back().place.position, "the last snapshot");
        // Only the active version claims a second snapshot.
        if (kept.size() > 1 && kept[kept.size() - 2].version == required->active_version() &&
            kept.back().version == required->active_version() &&
            is_within_limit(kept[kept.size() - 2].place.position)) {
            check(kept[kept.size() - 2].place.position, "the older of two snapshots");
        }
    }
    // A backup's first report may have crossed the release.
    if (log_.backup_positions.size() > 1 && is_within_limit(log_.backup_positions.back())) {
        check(log_.backup_positions.back(), "the backup");
    }
}

void HistoryOracle::check_new_snapshots() {
    for (const sequencer::ClaimedApplication& application : claims().applications()) {
        for (const sequencer::KeptSnapshot& snapshot : application.snapshots) {
            if (!log_.seen_snapshots.insert(snapshot.file_name()).second || is_rewinding_) {
                continue;
            }
            count(HistoryCount::kKept);
            if (verdict_.verbose()) {
                verdict_.note(
                    snapshot.file_name() + " is kept, at " + std::to_string(snapshot.place.position));
            }
            if (const auto file = check_holders(snapshot)) {
                const std::optional<Tally> state = find_tally(*file);
                const std::string fault =
                    state ? fault_of(application.name, *state, snapshot.place.index) : "is missing";
                if (!fault.empty()) {
                    verdict_.fail("the members keep " + snapshot.file_name() + " with a state that " + fault);
                }
            }
        }
    }
}

std::optional<std::vector<std::byte>> HistoryOracle::check_holders(const sequencer::KeptSnapshot& snapshot) {
    std::optional<std::vector<std::byte>> content;
    std::size_t holders = 0;
    for (const auto& host : hosts_) {
        auto file = MemberDirectory(host->disk()).file(snapshot.file_name());
        sequencer::FileChecksum checksum;
        checksum.add(file.value_or(std::vector<std::byte>()));
        const bool has_it = file && checksum.value() == snapshot.checksum;
        // A disk that is lost may have held it.
        holders += is_member(host->id()) && (has_it || replacing_.contains(host->id())) ? 1 : 0;
        if (has_it) {
            content = std::move(file);
        }
    }
    // The disks that a takeover has given up may have been the quorum that held it.
    if (2 * holders < hosts_.size() - outside_.size() && snapshot.place.position > taken_over_at_ &&
        (content || !lost_with_disks_.contains(snapshot.file_name()))) {
        verdict_.fail(
            "the log lists " + snapshot.file_name() + ", and " + std::to_string(holders) + " disks have it");
    }
    return content;
}

void HistoryOracle::check_disks() {
    follow();
    if (is_branching_) {
        return;
    }
    if (const sequencer::ClaimedApplication* required = claims().find(kRequired);
        required != nullptr && !required->snapshots.empty()) {
        (void)check_holders(required->snapshots.back());
    }
    for (const auto& host : hosts_) {
        const cluster::Member* member = host->member();
        if (member != nullptr && is_member(host->id()) && !replacing_.contains(host->id()) &&
            !member->snapshots().is_installing() && member->state().position() <= end()) {
            check_log_of(*host);
        }
    }
}

std::int64_t HistoryOracle::released() const {
    return std::max(claims().released().position, released_beyond_cut_);
}

std::int64_t HistoryOracle::first_start_of(ClusterHost& host, std::int64_t durable) {
    MemberDirectory directory(host.disk());
    const auto if_held = [&](std::int64_t position) {
        return position >= durable || directory.has_frame(position) ? position : INT64_MAX;
    };
    std::int64_t first = if_held(0);
    for (const port::DirectoryEntry& entry : host.disk().list()) {
        const auto position = cluster::snapshot_position(entry.name);
        first = position && *position < first ? std::min(first, if_held(*position)) : first;
    }
    return first;
}

/// A voter can rebuild its state at or before the released place, and has the log from there.
void HistoryOracle::check_log_of(ClusterHost& host) {
    const std::int64_t released = this->released();
    if (first_start_of(host, host.member()->consensus().durable()) > released) {
        std::string files;
        for (const port::DirectoryEntry& entry : host.disk().list()) {
            files += " " + entry.name;
        }
        verdict_.fail("member " + std::to_string(host.id()) +
                      " votes, and lacks a snapshot with its log at or before the released position " +
                      std::to_string(released) + "; its disk has" + files);
    }
}

HistoryOracle::Copy HistoryOracle::copy_in(MemberDirectory directory, std::int64_t limit) const {
    const std::int64_t first = directory.newest_snapshot();
    const auto last = std::ranges::partition_point(log_.entries, [&](const Entry& each) {
        return each.message.end <= first || directory.message_at(each.message.begin, limit) == each.message;
    });
    Copy copy{.end = last == log_.entries.begin() ? -1 : std::prev(last)->message.end};
    const auto is_held = [&](const sequencer::RebuildStart& start) {
        return directory.has_frame(start.place.position) &&
               (!start.snapshot || directory.file(start.snapshot->file_name()));
    };
    auto lacking = log_.starts.begin();
    for (auto each = std::reverse_iterator(last); each != log_.entries.rend() && each->message.end >= first;
         ++each) {
        const auto after = log_.starts.upper_bound(each->message.end);
        if (after != log_.starts.begin() && after != std::exchange(lacking, after) &&
            std::ranges::any_of(std::prev(after)->second, is_held)) {
            copy.usable_end = each->message.end;
            break;
        }
    }
    return copy;
}

raft::Term HistoryOracle::term_at(std::int64_t position) const {
    raft::Term term = 0;
    for (const Entry& entry : log_.entries) {
        const auto event = sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(entry.message.bytes);
        term = event && entry.message.end <= position ? event->get<"leadershipTermId">() : term;
    }
    return term;
}

std::uint64_t HistoryOracle::sum_up_to(std::uint64_t index) const {
    const auto after = log_.sums.upper_bound(index);
    return after == log_.sums.begin() ? 0 : std::prev(after)->second;
}

std::string HistoryOracle::fault_of(
    std::string_view application, const Tally& state, std::uint64_t index) const {
    const sequencer::ClaimedApplication* registered = claims().find(application);
    const std::uint64_t before = registered != nullptr ? registered->first.index
                                 : state.first == 0    ? index
                                                       : state.first - 1;
    if (state.sum == sum_up_to(std::max(index, before)) - sum_up_to(before)) {
        return "";
    }
    return "is not that of this history's inputs after index " + std::to_string(before) + " up to index " +
           std::to_string(index) + ": it has handled " + std::to_string(state.first) + " to " +
           std::to_string(state.last);
}

void HistoryOracle::on_live(const std::string& who, Moment started, std::uint64_t index) {
    count(HistoryCount::kLiveChecked);
    if (started.cuts == cuts_ && index < started.index) {
        verdict_.fail(who + " is live at index " + std::to_string(index) + ", and index " +
                      std::to_string(started.index) + " was committed before it began");
    }
}

void HistoryOracle::on_end(Moment asked, std::int64_t position) {
    count(HistoryCount::kEndChecked);
    if (asked.cuts == cuts_ && position < asked.position) {
        verdict_.fail("the order is said to end at position " + std::to_string(position) + ", and " +
                      std::to_string(asked.position) + " was committed before the question");
    }
}

void HistoryOracle::on_found(std::uint64_t wanted, const sequencer::Place& place) {
    found_.emplace_back(wanted, place);
}

void HistoryOracle::judge_found(std::uint64_t wanted, const sequencer::Place& place) {
    count(HistoryCount::kFound);
    const auto after = std::ranges::upper_bound(
        log_.entries, place.position, {}, [](const Entry& entry) { return entry.message.end; });
    const bool is_first = after == log_.entries.begin();
    const bool is_place =
        is_first ? place.position == 0 && place.index == 0
                 : std::prev(after)->message.end == place.position && std::prev(after)->index == place.index;
    if (!is_place || place.index >= wanted) {
        verdict_.fail("index " + std::to_string(wanted) + " is said to follow index " +
                      std::to_string(place.index) + " at position " + std::to_string(place.position) +
                      ", which is not so");
    }
}

void HistoryOracle::on_gone(std::uint64_t wanted) {
    count(HistoryCount::kGone);
    follow();
    const auto kept = std::ranges::partition_point(
        log_.entries, [this](const Entry& each) { return each.message.end <= released_beyond_cut_; });
    if (wanted >
        std::max(claims().released().index, kept == log_.entries.begin() ? 0 : std::prev(kept)->index)) {
        verdict_.fail("index " + std::to_string(wanted) +
                      " is said to be gone, and the log is released up to index " +
                      std::to_string(claims().released().index));
    }
}

bool HistoryOracle::is_undone(const Bookmark& bookmark) const {
    const cluster::HistoryId id{bookmark.history_high, bookmark.history_low};
    return id.is_set() && std::ranges::count(branches(), id, &cluster::Branch::id) == 0;
}

void HistoryOracle::on_survived(
    const Bookmark& bookmark, const Gateway::Survived& survived, const Bookmark& opened) {
    follow();
    const cluster::HistoryId of_bookmark{bookmark.history_high, bookmark.history_low};
    // A cut may follow the opening and the answer. The new run's bookmark then names the old history too, so
    // the next run learns of the cut.
    const cluster::HistoryId of_opening{opened.history_high, opened.history_low};
    bool has_opened_after_upgrade = false;  // and before the cut
    // The first cut after the bookmark's history counts.
    std::optional<std::uint64_t> cut_index;
    for (std::size_t at = branches().size(); at-- > 0 && branches()[at].id != of_bookmark;) {
        cut_index = branches()[at].has_cut() ? log_.branch_indexes[at] : cut_index;
        has_opened_after_upgrade =
            !branches()[at].has_cut() && (has_opened_after_upgrade || branches()[at].id == of_opening);
    }
    const bool is_told_later =
        !survived.is_history_changed && (of_opening == of_bookmark || has_opened_after_upgrade);
    const bool is_cut = cut_index && !is_told_later;
    has_cut_opening_ |= cut_index && is_told_later;
    if (is_cut) {
        count(HistoryCount::kBookmarkCut);
    }
    if (survived.is_history_changed != is_cut ||
        survived.index != (is_cut ? cut_index.value_or(0) : bookmark.index)) {
        verdict_.fail(
            "a gateway with the bookmark " + to_string(bookmark) + " is told that index " +
            std::to_string(survived.index) + " has survived" +
            (is_cut ? ", and the cut is after index " + std::to_string(cut_index.value_or(0)) : ""));
    }
}

}  // namespace fulmar::sim
