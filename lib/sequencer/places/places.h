/// Finds the log position of a message index or a time (lib/decisions/0052). Readers need it to start in the
/// middle of the log (order/place_schema.h), and Retention needs it to decide where to purge.
///
/// The member records a checkpoint about every 512 KiB as it applies the log. Checkpoints exist only in its
/// memory. So after a start it rebuilds the older ones in the background, from its snapshots and its log.
/// threads: the member's thread.
/// errors: a file that cannot be read is reported to on_error. The places in that file are then found from an
/// earlier checkpoint.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "cluster_member/layer.h"
#include "fulmar/time.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/place.h"
#include "sequencer/places/gap_counts.h"

namespace fulmar::cluster {
class Visit;
}

namespace fulmar::sequencer {

class Claims;
struct ClaimedLog;
enum class HistoryVerdict : std::uint8_t;

class Places {
  public:
    /// `applied` and `claims` are the layer's replicated state, and outlive this object.
    Places(const cluster::LayerPorts& member, const OrderState& applied, const Claims& claims);
    ~Places();
    Places(const Places&) = delete;
    Places& operator=(const Places&) = delete;

    /// Adds a checkpoint if one is due, and returns the position at which the next one is due. Call this
    /// before applying an event that begins at or after the last result, which is 0 at first, and before the
    /// first event of each term. Further calls do no harm.
    [[nodiscard]] std::int64_t mark(std::int64_t position);
    /// Call this before an Opened event is applied.
    void before_opening(const sbe::Decoder<Opened>& event, std::int64_t position);
    /// Advances the background rebuild, and the answers to ReadInbox. Call this with the member's chores.
    /// Returns the work done.
    int poll(Instant now);
    /// Answers a request of PlaceSchema.
    void on_visit(cluster::Visit& visit);
    /// Decides whether this member's log still contains what a reader has read.
    [[nodiscard]] HistoryVerdict judge(const ClaimedLog& claimed);
    [[nodiscard]] const GapCounts& gaps() const;

    // The next three functions return only places whose table of sources is fully known. While checkpoints
    // are being rebuilt, they may return an earlier place than they will afterwards, or nothing.

    [[nodiscard]] std::optional<Place> at_or_before(std::int64_t position) const;
    /// Returns a place before every message of this time or a later one.
    [[nodiscard]] std::optional<Place> at_or_before_time(std::int64_t time_ns) const;
    /// Returns the place of the member's oldest snapshot, or the beginning of a log that was never purged. It
    /// is empty until that snapshot has been read.
    [[nodiscard]] std::optional<Place> oldest() const;

  private:
    class Core;

    std::unique_ptr<Core> core_;
};

}  // namespace fulmar::sequencer
