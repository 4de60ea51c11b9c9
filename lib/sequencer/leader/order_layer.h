/// The part of the sequencer's layer that applies log entries to a member's replicated state, and saves that
/// state in the member's snapshots. Its subclass in sequencer_layer.cc adds the handling of writers' messages
/// and operators' commands.
/// threads: the member's thread.
#pragma once

#include "cluster_member/layer.h"
#include "sequencer/state/member_order.h"

namespace fulmar::sequencer {

class InboxRouter;

class OrderLayer : public cluster::Layer {
  public:
    /// The order as far as this member has applied the log.
    [[nodiscard]] const OrderState& applied() const { return state_.order(); }
    [[nodiscard]] const Claims& claims() const { return state_.claims(); }

    [[nodiscard]] std::uint16_t schema_id() const final { return SequencerSchema::kId; }
    [[nodiscard]] bool owns(std::uint16_t schema_id) const override { return MemberOrder::owns(schema_id); }
    [[nodiscard]] Bulk bulk() const final {
        static_assert(sbe::encoded_length<Batch> == 56,
            "another length needs another level: the state's hash covers it");
        return {Batch::kId, sbe::encoded_length<Batch>};
    }
    [[nodiscard]] Result<std::int64_t> apply(
        std::span<const std::byte> entry, std::int64_t position, const cluster::SessionTable& sessions) final;
    void on_history(const cluster::History& history, const cluster::Branch& branch) final;
    void on_session_end(cluster::SessionId session) final { state_.on_session_end(session); }
    [[nodiscard]] std::int64_t log_needed_from() const override { return applied().needed_from(); }
    [[nodiscard]] bool take_snapshot(std::size_t part, SnapshotWriter& writer) const final {
        return state_.take_snapshot(part, writer);
    }
    [[nodiscard]] Status load_snapshot(std::uint16_t template_id, std::span<const std::byte> record) final;

    [[nodiscard]] Result<std::span<const std::byte>> answer(
        const cluster::OperatorQuestion& question, Instant now, std::span<std::byte> buffer) override;
    void execute(
        std::span<const std::byte> command, raft::MemberId from, Instant now, CommandDone done) override;

  protected:
    [[nodiscard]] const MemberOrder& state() const { return state_; }
    /// The router sees everything that is applied from now on.
    void route_with(InboxRouter& router) { router_ = &router; }

  private:
    /// It is called before an entry is applied that begins at or after the position that it has returned
    /// last. It is also called before the first entry of each term, and before every entry that is no batch.
    [[nodiscard]] virtual std::int64_t on_mark(std::int64_t /*position*/) { return INT64_MAX; }
    virtual void before_opened(const sbe::Decoder<Opened>& /*entry*/, std::int64_t /*position*/) {}
    /// An Opened entry that begins at `position` was applied. `source` is null if there was no room for it.
    virtual void on_opened(
        const sbe::Decoder<Opened>& /*entry*/, const SourceState* /*source*/, std::int64_t /*position*/) {}

    /// Applies any entry but a well-formed batch.
    [[nodiscard]] Status apply_rare(
        std::span<const std::byte> entry, std::int64_t position, const cluster::SessionTable& sessions);

    MemberOrder state_;
    InboxRouter* router_ = nullptr;
    std::int64_t mark_at_ = 0;
    std::int64_t batch_term_ = 0;  ///< of the last batch
};

}  // namespace fulmar::sequencer
