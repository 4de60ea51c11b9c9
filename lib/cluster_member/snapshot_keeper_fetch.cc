// How a member gets others' snapshots, and how a leader helps one that joins.
#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/plant.h"
#include "cluster_member/snapshot_keeper.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::cluster {
namespace {

/// The wait between two fetches grows with each fetched snapshot that was unusable.
constexpr base::Backoff kFetchBackoff(milliseconds(300), milliseconds(76'800));

}  // namespace

// ---- what others ask

bool SnapshotKeeper::on_message(const Direction& way, std::span<const std::byte> message) {
    bool is_taken = false;
    (void)sbe::dispatch<JoinMessages>(message, [&](const auto& each) {
        if (direction_of(each) == way) {
            is_taken = true;
            on(way.from, each);
        }
    });
    return is_taken;
}

void SnapshotKeeper::serve(raft::MemberId to, std::int32_t session_id, std::int64_t position) {
    if (position >= 0 && shelf_.at_or_before(position) == position) {
        server_.start(to, session_id, snapshot_name(position));
    }
}

void SnapshotKeeper::on(raft::MemberId from, const sbe::Decoder<OlderSnapshotRequest>& request) {
    serve(from, request.get<"sessionId">(), request.get<"position">());
}

void SnapshotKeeper::on(raft::MemberId from, const sbe::Decoder<JoinAt>& at) {
    if (from == node_.leader()) {
        const std::int64_t position = at.get<"position">();
        const bool fits = position > log_.end() && leader_end_ - position <= log_room();
        join_at_ = fits || !skips_log() ? position : -1;
        join_told_by_ = from;
    }
}

void SnapshotKeeper::on(raft::MemberId from, const sbe::Decoder<Joining>& /*joining*/) {
    const std::int64_t position = join_position().value_or(-1);
    if (position < 0) {
        return;
    }
    holds_.note(from, position, now_);
    if (position == 0) {
        catchup_.want_terms_from(raft::TermEntry{});
    } else if (position == join_term_.base) {
        catchup_.want_terms_from(join_term_);
    } else if (position <= node_.terms().first().base && join_head_ == nullptr) {
        join_head_ = std::make_unique<SnapshotInput>(storage_, snapshot_name(position));
    }
}

void SnapshotKeeper::read_join_head() {
    join_head_->poll();
    if (!join_head_->is_done()) {
        return;
    }
    const auto input = std::exchange(join_head_, nullptr);
    if (!input->error()) {
        join_term_ = {input->head().term, input->head().position};
        catchup_.want_terms_from(join_term_);
    } else if (input->is_unreadable() && options_.on_error) {
        options_.on_error({ErrorCode::kGeneric,
            input->error()->message + "; a member that joins needs it: let another member lead with "
                                      "`fulmar cluster transfer ID`"});
    }
}

// ---- what others have

/// The leader has asked for two snapshots beyond this log, and its log does not fit into `room`.
bool SnapshotKeeper::is_behind_beyond(std::int64_t room) const {
    return options_.snapshot_interval > 0 && (leader_end_ - log_.end()) / 2 > options_.snapshot_interval &&
           leader_end_ - log_.begin_position() > room;
}

/// It wants a snapshot, although the leader may still have the log.
bool SnapshotKeeper::skips_log() const {
    return is_behind_beyond(log_room());
}

bool SnapshotKeeper::pauses_catchup() const {
    if (disk_free_ < 0) {
        return !is_disk_measured_ && is_behind_beyond(0);
    }
    return is_behind_beyond(length_at_free_ + disk_free_ - options_.segment_length);
}

/// One that the log here cannot do without, or a copy of one that was not taken here.
bool SnapshotKeeper::lacks(std::int64_t position) const {
    const bool is_taking = holds_state() || output_ != nullptr || shelf_.is_busy();
    const bool is_copy = !is_taking && position > shelf_.newest() &&
                         position <= std::min(state_.position(), copy_.snapshots_until());
    return is_copy || (needed_ >= 0 && position >= needed_);
}

void SnapshotKeeper::fetch(Instant now, const raft::Order& order) {
    if (order.kind == raft::Order::Kind::kInstall) {
        needed_ = order.position;
    } else if (log_.end() >= needed_) {
        needed_ = skips_log() ? log_.end() + 1 : -1;
    }
    const raft::MemberId leader = node_.leader() != raft::kNobody ? node_.leader() : join_told_by_;
    std::optional<std::int64_t> older;
    const bool is_told = leader != raft::kNobody && join_told_by_ == leader;
    if (needed_ >= 0 && !is_told) {
        return;  // A leader has yet to say where to begin. The newest snapshot would skip claimed log.
    }
    if (needed_ >= 0 && join_at_ >= 0) {
        links_.send<Joining>(leader, [](auto& /*joining*/) {});
        if (join_at_ <= node_.commit()) {
            return;  // The log here goes on once the leader knows its older terms.
        }
        older = join_at_;
    }
    if (!fetch_.is_idle() || now < fetch_at_ || copy_.how_to_install() == StandbyCopy::Install::kWait) {
        return;
    }
    const raft::MemberId source = older ? next_source_of_older(*older, leader) : next_source();
    if (source != raft::kNobody) {
        asked_ = source;
        fetch_at_ = now + kFetchBackoff.wait_after(static_cast<std::size_t>(fetch_.useless()));
        fetch_.start(asked_, now, older);
    }
}

/// Another one each time: who was asked last may have been silent.
template <class HasIt>
raft::MemberId SnapshotKeeper::next_holder(HasIt has_it) const {
    const auto fits = [&](const auto& held) {
        return has_it(held.second) && links_.is_connected(held.first);
    };
    auto next = std::find_if(held_.upper_bound(asked_), held_.end(), fits);
    next = next != held_.end() ? next : std::find_if(held_.begin(), held_.end(), fits);
    return next != held_.end() ? next->first : raft::kNobody;
}

bool SnapshotKeeper::waits_for_room() const {
    const auto is_ahead = [this](std::int64_t newest) { return newest > log_.end(); };
    return is_disk_measured_ && pauses_catchup() && held_.contains(node_.leader()) &&
           (fetch_.useless() > 0 || next_holder(is_ahead) == raft::kNobody);
}

raft::MemberId SnapshotKeeper::next_source() const {
    return next_holder([this](std::int64_t newest) { return lacks(newest); });
}

/// The leader is sure to have it. The others may, and are asked in case the leader's file is damaged.
raft::MemberId SnapshotKeeper::next_source_of_older(std::int64_t position, raft::MemberId leader) {
    if (std::exchange(older_asked_, position) != position) {
        return leader;
    }
    return next_holder([position](std::int64_t newest) { return newest >= position; });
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
    const bool would_skip_claims = join_at_ >= 0 && head.position > join_at_;
    if (head.position <= node_.commit() && !is_of_this_log(head)) {
        fetch_.refuse("it belongs to a different history than this member's log");
    } else if (head.position <= node_.commit()) {
        if (head.position > copy_.snapshots_until()) {
            fetch_.take();
        } else if (head.position <= node_.durable()) {  // Otherwise it waits, as in take().
            shelf_.put(fetch_.file_name(), head.position);
            fetch_.take();
        }
    } else if (!would_skip_claims && (head.position > log_.end() || (is_ordered && !is_of_this_log(head)))) {
        look_at_copy();
        const StandbyCopy::Install how = copy_.how_to_install();
        if (how == StandbyCopy::Install::kWait) {
            return fetch_.take();
        }
        if (how == StandbyCopy::Install::kKeepLog) {
            keeping_ = std::make_unique<NameChanges>(
                storage_, steps_to_keep(copy_.report().until, fetch_.file_name(), head.position));
        }
        installing_ = head.position;
        install_ = Install::kStopping;
    } else if (would_skip_claims || head.position < join_at_) {
        fetch_.take();  // The leader has named another place to begin.
    }
    // Else the log has it, and the consensus will say so. Installing it would cut acknowledged log.
}

void SnapshotKeeper::look_at_copy() {
    if (loading_ == nullptr) {
        const std::int64_t length = node_.leader_commit() - std::max(needed_, join_at_);
        copy_.look(disk_free_, needed_ >= 0 ? std::max<std::int64_t>(length, 1) : 0);
    }
}

/// What is not known to be committed goes before the snapshot counts, since it may be another log's.
void SnapshotKeeper::install() {
    FULMAR_SIM_ASSERT(
        installing_ > node_.commit(), "a snapshot replaces the log only if it is ahead of the commit");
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
        FULMAR_SIM_ASSERT(fetch_.whole() != nullptr && log_.end() < installing_,
            "an installed snapshot was checked, and the old log ends before it");
        if (keeping_ == nullptr) {
            shelf_.put(fetch_.file_name(), installing_);
        }
        install_ = keeping_ == nullptr ? Install::kNaming : Install::kKeeping;
    } else if (install_ == Install::kKeeping) {
        keeping_->poll();
        if (keeping_->is_done()) {
            keeping_->error() ? fail(*keeping_->error()) : void(install_ = Install::kDone);
        }
    } else if (install_ == Install::kNaming && !shelf_.is_busy()) {
        shelf_.error() ? fail(*shelf_.error()) : void(install_ = Install::kDone);
    }
}

}  // namespace fulmar::cluster
