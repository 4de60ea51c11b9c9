/// The sequencer's replicated state: the sources, and how many messages of each are in the order. Members,
/// applications and tests all have the same state at the same log position.
///
/// threads: single-threaded.
/// errors: apply() fails for an event that no correct leader writes.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fulmar/application.h"
#include "fulmar/result.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/dispute.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// A gateway or replica that has opened a source. `open_id` identifies its open request.
struct Writer {
    static constexpr std::int64_t kNoSession = -1;

    /// The writer's cluster session, or kNoSession once its connection has ended. Only members see that
    /// change; readers of the log do not.
    std::int64_t session = kNoSession;
    std::uint64_t open_id = 0;
    std::string replica;
};

/// A replica's newest snapshot.
struct ReplicaSnapshot {
    std::string replica;
    std::int64_t position = 0;  ///< the replica needs the log from here on; 0: it has no snapshot yet
    /// When the snapshot was reported to the log. A member's snapshot does not store this; after loading one,
    /// it is the time of the member's snapshot.
    std::int64_t time_ns = 0;
};

struct SourceState {
    /// The most open requests that `fenced` remembers. A fenced gateway retries only while its session lasts,
    /// so the latest ones are enough.
    static constexpr std::size_t kFencedMax = 64;

    SourceId id = 0;
    SourceKind kind = SourceKind::kGateway;
    std::string name;
    std::uint32_t epoch = 0;
    std::uint64_t sequence = 0;  ///< the last sequence number of this epoch
    std::uint64_t index = 0;  ///< the index of this epoch's last message; without one, where the epoch began
    /// The order's index when anything but a message last changed the epoch or the writers. It is not stored.
    std::uint64_t changed_at = 0;
    std::uint64_t previous = 0;  ///< the previous epoch's last sequence number; trial epochs do not count
    std::uint64_t previous_index = 0;
    std::vector<Writer> writers;
    std::vector<ReplicaSnapshot> snapshots;  ///< one for each replica that takes snapshots
    Dispute dispute;                         ///< members only: the replicas that have diverged
    bool is_gone = false;                    ///< The log records that the source has no writer any more.
    bool is_halted = false;                  ///< The source is gone because an operator halted it.
    /// Members only: the principal that first opened the source, or first opened it after a halt. No other
    /// principal may open it. If this is empty, anybody may.
    std::vector<std::byte> principal;
    /// The open ids of fenced gateways. A late repeat of such an open request changes nothing.
    std::vector<std::uint64_t> fenced;

    /// Removes all writers. A gateway's open request is remembered in `fenced`.
    void fence();
    /// True if the epoch's gateway has neither written nor confirmed its opening, so `index` has not
    /// advanced.
    [[nodiscard]] bool is_on_trial() const { return sequence == 0 && index == previous_index; }
    /// True for an application that has written and is not halted. Gateways wait for such applications.
    [[nodiscard]] bool answers() const {
        return kind == SourceKind::kGroup && !is_halted && (sequence > 0 || previous > 0);
    }
    /// The newest among its replicas' snapshots, or null.
    [[nodiscard]] const ReplicaSnapshot* newest_snapshot() const;
    [[nodiscard]] bool has_writer(std::uint64_t open_id) const {
        return std::ranges::find(writers, open_id, &Writer::open_id) != writers.end();
    }
    [[nodiscard]] bool has_session(std::int64_t session) const {
        return std::ranges::find(writers, session, &Writer::session) != writers.end();
    }
    [[nodiscard]] bool is_fenced(std::uint64_t open_id) const {
        return std::ranges::find(fenced, open_id) != fenced.end();
    }
    [[nodiscard]] bool may_open(std::span<const std::byte> who) const {
        return principal.empty() || is_halted || std::ranges::equal(principal, who);
    }
    /// Members only: true if one of its writers has a connection.
    [[nodiscard]] bool is_connected() const {
        return std::ranges::any_of(
            writers, [](const Writer& each) { return each.session != Writer::kNoSession; });
    }
};

/// Some of an order's sources, sorted by id, for a range-based loop. It is valid until the order changes.
class SourceSelection {
  public:
    struct Iterator {
        const SourceState* sources;
        const SourceId* id;

        const SourceState& operator*() const { return sources[*id - 1U]; }
        void operator++() { ++id; }
        bool operator==(const Iterator&) const = default;
    };

    SourceSelection(std::span<const SourceState> sources, std::span<const SourceId> ids)
        : sources_(sources.data()), ids_(ids) {}
    [[nodiscard]] Iterator begin() const { return {sources_, ids_.data()}; }
    [[nodiscard]] Iterator end() const { return {sources_, ids_.data() + ids_.size()}; }

  private:
    const SourceState* sources_;
    std::span<const SourceId> ids_;
};

class OrderState {
  public:
    static constexpr std::size_t kSourcesMax = 65'535;

    /// The last index that was assigned, and its time.
    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] std::int64_t time_ns() const { return time_ns_; }
    /// Sorted by id. The ids are 1, 2, 3 ...
    [[nodiscard]] std::span<const SourceState> sources() const { return sources_; }
    /// An order may have thousands of gateways, so periodic work uses the next three instead of sources().
    [[nodiscard]] SourceSelection applications() const { return {sources_, applications_}; }
    /// Members only: the sources that are not gone, although none of their writers has a connection.
    [[nodiscard]] const std::set<SourceId>& disconnected() const { return disconnected_; }
    /// Members only.
    [[nodiscard]] std::size_t gateways_connected() const { return gateways_connected_; }
    /// Returns null if there is no such source.
    [[nodiscard]] const SourceState* find(SourceId id) const {
        return id == 0 || id > sources_.size() ? nullptr : &sources_[id - 1U];
    }
    [[nodiscard]] const SourceState* find(std::string_view name) const;

    /// Applies the next event of the log; there is an overload for each kind. The event must have the next
    /// index, and a later time than the event before it.
    [[nodiscard]] Status apply(const sbe::Decoder<Batch>& batch);
    /// Sets `opened` to the source, or to null if there is no room for another source. The writer is then
    /// among the source's writers, unless a newer gateway has fenced it. `principal` is that of the writer's
    /// session, which only members know.
    [[nodiscard]] Status apply(const sbe::Decoder<Opened>& event, const SourceState*& opened,
        std::span<const std::byte> principal = {});
    [[nodiscard]] Status apply(const sbe::Decoder<Gone>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Refused>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Snapshot>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Diverged>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Instruction>& event);
    /// The position from which the log is needed, so that each replica can restart from its newest snapshot.
    /// The result is 0 while an application has no snapshot at all, and INT64_MAX if there is no application.
    [[nodiscard]] std::int64_t needed_from() const;
    /// A cluster session has ended. Only members see this, so it must not change the effect of later events.
    void on_session_end(std::int64_t session);
    /// Ticks and state hashes only advance the index and the time.
    template <class M>
    [[nodiscard]] Status apply(const sbe::Decoder<M>& event) {
        return advance_index(event.template get<"index">(), event.template get<"time">(), 1);
    }

    /// The restore functions load a snapshot. This one sets the last index and its time.
    void restore(std::uint64_t index, std::int64_t time_ns) {
        index_ = index;
        time_ns_ = time_ns;
    }
    /// Returns false if the source does not have the next id, or if its name is taken.
    [[nodiscard]] bool restore(SourceState source);
    /// This function and the following ones add to the source that was restored last. `ids` holds the bytes
    /// of that source's `fenced`.
    void restore_fenced(std::span<const std::byte> ids);
    void restore(Writer writer);
    void restore(ReplicaSnapshot snapshot) {
        snapshot.time_ns = time_ns_;
        last_restored().snapshots.push_back(std::move(snapshot));
    }
    void restore(Dispute dispute) { last_restored().dispute = std::move(dispute); }

  private:
    [[nodiscard]] SourceState& last_restored();
    void add(SourceState source);
    /// Call these before and after each change of a source's writers or of `is_gone`.
    void unlist(const SourceState& source);
    void list(SourceState& source);
    void begin_epoch(SourceState& source, bool is_trial) const;
    [[nodiscard]] Status advance_index(std::uint64_t index, std::int64_t time_ns, std::uint64_t count);
    [[nodiscard]] Status advance_source(
        SourceId id, std::uint32_t epoch, std::uint64_t sequence, std::uint16_t count);

    std::uint64_t index_ = 0;
    std::int64_t time_ns_ = 0;
    std::vector<SourceState> sources_;
    std::map<std::string, SourceId, std::less<>> names_;
    std::vector<SourceId> applications_;
    std::set<std::pair<std::int64_t, SourceId>> sessions_;  ///< of all writers that have one
    std::set<SourceId> disconnected_;
    std::size_t gateways_connected_ = 0;
};

}  // namespace fulmar::sequencer
