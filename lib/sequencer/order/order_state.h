/// The sequencer's part of the replicated state: who writes, and how far each writer's messages are in the
/// order. Whoever applies the log has the same one at the same position: members, applications, tests.
///
/// threads: one owner.  errors: apply() says what cannot be; the log holds what no leader writes then.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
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

/// One that has opened a source, and the request by which it did.
struct Writer {
    static constexpr std::int64_t kNoSession = -1;

    std::int64_t session =
        kNoSession;  ///< none: its connection has ended, which the log's readers do not see
    std::uint64_t open_id = 0;
    std::string replica;
};

/// A replica's newest snapshot.
struct ReplicaSnapshot {
    std::string replica;
    std::int64_t position = 0;  ///< of the log, from where on the replica needs it; 0: it has none yet
    /// When the log was told of it. A member's snapshot does not keep this, and gives its own time instead.
    std::int64_t time_ns = 0;
};

struct SourceState {
    /// Who is fenced asks no longer than its session lasts.
    static constexpr std::size_t kFencedMax = 64;

    SourceId id = 0;
    SourceKind kind = SourceKind::kGateway;
    std::string name;
    std::uint32_t epoch = 0;
    std::uint64_t sequence = 0;  ///< the last of this epoch
    std::uint64_t index = 0;     ///< where that is; of none: where the epoch began
    std::uint64_t previous = 0;  ///< the last of the epoch before, leaving out those that stayed on trial
    std::uint64_t previous_index = 0;
    std::vector<Writer> writers;
    std::vector<ReplicaSnapshot> snapshots;  ///< one each of the replicas that take any
    Dispute dispute;                         ///< for members: its replicas that differ from the order
    bool is_gone = false;                    ///< the log says that nobody writes any more
    bool is_halted = false;                  ///< since an operator wants it so
    /// For members: who opened it first, or first since it was halted. Only they may open it. Empty: anybody.
    std::vector<std::byte> principal;
    /// Openings of gateways whose place another one has taken: one that comes again, late, changes nothing.
    std::vector<std::uint64_t> fenced;

    /// Another gateway takes its writers' place.
    void fence();
    /// The epoch's gateway has neither written nor confirmed its opening, so `index` has not moved on.
    [[nodiscard]] bool is_on_trial() const { return sequence == 0 && index == previous_index; }
    /// It is an application that has written, and that no operator has halted. Gateways wait for it.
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
    /// For members: whether one of its writers has a connection.
    [[nodiscard]] bool is_connected() const {
        return std::ranges::any_of(
            writers, [](const Writer& each) { return each.session != Writer::kNoSession; });
    }
};

class OrderState {
  public:
    static constexpr std::size_t kSourcesMax = 65'535;

    /// The index that was given out last, and its time.
    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] std::int64_t time_ns() const { return time_ns_; }
    /// In the order of their ids, which are 1, 2, 3 ...
    [[nodiscard]] std::span<const SourceState> sources() const { return sources_; }
    /// Null: there is none.
    [[nodiscard]] const SourceState* find(SourceId id) const {
        return id == 0 || id > sources_.size() ? nullptr : &sources_[id - 1U];
    }
    [[nodiscard]] const SourceState* find(std::string_view name) const;

    /// The next event of the log; one overload each. The head's index and time follow what was before.
    /// messages: what follows the batch's block.
    [[nodiscard]] Status apply(const sbe::Decoder<Batch>& batch);
    /// opened: its source; null: there is no room for another. The writer is there, unless a newer gateway
    /// has taken its place. principal: of its session, which members know.
    [[nodiscard]] Status apply(const sbe::Decoder<Opened>& event, const SourceState*& opened,
        std::span<const std::byte> principal = {});
    [[nodiscard]] Status apply(const sbe::Decoder<Gone>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Refused>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Snapshot>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Diverged>& event);
    [[nodiscard]] Status apply(const sbe::Decoder<Instruction>& event);
    /// Where the log must begin for each replica to go on from its newest snapshot. It is 0 while an
    /// application has no snapshot at all, and INT64_MAX if there is no application.
    [[nodiscard]] std::int64_t needed_from() const;
    /// A connection to the cluster has ended: of this only members know, so that it changes nothing of what
    /// later events do.
    void on_session_end(std::int64_t session);
    /// Ticks and hashes of states move index and time alone.
    template <class M>
    [[nodiscard]] Status apply(const sbe::Decoder<M>& event) {
        return move(event.template get<"index">(), event.template get<"time">(), 1);
    }

    /// For snapshots: a source as it was. False: it cannot follow what is here.
    void restore(std::uint64_t index, std::int64_t time_ns) {
        index_ = index;
        time_ns_ = time_ns;
    }
    [[nodiscard]] bool restore(SourceState source);
    /// The source that was restored last: openings that were fenced, as the bytes of `fenced`.
    void restore_fenced(std::span<const std::byte> ids);
    /// A writer of the source that was restored last.
    void restore(Writer writer) { sources_.back().writers.push_back(std::move(writer)); }
    void restore(ReplicaSnapshot snapshot) {
        snapshot.time_ns = time_ns_;
        sources_.back().snapshots.push_back(std::move(snapshot));
    }
    void restore(Dispute dispute) { sources_.back().dispute = std::move(dispute); }

  private:
    void begin_epoch(SourceState& source, bool is_trial) const;
    [[nodiscard]] Status move(std::uint64_t index, std::int64_t time_ns, std::uint64_t count);
    [[nodiscard]] Status advance(
        SourceId id, std::uint32_t epoch, std::uint64_t sequence, std::uint16_t count);

    std::uint64_t index_ = 0;
    std::int64_t time_ns_ = 0;
    std::vector<SourceState> sources_;
    std::map<std::string, SourceId, std::less<>> names_;
};

}  // namespace fulmar::sequencer
