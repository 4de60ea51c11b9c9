#include "cluster_member/snapshot_keeper.h"

#include <utility>

#include "base/plant.h"
#include "cluster/snapshot_search.h"

namespace fulmar::cluster {
namespace {

/// Of the state, written in one turn.
constexpr std::size_t kStepBytes = 64 * 1024;
/// How often others hear what is here, and it is looked for what they have.
constexpr Duration kTellHeldInterval = milliseconds(100);
/// For who asked to take a snapshot.
constexpr Duration kSnapshotReaderTimeout = seconds(2);

class JudgedWriter final : public SnapshotWriter {
  public:
    JudgedWriter(SnapshotWriter& file, StateJudge& judge) : file_(file), judge_(judge) {}
    void write(std::span<const std::byte> record) override {
        judge_.on_record(record);
        file_.write(record);
    }

  private:
    SnapshotWriter& file_;
    StateJudge& judge_;
};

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
      end_at_opening_(opening.log().facts().end),
      server_(options_, parts.client, storage_, options_.snapshot_stream_id, kSnapshotReaderTimeout),
      fetch_(options_, parts.client, storage_, links_, seed),
      copy_({options_, storage_, node_, state_}, opening.marks()) {
    if (opening.is_snapshot_empty()) {
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): an empty snapshot exists
        empty_ = opening.snapshot()->position;
    }
    if (opening.snapshot() && !opening.passed_over()) {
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
    now_ = now;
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
    if (join_head_ != nullptr) {
        read_join_head();
    }
    if (const SnapshotHead* fetched = fetch_.whole()) {
        use_fetched(*fetched, order.kind == raft::Order::Kind::kInstall);
    }
    if (now >= tell_at_ || told_ != shelf_.newest()) {
        tell(now);
        look_at_copy();
        tidy(now);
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

void SnapshotKeeper::on_action(std::int64_t position, std::optional<bool> stores) {
    FULMAR_SIM_ASSERT(loading_ == nullptr && encoder_ == nullptr,
        "nothing is applied while the state is loaded or written");
    last_action_ = position;
    action_time_ns_ = state_.time_ns();
    const bool has_others = node_.membership().voters() > 1;
    is_wished_ = stores.value_or(node_.role() != raft::Role::kLeader || !has_others);
}

void SnapshotKeeper::begin_to_take() {
    FULMAR_SIM_ASSERT(encoder_ == nullptr && loading_ == nullptr, "one snapshot holds the state at a time");
    FULMAR_SIM_ASSERT(FULMAR_PLANTED(kApplyBeyondCommit) || FULMAR_PLANTED(kSnapshotMisplaced) ||
                          state_.position() <= node_.commit(),
        "a snapshot holds only what is committed");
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
        FULMAR_SIM_ASSERT(FULMAR_PLANTED(kSnapshotMisplaced) || state_.position() == taken_,
            "the state stays at the position that its snapshot names");
        bool is_whole = false;
        JudgedWriter writer(*encoder_, judge_);
        if (const Status taken = state_.take_snapshot(writer, kStepBytes, is_whole); !taken) {
            output_->abandon(taken.error());
        } else if (is_whole && judge_.is_empty() && !FULMAR_PLANTED(kEmptySnapshotCounts)) {
            output_->abandon({ErrorCode::kGeneric, "the snapshot at log position " + std::to_string(taken_) +
                                                       " has failed, because " + judge_.why()});
        }
        if (is_whole) {
            encoder_->end();
            encoder_.reset();
        }
    }
    output_->poll();
    // A member applies what a quorum has, and its own disk may lag. A start takes a snapshot beyond the
    // stored log for an installed one, and drops that log with all that claims keep there.
    const bool may_end = output_->error() || taken_ <= std::min(node_.durable(), copy_.snapshots_until());
    if (encoder_ == nullptr && output_->is_done() && !shelf_.is_busy() && may_end) {
        put_taken();
    }
}

void SnapshotKeeper::put_taken() {
    const auto output = std::exchange(output_, nullptr);
    if (output->error()) {
        note_failure(*output->error());
    } else {
        shelf_.put(output->name(), taken_);
    }
}

void SnapshotKeeper::note_failure(const Error& error) {
    failure_ = error.message;
    if (options_.on_error) {
        options_.on_error(error);
    }
}

// ---- what others hear

bool SnapshotKeeper::has_just_told() const {
    return tell_at_ == now_ + kTellHeldInterval;
}

void SnapshotKeeper::tell(Instant now) {
    tell_at_ = now + kTellHeldInterval;
    told_ = shelf_.newest();
    const std::int64_t offered = has_state_in_log_only() ? -1 : told_;
    const std::optional<std::int64_t> join_at = join_position();
    for (const MemberAddress& member : options_.members) {
        if (member.id != options_.id) {
            links_.send<SnapshotHeld>(
                member.id, [offered](auto& held) { held.template set<"position">(offered); });
            if (join_at) {
                links_.send<JoinAt>(member.id, [&](auto& at) { at.template set<"position">(*join_at); });
            }
        }
    }
}

}  // namespace fulmar::cluster
