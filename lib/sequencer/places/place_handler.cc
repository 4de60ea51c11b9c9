#include "sequencer/places/place_handler.h"

#include <algorithm>
#include <vector>

#include "base/units.h"
#include "cluster/history_entries.h"
#include "cluster/state_machine.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/tenants.h"
#include "fulmar/sbe/decoder.h"
#include "raft/node.h"
#include "sequencer/order/source_fields.h"

namespace fulmar::sequencer {
namespace {

using cluster::VisitFault;

/// Of an application's replicas only the newest are listed, so that every source fits into an answer.
/// Readers decide nothing by them.
constexpr std::size_t kListedWritersMax = 64;

constexpr std::uint8_t as_flag(bool is_set) {
    return is_set ? 1 : 0;
}

/// Returns how long the source is in `buffer`, or 0 if it does not fit.
std::size_t put_source(const SourceState& source, std::span<std::byte> buffer) {
    if (buffer.size() < sbe::encoded_length<FoundSource>) {
        return 0;
    }
    sbe::Encoder<FoundSource> to(buffer);
    to.set<"isHalted">(as_flag(source.is_halted));
    auto writers = to.group<"writers">();
    for (const Writer& writer :
        std::span(source.writers).last(std::min(source.writers.size(), kListedWritersMax))) {
        writers.add().set<"openId">(writer.open_id).data<"replica">(writer.replica);
    }
    put_source_fields<std::uint8_t>(to, source);
    const auto encoded = to.finish();
    return encoded ? encoded->size() : 0;
}

/// Whether more of the log may bring the member a later place for this request.
bool is_beyond(const Place& applied, LocateBy by, std::int64_t value) {
    switch (by) {
        case LocateBy::kIndex: return static_cast<std::uint64_t>(value) > applied.index;
        case LocateBy::kTime: return value > applied.time_ns;
        case LocateBy::kPosition: return value > applied.position;
        case LocateBy::kEnd: return true;
        case LocateBy::kOldest: break;
    }
    return false;
}

std::string describe_wanted(LocateBy by, std::int64_t value) {
    switch (by) {
        case LocateBy::kIndex: return "index " + std::to_string(std::max<std::int64_t>(value, 1));
        case LocateBy::kTime: return "the order of that time";
        default: return "position " + std::to_string(value);
    }
}

bool has_snapshot_at(const OrderState& order, std::int64_t position) {
    return std::ranges::any_of(order.sources(), [position](const SourceState& source) {
        return std::ranges::find(source.snapshots, position, &ReplicaSnapshot::position) !=
               source.snapshots.end();
    });
}

bool is_place_request_for_tenants(std::uint16_t kind) {
    return kind == Locate::kId || kind == CheckHistory::kId || kind == CheckBookmark::kId ||
           kind == ReadInbox::kId;
}

}  // namespace

void PlaceHandler::answer() {
    const auto header = sbe::read_header<PlaceSchema>(visit_.request());
    const std::uint16_t kind = header ? header->template_id : std::uint16_t{0};
    if (visit_.is_tenants() && !is_place_request_for_tenants(kind)) {
        return;
    }
    switch (kind) {
        case Locate::kId: return answer_as<Locate>();
        case CheckHistory::kId: return answer_as<CheckHistory>();
        case CheckBookmark::kId: return answer_as<CheckBookmark>();
        case ReadInbox::kId: return answer_as<ReadInbox>();
        default: return;
    }
}

template <class M>
void PlaceHandler::answer_as() {
    const auto request = sbe::Decoder<M>::decode(visit_.request());
    if (!request) {
        return visit_.refuse(
            VisitFault::kRefused, "the request " + std::string(M::kName) +
                                      " is malformed: " + std::string(sbe::to_string(request.error().fault)));
    }
    if (!parts_.index.live_from()) {
        return visit_.refuse(VisitFault::kAgain, member_name() + " is loading its snapshot");
    }
    on(*request);
}

void PlaceHandler::on(const sbe::Decoder<Locate>& request) {
    if (request.get<"firstSource">() != 0 && visit_.is_tenants()) {
        return;  // The server refuses it.
    }
    if (!sbe::known<LocateByType>(request.get<"by">())) {
        return visit_.refuse(
            VisitFault::kRefused, member_name() + " cannot find a place in that way: upgrade it");
    }
    if (const auto hit =
            find(request.get<"by">(), request.get<"value">(), request.get<"needsDetails">() != 0)) {
        send_place(*hit, request.get<"firstSource">());
    }
}

std::optional<PlaceIndex::Hit> PlaceHandler::find(LocateBy by, std::int64_t value, bool needs_details) {
    const Place applied{parts_.member.state.position(), parts_.applied.index(), parts_.applied.time_ns()};
    // The others may have purged the log after this member's newest place. A reader's index or time may lie
    // in the future, but its position is from the log.
    const bool may_lag = !parts_.has_caught_up || by == LocateBy::kPosition;
    if (applied.position == 0 || (may_lag && is_beyond(applied, by, value))) {
        refuse_for_lag();
        return std::nullopt;
    }
    const std::optional<PlaceIndex::Hit> hit = parts_.index.find(by, value, needs_details);
    const bool is_live = hit && by != LocateBy::kOldest && hit->stretch >= parts_.index.live_from();
    const auto is_far = [&] {
        const std::int64_t furthest =
            std::min(hit->unscanned_until.value_or(0), by == LocateBy::kPosition ? value : INT64_MAX);
        return furthest - hit->checkpoint->place.position > parts_.index.spacing();
    };
    if ((!is_live && !parts_.has_read_snapshots) ||
        ((!hit || by == LocateBy::kOldest) && !needs_details && parts_.hurry(std::nullopt)) ||
        (hit && is_far() && parts_.hurry(hit))) {
        refuse_for_rebuild();
        return std::nullopt;
    }
    if (!hit) {
        refuse_missing(by, value, needs_details);
    }
    return hit;
}

bool PlaceHandler::Parts::hurry(const std::optional<PlaceIndex::Hit>& hit) const {
    if (hit) {
        return hit->unscanned_until && rebuild.hurry(hit->stretch);
    }
    const auto& [begin, first] = *index.stretches().begin();
    return first.run.checkpoints().empty() && rebuild.hurry(begin);
}

void PlaceHandler::on(const sbe::Decoder<ReadInbox>& request) {
    if (!admit_history({.history = {request.get<"historyHigh">(), request.get<"historyLow">()},
            .term = request.get<"term">(),
            .position = request.get<"position">()})) {
        return;
    }
    const std::uint64_t after = request.get<"after">();
    const std::uint64_t until = request.get<"until">();
    if (until > parts_.applied.index()) {
        return refuse_for_lag();
    }
    const SourceState* gateway = parts_.applied.find(request.get<"source">());
    if (!admit_owner(gateway)) {
        return;
    }
    if (gateway == nullptr || gateway->kind != SourceKind::kGateway || after >= until) {
        return visit_.refuse(VisitFault::kRefused, "the request names no gap in a gateway's inbox");
    }
    if (const auto hit = find(LocateBy::kIndex, static_cast<std::int64_t>(after + 1), false)) {
        parts_.inboxes.serve({.reply = visit_.defer(),
            .selection = {gateway->id, request.get<"openId">(), request.get<"wantsPublished">() != 0},
            .after = after,
            .until = until,
            .offset = request.get<"offset">(),
            .start = hit->checkpoint->place});
    }
}

void PlaceHandler::send_place(const PlaceIndex::Hit& hit, std::uint32_t first_source) {
    const Checkpoint& checkpoint = *hit.checkpoint;
    const cluster::HistoryId history = history_at(parts_.member.state.history(), checkpoint.place.position);
    const auto now = visit_.is_tenants() ? std::span<const SourceState>() : parts_.applied.sources();
    const std::size_t sources =
        hit.run->has_details() ? std::min(checkpoint.sources, now.size()) : now.size();
    std::vector<std::byte> page(visit_.answer_max());
    if (page.empty()) {
        return;  // The visitor has left.
    }
    sbe::Encoder<Found>(page)
        .set<"position">(checkpoint.place.position)
        .set<"index">(checkpoint.place.index)
        .set<"time">(checkpoint.place.time_ns)
        .set<"term">(checkpoint.term)
        .set<"historyHigh">(history.high)
        .set<"historyLow">(history.low)
        .set<"endPosition">(parts_.member.state.position())
        .set<"endIndex">(parts_.applied.index())
        .set<"endTime">(parts_.applied.time_ns())
        .set<"sources">(static_cast<std::uint32_t>(sources))
        .set<"hasDetails">(as_flag(hit.run->has_details()));
    std::size_t length = sbe::encoded_length<Found>;
    for (std::size_t id = first_source; id > 0 && id <= sources; ++id) {
        const std::size_t more =
            put_source(hit.run->source_at(checkpoint, now[id - 1]), std::span(page).subspan(length));
        if (more == 0) {
            break;
        }
        length += more;
    }
    visit_.answer(std::span(page).first(length));
}

void PlaceHandler::refuse_missing(LocateBy by, std::int64_t value, bool needs_details) {
    const auto oldest = parts_.index.find(LocateBy::kOldest, 0, needs_details);
    if (!oldest) {
        return refuse_for_rebuild();  // The log was purged a moment ago, up to a new snapshot.
    }
    visit_.refuse(VisitFault::kGone,
        describe_wanted(by, value) + " is gone from the members' log: the oldest index that is left is " +
            std::to_string(oldest->checkpoint->place.index + 1) +
            "; look for older ones in the backup, with `fulmar sequencer log --backup-dir DIR`");
}

KnownLog PlaceHandler::Parts::known_log(std::int64_t position) const {
    KnownLog known{.history = member.state.history(),
        .applied = member.state.position(),
        .applied_term = member.state.term(),
        .is_current = member.consensus.hears_leader() && member.state.term() == member.consensus.term(),
        .is_durable = member.options.durability != raft::Durability::kMemory};
    if (known.is_current && member.leadership.is_ours) {
        // A follower may have committed what the leader has sent and not recorded yet.
        known.leaders_end = std::max(member.log.end(), member.appender.end());
    }
    // The consensus knows the terms from the snapshot on with which the member has started.
    const std::vector<raft::TermEntry>& terms = member.consensus.terms().entries();
    const auto after = std::ranges::lower_bound(terms, position, {}, &raft::TermEntry::base);
    known.terms = after == terms.begin()
                      ? index.terms_before(position)
                      : PlaceIndex::TermRange{std::prev(after)->term, std::prev(after)->term};
    return known;
}

HistoryVerdict PlaceHandler::Parts::judge(const ClaimedLog& claimed) const {
    KnownLog known = known_log(claimed.position);
    known.learns_terms = true;
    known.has_snapshot_there = claimed.term == 0 && has_snapshot_at(applied, claimed.position);
    const HistoryVerdict verdict = sequencer::judge(claimed, known);
    if (verdict != HistoryVerdict::kUnscanned || !has_read_snapshots ||
        hurry(index.find(LocateBy::kPosition, claimed.position, false))) {
        return verdict;
    }
    known.learns_terms = false;
    return sequencer::judge(claimed, known);
}

bool PlaceHandler::admit_owner(const SourceState* source) {
    if (!visit_.is_tenants() ||
        (source != nullptr && cluster::is_mark_of(visit_.peer(), source->principal))) {
        return true;
    }
    visit_.refuse(VisitFault::kRefused, cluster::explain_tenant_names(visit_.peer()));
    return false;
}

bool PlaceHandler::admit_history(const ClaimedLog& claimed) {
    if (claimed.position < 0 || claimed.term < 0) {
        visit_.refuse(VisitFault::kRefused, "the request names a negative position or term");
        return false;
    }
    switch (parts_.judge(claimed)) {
        case HistoryVerdict::kSame: return true;
        case HistoryVerdict::kBehind: refuse_for_lag(); break;
        case HistoryVerdict::kUnscanned: refuse_for_rebuild(); break;
        case HistoryVerdict::kForeign:
            visit_.refuse(VisitFault::kOtherHistory,
                "what this process has read " + describe_foreign(claimed.history) +
                    "; check the members' addresses, or discard its state and start it again");
            break;
        case HistoryVerdict::kCut:
            visit_.refuse(VisitFault::kOtherHistory,
                describe_cut(*first_cut_after(parts_.member.state.history(), claimed.history)) +
                    ", and this process has read further; discard its state and start it again");
            break;
        case HistoryVerdict::kLost:
            visit_.refuse(VisitFault::kOtherHistory,
                "the cluster's log no longer has what this process has read before position " +
                    std::to_string(claimed.position) + ", in term " + std::to_string(claimed.term) +
                    ": the cluster was recovered or replaced, or has lost entries that were only in memory; "
                    "discard this process's state and start it again");
            break;
    }
    return false;
}

void PlaceHandler::on(const sbe::Decoder<CheckHistory>& request) {
    const ClaimedLog claimed{.history = {request.get<"historyHigh">(), request.get<"historyLow">()},
        .term = request.get<"term">(),
        .position = request.get<"position">()};
    if (!admit_history(claimed)) {
        return;
    }
    const cluster::HistoryId history = history_at(parts_.member.state.history(), claimed.position);
    visit_.answer(cluster::encode_visit<HistoryChecked>(
        [&](sbe::Encoder<HistoryChecked>& answer) {
            answer.set<"historyHigh">(history.high)
                .set<"historyLow">(history.low)
                .set<"newestTerm">(parts_.member.state.term());
        },
        sbe::encoded_length<HistoryChecked>));
}

void PlaceHandler::on(const sbe::Decoder<CheckBookmark>& request) {
    const std::uint64_t opened_at = request.get<"openedAt">();
    if (parts_.applied.index() < opened_at) {
        return refuse_for_lag();
    }
    const SourceState* gateway = parts_.applied.find(request.get<"source">());
    if (!admit_owner(gateway)) {
        return;
    }
    if (gateway == nullptr || gateway->kind != SourceKind::kGateway) {
        return visit_.refuse(VisitFault::kRefused, "the bookmark's source is no gateway");
    }
    const cluster::History& history = parts_.member.state.history();
    const cluster::HistoryId id{request.get<"historyHigh">(), request.get<"historyLow">()};
    const bool was_created =
        !history.branches.empty() && history.branches.front().cause == cluster::BranchCause::kCreated;
    if (!history.shared_until(id) || (!id.is_set() && was_created)) {
        return visit_.refuse(
            VisitFault::kOtherHistory, "the bookmark " + describe_foreign(id) +
                                           "; check the members' addresses, or open the gateway without it");
    }
    const std::uint32_t epoch = request.get<"epoch">();
    std::uint64_t index = request.get<"index">();
    std::optional<std::uint64_t> sequence = parts_.index.last_sequence(gateway->id, epoch);
    std::optional<std::uint64_t> sequence_at_cut;
    const cluster::Branch* cut = first_cut_after(history, id);
    // Only these can lose entries without a branch. The durability may have been another one then.
    const bool may_lose = parts_.member.options.durability == raft::Durability::kMemory || !id.is_set();
    const ClaimedRun run{request.get<"term">(), index, epoch};
    if (may_lose && !admit_term(run, cut != nullptr)) {
        return;
    }
    const auto lost = may_lose || epoch < gateway->epoch ? find_lost_tail(parts_.index, *gateway, run,
                                                               cut != nullptr ? cut->position : INT64_MAX)
                                                         : std::nullopt;
    if (lost) {
        index = lost->index;
        sequence = lost->is_epoch_lost ? std::optional<std::uint64_t>(0) : sequence;
    } else if (cut != nullptr) {
        index = index_at(*cut);
        const OrderAtBranch* order = parts_.claims.find_branch(cut->position);
        const GatewayAtBranch* then = order == nullptr ? nullptr : order->find(gateway->id);
        if (then == nullptr || then->epoch < epoch) {
            sequence = 0;  // An epoch with that number may have begun again since.
        } else if (then->epoch == epoch) {
            sequence_at_cut = then->sequence;
        }
    } else if (index >= opened_at || epoch >= gateway->epoch) {
        return visit_.refuse(VisitFault::kOtherHistory,
            "the bookmark is ahead of the order: it belongs to another gateway, or the cluster has lost entries "
            "without recording a branch; open the gateway without it");
    }
    if (!sequence && epoch > 0 && (!parts_.has_read_snapshots || parts_.rebuild.hurry_newest())) {
        return refuse_for_rebuild();
    }
    sequence = sequence ? sequence : sequence_at_cut;
    if (!sequence && epoch > 0) {
        const auto oldest = parts_.index.find(LocateBy::kOldest, 0, true);
        return visit_.refuse(VisitFault::kGone,
            "the end of the bookmark's epoch is gone from the members' log: they know the epochs from index " +
                std::to_string(oldest ? oldest->checkpoint->place.index + 1 : opened_at) +
                " on; look for it in the backup, and open the gateway without a bookmark");
    }
    visit_.answer(cluster::encode_visit<BookmarkChecked>(
        [&](sbe::Encoder<BookmarkChecked>& answer) {
            answer.set<"index">(index)
                .set<"sequence">(sequence.value_or(0))
                .set<"isHistoryChanged">(as_flag(lost || cut != nullptr));
        },
        sbe::encoded_length<BookmarkChecked>));
}

bool PlaceHandler::admit_term(const ClaimedRun& run, bool has_cut) {
    const PlaceIndex& index = parts_.index;
    if (run.term <= 0 || run.term == index.live_term()) {
        return true;
    }
    // The log after the term's end says where the run's epoch has begun.
    const std::optional<PlaceIndex::TermEnd> end = index.term_end(run.term);
    const bool is_covered = end && std::ranges::none_of(index.stretches(), [&](const auto& each) {
        return index.unscanned_until(each.first).value_or(-1) > end->position;
    });
    if (!is_covered && (!parts_.has_read_snapshots || parts_.rebuild.hurry_newest())) {
        refuse_for_rebuild();
        return false;
    }
    const auto oldest = index.find(LocateBy::kOldest, 0, false);
    const bool may_be_purged =
        !oldest || (oldest->checkpoint->term > run.term && run.index <= oldest->checkpoint->place.index);
    if (end || has_cut || may_be_purged || parts_.rebuild.bytes_left() > 0) {
        return true;
    }
    visit_.refuse(VisitFault::kOtherHistory,
        "the cluster's log has nothing of the bookmark's term " + std::to_string(run.term) +
            ", so it cannot tell what has survived: it was recovered or replaced, or has lost entries that were "
            "only in memory; compare with `fulmar sequencer log`, and open the gateway without the bookmark");
    return false;
}

void PlaceHandler::refuse_for_rebuild() {
    visit_.refuse(VisitFault::kAgain, member_name() + " is indexing its log, and has at most " +
                                          base::size_text(parts_.rebuild.bytes_left()) + " left to read");
}

void PlaceHandler::refuse_for_lag() {
    visit_.refuse(VisitFault::kAgain,
        member_name() + " has applied the log only up to index " + std::to_string(parts_.applied.index()) +
            (parts_.member.consensus.hears_leader() ? "" : ", and has no leader"));
}

std::uint64_t PlaceHandler::index_at(const cluster::Branch& branch) const {
    const OrderAtBranch* order = parts_.claims.find_branch(branch.position);
    return order == nullptr ? 0 : order->place.index;
}

std::string PlaceHandler::describe_cut(const cluster::Branch& cut) const {
    return "the cluster was " + std::string(cluster::to_string(cut.cause)) + " to index " +
           std::to_string(index_at(cut));
}

std::string PlaceHandler::describe_foreign(const cluster::HistoryId& other) const {
    const auto name = [](const cluster::HistoryId& id) {
        return id.is_set() ? "history " + cluster::to_string(id) : std::string("a history without an id");
    };
    return "belongs to " + name(other) + ", but this cluster has " +
           name(parts_.member.state.history().id()) + ", which does not descend from it";
}

std::string PlaceHandler::member_name() const {
    return "member " + std::to_string(parts_.member.options.id);
}

}  // namespace fulmar::sequencer
