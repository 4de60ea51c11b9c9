/// Everything that a sequencer adds to a member's replicated state: the order and the claims. The class needs
/// no running member, so tools also use it on a member's directory or on a backup.
/// threads: single-threaded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "cluster/history.h"
#include "sequencer/order/claims.h"
#include "sequencer/order/order_state.h"
#include "sequencer/state/claim_records.h"
#include "sequencer/state/order_records.h"

namespace fulmar::sequencer {

class MemberOrder {
  public:
    MemberOrder() = default;
    MemberOrder(const MemberOrder&) = delete;
    MemberOrder& operator=(const MemberOrder&) = delete;

    [[nodiscard]] const OrderState& order() const { return order_; }
    [[nodiscard]] const Claims& claims() const { return claims_; }

    /// Whether log messages of this schema are the sequencer's.
    [[nodiscard]] static bool owns(std::uint16_t schema_id) {
        return schema_id == SequencerSchema::kId || schema_id == KeepingSchema::kId;
    }
    /// Applies the log message that begins at `position`. A message of another schema changes nothing.
    /// errors: the message is one that no correct leader writes.
    [[nodiscard]] Status apply(std::span<const std::byte> message, std::int64_t position);
    /// Members call these two overloads when they have already decoded the event, and know the writer's
    /// principal.
    [[nodiscard]] Status apply(const sbe::Decoder<Batch>& batch, std::span<const std::byte> entry) {
        Status applied = order_.apply(batch);
        if (applied) [[likely]] {
            claims_.on_batch(entry, order_);
        }
        return applied;
    }
    [[nodiscard]] Status apply(
        const sbe::Decoder<Opened>& event, const SourceState*& opened, std::span<const std::byte> principal);
    void on_branch(const cluster::Branch& branch);
    void on_session_end(std::int64_t session) { order_.on_session_end(session); }

    /// Writes part number `part` of a member's snapshot, and returns whether another part follows.
    [[nodiscard]] bool take_snapshot(std::size_t part, SnapshotWriter& writer) const;
    /// Whether records of a member's snapshot with this template id are the sequencer's.
    [[nodiscard]] static bool owns_record(std::uint16_t template_id);
    /// Loads the next record for which owns_record() is true.
    /// errors: the record is malformed or out of order.
    [[nodiscard]] Status load_snapshot(std::uint16_t template_id, std::span<const std::byte> record);

  private:
    [[nodiscard]] Status apply_event(std::span<const std::byte> event);
    template <class M>
    [[nodiscard]] Status apply_as(std::span<const std::byte> event);

    OrderState order_;
    Claims claims_;
    OrderLoader order_loader_{order_};
    ClaimsLoader claims_loader_{claims_};
};

}  // namespace fulmar::sequencer
