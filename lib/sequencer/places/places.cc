#include "sequencer/places/places.h"

#include <algorithm>

#include "cluster_member/snapshot_keeper.h"
#include "sequencer/places/index_rebuild.h"
#include "sequencer/places/place_handler.h"
#include "sequencer/places/place_index.h"

namespace fulmar::sequencer {
namespace {

/// How often an index that is complete looks for purges and new snapshots.
constexpr Duration kIndexCheckInterval = milliseconds(10);

/// A small log gets closer checkpoints, because the retention can cut it only at one of them.
std::int64_t checkpoint_spacing(const cluster::MemberOptions& options) {
    constexpr std::int64_t kSpacingMin = 4096;
    constexpr std::int64_t kSpacingMax = std::int64_t{512} * 1024;
    const std::int64_t by_limit = std::max<std::int64_t>(options.layer.log_max, options.segment_length) / 16;
    return std::clamp(
        std::min<std::int64_t>(by_limit, options.log_term_length / 4), kSpacingMin, kSpacingMax);
}

}  // namespace

class Places::Core {
  public:
    Core(const cluster::LayerPorts& member, const OrderState& applied, const Claims& claims)
        : member_(member),
          applied_(applied),
          claims_(claims),
          index_(checkpoint_spacing(member.options)),
          rebuild_({member.options, member.storage, member.log, applied, index_}),
          inboxes_(member_, applied),
          first_log_end_(member.log.end()) {}

    std::int64_t mark(std::int64_t position) { return index_.mark(applied_, position, member_.state.term()); }
    void before_opening(const sbe::Decoder<Opened>& event, std::int64_t position) {
        index_.note_opening(applied_, event, position);
    }

    int poll(Instant now) { return inboxes_.poll(now) + (now < poll_at_ ? 0 : poll_index(now)); }

    [[nodiscard]] const GapCounts& gaps() const { return inboxes_.counts(); }

    int poll_index(Instant now) {
        if (!member_.snapshots.holds_state()) {
            (void)mark(member_.state.position());  // The log may have other entries than events, or none.
        }
        const int work = index_.live_from() ? rebuild_.poll(now, snapshots()) : 0;
        poll_at_ = work > 0 || rebuild_.is_busy() || !index_.live_from() ? now : now + kIndexCheckInterval;
        return work;
    }

    [[nodiscard]] HistoryVerdict judge(const ClaimedLog& claimed) {
        return index_.live_from() ? parts().judge(claimed) : HistoryVerdict::kUnscanned;
    }

    [[nodiscard]] PlaceHandler::Parts parts() {
        index_.trim(member_.log.begin_position());
        return {.member = member_,
            .applied = applied_,
            .claims = claims_,
            .index = index_,
            .rebuild = rebuild_,
            .inboxes = inboxes_,
            .has_read_snapshots = rebuild_.has_read(snapshots()),
            .has_caught_up = has_caught_up()};
    }

    [[nodiscard]] std::optional<Place> find(LocateBy by, std::int64_t value) const {
        const auto hit = index_.find(by, value, true);
        const bool is_kept = hit && hit->checkpoint->place.position >= member_.log.begin_position();
        return is_kept ? std::optional(hit->checkpoint->place) : std::nullopt;
    }

    [[nodiscard]] std::optional<Place> oldest() const {
        if (member_.log.begin_position() == 0) {
            return Place{};
        }
        const std::int64_t position = member_.snapshots.oldest();
        const std::optional<Place> place = find(LocateBy::kPosition, position);
        return place && place->position == position ? place : std::nullopt;
    }

  private:
    /// The snapshots that the member has applied the log up to.
    [[nodiscard]] std::span<const std::int64_t> snapshots() const {
        const std::span<const std::int64_t> all = member_.snapshots.positions();
        return {all.begin(), std::ranges::upper_bound(all, member_.state.position())};
    }

    /// A member that has just started may be far behind its own log. One that has joined may be far behind
    /// its leader's.
    [[nodiscard]] bool has_caught_up() const {
        constexpr std::int64_t kFollowersLagMax = std::int64_t{16} << 20;
        const std::int64_t applied = member_.state.position();
        return applied + index_.spacing() >= std::min(first_log_end_, member_.log.end()) &&
               applied + kFollowersLagMax >= member_.consensus.leader_commit();
    }

    const cluster::LayerPorts member_;
    const OrderState& applied_;
    const Claims& claims_;
    PlaceIndex index_;
    IndexRebuild rebuild_;
    InboxChunks inboxes_;
    const std::int64_t first_log_end_;
    Instant poll_at_{};
};

Places::Places(const cluster::LayerPorts& member, const OrderState& applied, const Claims& claims)
    : core_(std::make_unique<Core>(member, applied, claims)) {}
Places::~Places() = default;

std::int64_t Places::mark(std::int64_t position) {
    return core_->mark(position);
}
void Places::before_opening(const sbe::Decoder<Opened>& event, std::int64_t position) {
    core_->before_opening(event, position);
}
int Places::poll(Instant now) {
    return core_->poll(now);
}
void Places::on_visit(cluster::Visit& visit) {
    PlaceHandler(core_->parts(), visit).answer();
}
HistoryVerdict Places::judge(const ClaimedLog& claimed) {
    return core_->judge(claimed);
}
const GapCounts& Places::gaps() const {
    return core_->gaps();
}
std::optional<Place> Places::at_or_before(std::int64_t position) const {
    return core_->find(LocateBy::kPosition, position);
}
std::optional<Place> Places::at_or_before_time(std::int64_t time_ns) const {
    return core_->find(LocateBy::kTime, time_ns);
}
std::optional<Place> Places::oldest() const {
    return core_->oldest();
}

}  // namespace fulmar::sequencer
