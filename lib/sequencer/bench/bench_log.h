/// A leader and its log in memory, on virtual time: what SequencerBench gives to replicas.
///
/// The leader judges, stamps and cuts batches as a member's does. What it has appended is not in the order
/// before commit() says so, and the next leader may never have heard of it.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "fulmar/application.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/leader_order.h"
#include "sequencer/order/order_state.h"

namespace fulmar::sequencer {

class BenchLog {
  public:
    struct Entry {
        std::vector<std::byte> bytes;
        std::int64_t position = 0;  ///< of the log, behind it
        std::uint64_t index = 0;    ///< its last
        int author = 0;             ///< the replica that sent it; 0: nobody's
    };
    /// Sees each message that is committed.
    using Watch = std::function<void(const Sequenced&)>;

    void watch(Watch watch) { watch_ = std::move(watch); }

    // ---- writers

    /// Appends the opening, and commits all. Returns the source.
    const SourceState& open(
        std::string_view name, SourceKind kind, std::string_view replica, std::uint64_t open_id);
    /// The source's connection has ended.
    void leave(const SourceState& source);
    /// A writer sends a batch, whose first message has this number. What the log has of it is cut off; one
    /// that is ahead is dropped.
    void offer(const SourceState& source, std::uint64_t sequence, const BatchBuilder& batch, int author);
    /// The number from which on the leader takes messages of a source.
    [[nodiscard]] std::uint64_t next(SourceId source) const { return leader_.next(source); }

    // ---- the leader

    void pass_time(std::int64_t ns) { clock_ns_ += ns; }
    void tick();
    /// Up to `entries_max` more entries are in the order.
    void commit(std::size_t entries_max);
    /// What is not committed is lost, and the next leader's clock is a little off.
    void change_leader(std::int64_t clock_step_ns);

    [[nodiscard]] std::span<const Entry> committed() const { return std::span(entries_).first(committed_); }
    [[nodiscard]] const OrderState& order() const { return applied_; }
    /// Where the message with this index is; null: nowhere.
    [[nodiscard]] const Entry* find(std::uint64_t index) const;

  private:
    template <class M, class Fill>
    void append(Fill&& fill, std::uint16_t count, std::span<const std::byte> payload, int author);
    /// A message that long is alone in its batch.
    void refuse_too_long(const SourceState& source, std::uint64_t sequence, int author);
    void apply(const Entry& entry);

    std::vector<Entry> entries_;
    std::size_t committed_ = 0;
    OrderState applied_;
    LeaderOrder leader_{applied_};
    std::int64_t clock_ns_ = 1'700'000'000'000'000'000;
    Watch watch_;
};

}  // namespace fulmar::sequencer
