#include "cluster_member/snapshot_keeper.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/backoff.h"
#include "base/plant.h"
#include "cluster/snapshot_search.h"

namespace fulmar::cluster {
namespace {

/// Of the state, written in one turn.
constexpr std::size_t kStepBytes = 64 * 1024;
/// How often others hear what is here, and it is looked for what they have.
constexpr Duration kTellHeldInterval = milliseconds(100);
/// The wait between two fetches grows with each fetched snapshot that was unusable.
constexpr base::Backoff kFetchBackoff(milliseconds(300), milliseconds(76'800));

}  // namespace

SnapshotKeeper::SnapshotKeeper(const Parts& parts, MemberOpening& opening, std::uint64_t seed)
    : options_(parts.options),
      storage_(parts.storage),
      links_(parts.links),
      node_(parts.node),
      catchup_(parts.catchup),
      log_(parts.log),
      state_(parts.state),
      first_membership_(opening.log().facts().memberships.front().membership),
      shelf_(storage_, opening.snapshots()),
      last_action_(opening.log().facts().commit),
      server_(options_, parts.client, storage_),
      fetch_(options_, parts.client, storage_, links_, seed) {
    if (opening.snapshot()) {
        loading_ = std::make_unique<SnapshotInput>(storage_, snapshot_name(opening.snapshot()->position),
            [this](std::span<const std::byte> record) { return state_.load_snapshot(record); });
    }
}

SnapshotKeeper::~SnapshotKeeper() = default;

bool SnapshotKeeper::holds_state() const {
    return loading_ != nullptr || encoder_ != nullptr ||
           (is_wished_ && output_ == nullptr && !FULMAR_PLANTED(kSnapshotMisplaced));
}

int SnapshotKeeper::poll(Instant now, const raft::Order& order) {
    poll_shelf();
    if (is_installing()) {
        install();
        return 1;
    }
    const bool was_held = holds_state();
    if (loading_ != nullptr) {
        load();
    } else if (is_wished_ && output_ == nullptr) {
        begin_to_take();
    }
    if (output_ != nullptr) {
        take();
    }
    const int work = server_.poll(now) + fetch_.poll(now);
    if (const SnapshotHead* fetched = fetch_.whole()) {
        use_fetched(*fetched, order.kind == raft::Order::Kind::kInstall);
    }
    if (now >= tell_at_ || told_ != shelf_.newest()) {
        tell(now);
        tidy();
        fetch(now, order);
    }
    if (fetch_.error()) {
        fail(*fetch_.error());
    }
    return work + (was_held ? 1 : 0);
}

void SnapshotKeeper::poll_shelf() {
    const bool was_busy = shelf_.is_busy();
    const std::int64_t newest = shelf_.newest();
    shelf_.poll();
    if (was_busy && !shelf_.is_busy() && shelf_.error()) {
        note_failure(*shelf_.error());
    } else if (shelf_.newest() > newest) {
        newest_time_ns_ = action_time_ns_;
        failure_.clear();
    }
}

void SnapshotKeeper::load() {
    loading_->poll();
    if (!loading_->is_done()) {
        return;
    }
    const auto loaded = std::exchange(loading_, nullptr);
    if (!loaded->error() && state_.is_loaded()) {
        newest_time_ns_ = action_time_ns_ = state_.time_ns();
        return;
    }
    const std::string why = loaded->error() ? loaded->error()->message : loaded->name() + " lacks its end";
    fail({ErrorCode::kGeneric, why + ": start the member with the program and services that wrote " +
                                   loaded->name() +
                                   ", or move that file elsewhere, and the snapshot before it is used"});
}

// ---- taking

void SnapshotKeeper::on_action(std::int64_t position) {
    last_action_ = position;
    action_time_ns_ = state_.time_ns();
    const bool has_others = node_.membership().voters() > 1;
    is_wished_ = node_.role() != raft::Role::kLeader || !has_others;
}

void SnapshotKeeper::begin_to_take() {
    is_wished_ = false;
    taken_ = FULMAR_PLANTED(kSnapshotMisplaced) ? last_action_ : state_.position();
    output_ = std::make_unique<SnapshotOutput>(storage_, unfinished_snapshot_name("taken"));
    const auto& named = state_.membership();
    encoder_ = std::make_unique<SnapshotEncoder>(
        *output_, SnapshotHead{taken_, state_.term(), named ? named->membership : first_membership_});
}

/// The state is free again when all of it is in memory; the disk has it later. What cannot be written is
/// taken all the same, to its end.
void SnapshotKeeper::take() {
    if (encoder_ != nullptr && output_->has_room()) {
        bool is_whole = false;
        if (const Status taken = state_.take_snapshot(*encoder_, kStepBytes, is_whole); !taken) {
            output_->abandon(taken.error());
        }
        if (is_whole) {
            encoder_->end();
            encoder_.reset();
        }
    }
    output_->poll();
    if (encoder_ == nullptr && output_->is_done() && !shelf_.is_busy()) {
        put_taken();
    }
}

void SnapshotKeeper::put_taken() {
    const auto output = std::exchange(output_, nullptr);
    if (!output->error()) {
        shelf_.put(output->name(), taken_);
    } else {
        note_failure(*output->error());
    }
}

void SnapshotKeeper::note_failure(const Error& error) {
    failure_ = error.message;
    if (options_.on_error) {
        options_.on_error(error);
    }
}

// ---- what counts

void SnapshotKeeper::tell(Instant now) {
    tell_at_ = now + kTellHeldInterval;
    told_ = shelf_.newest();
    for (const MemberAddress& member : options_.members) {
        if (member.id != options_.id) {
            links_.send<SnapshotHeld>(
                member.id, [this](auto& held) { held.template set<"position">(told_); });
        }
    }
}

/// A quorum of voters holds a snapshot of this position, or a later one; -1: of none.
std::int64_t SnapshotKeeper::counted() {
    positions_.clear();
    for (const raft::Member& member : node_.membership().members) {
        if (member.is_voter) {
            const auto held = held_.find(member.id);
            positions_.push_back(member.id == options_.id ? shelf_.newest()
                                 : held != held_.end()    ? held->second
                                                          : -1);
        }
    }
    std::sort(positions_.begin(), positions_.end(), std::greater<>());
    return positions_[node_.membership().quorum() - 1];
}

std::int64_t SnapshotKeeper::log_allowed() const {
    if (disk_free_ < 0) {
        return options_.layer.log_max;
    }
    // Only whole segments are removed, so one more may stay than is allowed.
    const std::int64_t room =
        length_at_free_ + disk_free_ - options_.disk_reserve() - options_.segment_length;
    return std::min(options_.layer.log_max, std::max(room, std::int64_t{0}));
}

/// Neither who is catching up is cut off, nor who applies the log here.
void SnapshotKeeper::tidy() {
    const std::int64_t all_before = counted();
    const std::int64_t needed = std::max(state_.log_needed_from(), log_.end() - log_allowed());
    const std::int64_t begin = std::min({shelf_.log_begin(all_before), state_.position(), needed});
    if (begin > 0 && catchup_.size() == 0 && !log_.is_closed()) {
        log_.purge(begin);
    }
    shelf_.tidy(all_before);
}

// ---- what others have

/// One that the log here cannot do without, or a copy of one that was not taken here.
bool SnapshotKeeper::lacks(std::int64_t position) const {
    const bool is_taking = holds_state() || output_ != nullptr || shelf_.is_busy();
    const bool is_copy = !is_taking && position > shelf_.newest() && position <= state_.position();
    return is_copy || (needed_ >= 0 && position >= needed_);
}

void SnapshotKeeper::fetch(Instant now, const raft::Order& order) {
    if (order.kind == raft::Order::Kind::kInstall) {
        needed_ = order.position;
    } else if (log_.end() >= needed_) {
        needed_ = -1;
    }
    if (!fetch_.is_idle() || now < fetch_at_) {
        return;
    }
    const auto has_it = [this](const auto& held) {
        return lacks(held.second) && links_.is_connected(held.first);
    };
    // Another one each time: who was asked last may have been silent.
    auto next = std::find_if(held_.upper_bound(asked_), held_.end(), has_it);
    next = next != held_.end() ? next : std::find_if(held_.begin(), held_.end(), has_it);
    if (next != held_.end()) {
        asked_ = next->first;
        fetch_at_ = now + kFetchBackoff.wait_after(static_cast<std::size_t>(fetch_.useless()));
        fetch_.start(asked_, now);
    }
}

/// Whether the term that wrote the end of what the snapshot holds did so in the log here, as far as that
/// reaches.
bool SnapshotKeeper::is_of_this_log(const SnapshotHead& head) const {
    const std::vector<raft::TermEntry>& terms = node_.terms().entries();
    const auto behind = std::find_if(terms.begin() + 1, terms.end(),
        [&head](const raft::TermEntry& entry) { return entry.base >= head.position; });
    return head.position < terms.front().base || (behind - 1)->term == head.term;
}

void SnapshotKeeper::use_fetched(const SnapshotHead& head, bool is_ordered) {
    if (shelf_.is_busy()) {
        return;
    }
    if (head.position <= node_.commit() && !is_of_this_log(head)) {
        fetch_.refuse("it belongs to a different history than this member's log");
    } else if (head.position <= node_.commit()) {
        shelf_.put(fetch_.file_name(), head.position);
        fetch_.take();
    } else if (is_ordered || head.position > log_.end()) {
        installing_ = head.position;
        install_ = Install::kStopping;
    }
    // Else the log has it, and the consensus will say so.
}

/// What is not known to be committed goes before the snapshot counts, since it may be another log's.
void SnapshotKeeper::install() {
    if (install_ == Install::kStopping) {
        if (log_.is_taking()) {
            log_.stop();
        } else if (log_.is_still()) {
            if (log_.end() >= installing_) {
                log_.truncate(node_.commit());
            }
            install_ = Install::kCutting;
        }
    } else if (install_ == Install::kCutting && log_.is_still() && !shelf_.is_busy()) {
        shelf_.put(fetch_.file_name(), installing_);
        install_ = Install::kNaming;
    } else if (install_ == Install::kNaming && !shelf_.is_busy()) {
        shelf_.error() ? fail(*shelf_.error()) : void(install_ = Install::kDone);
    }
}

}  // namespace fulmar::cluster
