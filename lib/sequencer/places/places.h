/// A member's knowledge of where indexes and times lie in its log (lib/decisions/0052). It answers the
/// requests of order/place_schema.h, and tells the retention where the log can be cut.
///
/// It keeps a checkpoint about every 512 KiB, as entries are applied. After a start it rebuilds the older
/// ones in the background, from the member's snapshots and its log. Nothing of it is stored or replicated.
/// threads: the member's.  errors: a file that cannot be read goes to on_error. The places in it are then
/// found from an earlier checkpoint.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "cluster_member/layer.h"
#include "fulmar/time.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/place.h"

namespace fulmar::cluster {
class Visit;
}

namespace fulmar::sequencer {

class Claims;

class Places {
  public:
    /// `applied` and `claims` are the layer's replicated state, and outlive this object.
    Places(const cluster::LayerPorts& member, const OrderState& applied, const Claims& claims);
    ~Places();
    Places(const Places&) = delete;
    Places& operator=(const Places&) = delete;

    /// Call it before an event is applied that begins at or after the position that the last call returned.
    /// That is 0 at first. Call it also before the first event of each term. Further calls do no harm.
    [[nodiscard]] std::int64_t mark(std::int64_t position);
    /// Call it before an Opened event is applied.
    void before_opening(const sbe::Decoder<Opened>& event, std::int64_t position);
    /// Call it with the chores. Returns the work done.
    int poll(Instant now);
    /// Answers a request of PlaceSchema.
    void on_visit(cluster::Visit& visit);

    // These return only places whose sources are known in full. While checkpoints are rebuilt, they may
    // return an earlier place than they will afterwards, or nothing.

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
