/// Simulates a sequencer's leader and its log in memory, on virtual time. The replicas of a SequencerBench
/// read this log.
///
/// Like a real leader, this class gives each batch its index and time, and drops duplicate messages. Entries
/// join the order only when commit() is called. A change of leader drops the uncommitted entries.
/// threads: one owner.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "fulmar/application.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/leader_order.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/rules.h"

namespace fulmar::sequencer {

class BenchLog {
  public:
    struct Entry {
        std::vector<std::byte> bytes;
        std::int64_t position = 0;  ///< the log's position after the entry
        std::uint64_t index = 0;    ///< the entry's last index
        int author = 0;             ///< the replica that sent it, or 0
    };
    /// A handler that is called for each committed message.
    using Watch = std::function<void(const Sequenced&)>;

    void watch(Watch watch) { watch_ = std::move(watch); }

    // ---- writers

    /// Opens a source: appends its Opened entry, commits the whole log, and returns the source.
    const SourceState& open(
        std::string_view name, SourceKind kind, std::string_view replica, std::uint64_t open_id);
    /// Appends the entry that says that the source's connection has ended.
    void leave(const SourceState& source);
    /// A writer sends a batch whose first message has the number `sequence`. Messages that the log already
    /// has are cut off. A batch that would leave a gap is dropped.
    void offer(const SourceState& source, std::uint64_t sequence, const BatchBuilder& batch, int author);
    /// The number of the next message that the source must send.
    [[nodiscard]] std::uint64_t next(SourceId source) const { return leader_.next(source); }

    // ---- the leader

    void pass_time(std::int64_t ns) { clock_ns_ += ns; }
    void pass_time_until(std::int64_t ns) { clock_ns_ = std::max(clock_ns_, ns); }
    void tick();
    /// Appends the change, and commits the whole log. A change without a position applies at the log's end.
    RuleChange change_rules(ApplicationId application, RuleChange change);
    /// Commits at most `entries_max` more entries.
    void commit(std::size_t entries_max);
    /// Drops the uncommitted entries. The new leader's clock differs by `clock_step_ns`.
    void change_leader(std::int64_t clock_step_ns);

    [[nodiscard]] std::span<const Entry> committed() const { return std::span(entries_).first(committed_); }
    [[nodiscard]] const OrderState& order() const { return applied_; }
    /// Returns the committed entry that holds this index, or null.
    [[nodiscard]] const Entry* find(std::uint64_t index) const;

  private:
    template <class M, class Fill>
    void append(Fill&& fill, std::uint16_t count, std::span<const std::byte> payload, int author);
    /// Refuses one message, because a message that is too long is alone in its batch.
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
