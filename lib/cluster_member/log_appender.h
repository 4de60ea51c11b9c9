/// What a leader writes into the log: clients' messages as they came, behind a header of its own, and its own
/// events. Each is whole in the log or not there at all. A member ends at a kind that it does not know, so
/// the caller appends only what the cluster's level allows (cluster/history.h).
/// threads: the member's. Nothing is allocated per message.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>
#include <vector>

#include "cluster/backup_claims.h"
#include "cluster/command_record.h"
#include "cluster/command_schema.h"
#include "cluster/history.h"
#include "cluster/messages.h"
#include "cluster_member/deferred_entries.h"
#include "fulmar/exclusive_publication.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "raft/membership.h"

namespace fulmar::cluster {

class LogAppender {
  public:
    void open(ExclusivePublication& publication, raft::Term term) {
        publication_ = &publication;
        term_ = term;
        time_ns_ = 0;
        end_ = 0;
        backups_retired_until_ = 0;
        owed_.clear();
        records_first_ = false;
        holds_clients_ = false;
    }
    /// Deferred entries are lost.
    void close() {
        publication_ = nullptr;
        deferred_.clear();
    }
    [[nodiscard]] bool is_open() const { return publication_ != nullptr; }
    /// While the leadership is handed over nothing is appended, so that the other member can catch up.
    void hold(bool is_held) { is_held_ = is_held; }
    /// While this is set, callers leave clients' commands and gateways' batches in their streams, so that a
    /// learner can catch up. Everything else is appended.
    void hold_clients(bool holds) { holds_clients_ = holds; }
    [[nodiscard]] bool holds_clients() const { return holds_clients_; }
    /// The end of what was appended or deferred last.
    [[nodiscard]] std::int64_t position() const { return publication_->position() + deferred_.length(); }
    /// Returns the end of this term's last message, or 0. Unlike position() it never includes padding, and it
    /// stays after close().
    [[nodiscard]] std::int64_t end() const { return end_; }
    /// Longest message, header and all, and longest payload of a client's message or command.  units: bytes
    [[nodiscard]] std::size_t message_max() const {
        return publication_ == nullptr ? 0 : static_cast<std::size_t>(publication_->max_message_length());
    }
    [[nodiscard]] std::size_t payload_max() const;
    [[nodiscard]] raft::Term term() const { return term_; }

    /// The cluster's time of what is appended from now on; it does not go back within a term.  units: ns
    /// since 1970
    void set_time(std::int64_t time_ns) { time_ns_ = time_ns > time_ns_ ? time_ns : time_ns_; }
    [[nodiscard]] std::int64_t time_ns() const { return time_ns_; }
    /// Returns when that time, which was set at `now`, will be `time_ns`. It looks at most a second ahead.
    [[nodiscard]] Instant when(std::int64_t time_ns, Instant now) const {
        return now + nanoseconds(std::clamp(time_ns, time_ns_, time_ns_ + seconds(1).ns) - time_ns_);
    }

    // Each returns false when the log takes nothing now, because followers or the disk are behind.

    [[nodiscard]] bool append_message(std::int64_t session_id, std::span<const std::byte> payload);
    [[nodiscard]] bool append_command(
        const sbe::Decoder<Command>& command, std::span<const std::byte> payload);
    /// The first of a term, behind `base`. The last two arguments are those of a TermMark.
    [[nodiscard]] bool append_new_term(raft::MemberId leader, std::int64_t base, std::int32_t mark = 0,
        std::span<const std::byte> record = {});
    [[nodiscard]] bool append_membership(const raft::Membership& membership);
    [[nodiscard]] bool append_action(ClusterAction action);
    /// Begins a history here, without a cut.
    [[nodiscard]] bool append_history(Level level, const HistoryId& id, BranchCause cause);

    // The name is valid (BackupClaims), and the position is committed.
    [[nodiscard]] bool append_backup_reached(
        std::string_view name, std::int64_t position, const BackupHead& head);
    [[nodiscard]] bool append_backup_retired(std::string_view name);
    [[nodiscard]] bool append_level(Level level);
    /// Returns the end of this term's last BackupRetired, or 0.
    [[nodiscard]] std::int64_t backups_retired_until() const { return backups_retired_until_; }

    /// Appends a member record or a layer's entry, given in pieces. A member ends at an unknown one.
    [[nodiscard]] bool append_event(std::span<const std::span<const std::byte>> pieces);

    /// The same, but the entry may stay out of the stream until release(), or until another kind of append.
    [[nodiscard]] bool defer_event(std::span<const std::span<const std::byte>> pieces);
    [[nodiscard]] bool has_deferred() const { return !deferred_.is_empty(); }
    [[nodiscard]] std::int64_t end_with_deferred() const { return has_deferred() ? position() : end_; }
    /// Gives the deferred entries to the stream. Returns false if some remain.
    [[gnu::noinline]] bool release();

    /// Any other event; `fill(encoder)` sets what is its own.
    template <class M, class Fill>
    [[nodiscard]] bool append(Fill&& fill) {
        static_assert(
            is_one_of<M>(LogMessages{}), "members of an older build end when the log has another kind");
        sbe::Encoder<M> event(buffer_);
        event.template set<"leadershipTermId">(term_).template set<"timestamp">(time_ns_);
        fill(event);
        const auto bytes = event.finish();
        return bytes && offer(*bytes);
    }

    // ---- the record of operators' commands (log_appender_records.cc).

    /// Returns `step()`. If that tries to append the command's first entry, the log takes the record instead,
    /// and `step` is called again. So a command that is refused or changes nothing leaves no record.
    template <class Step>
    [[nodiscard]] auto act(CommandRecord& record, Step&& step) {
        if (!record.has_begun()) {
            set_acting(&record);
            auto result = step();
            set_acting(nullptr);
            if (!record.has_begun()) {
                return result;
            }
        }
        return step();
    }
    /// The same for a command that ends with its only step.
    template <class Step>
    [[nodiscard]] auto act_once(CommandRecord record, Step&& step) {
        auto result = act(record, step);
        finish(record, static_cast<bool>(result));
        return result;
    }
    /// Records a command that others will append for. The log takes nothing else before that record.
    void begin(CommandRecord& record);
    /// Records the end of a command that has begun in this term.
    void finish(CommandRecord& record, bool is_done);
    /// Appends the records for which the log had no room.
    void append_owed();
    /// How many records this member has appended.
    [[nodiscard]] std::uint64_t records() const { return records_; }

  private:
    template <class M, class... Known>
    static consteval bool is_one_of(sbe::Messages<Known...> /*list*/) {
        return (std::is_same_v<M, Known> || ...);
    }

    [[nodiscard]] bool takes() {
        return publication_ != nullptr && !is_held_ && (!has_deferred() || release()) &&
               (!records_first_ || pass_records());
    }
    /// Returns false if a record comes first. The caller's entry may name the log's end, which then has
    /// moved.
    [[nodiscard, gnu::cold]] bool pass_records();
    void set_acting(CommandRecord* record);
    /// Appends an entry that raises the level, with the record of its command.
    [[nodiscard]] bool offer_with_record(std::span<const std::byte> entry);
    [[nodiscard]] bool offer(std::span<const std::byte> message);
    /// Every offer's result passes through here.
    [[nodiscard]] bool is_taken(OfferResult result) {
        end_ = result.is_ok() ? result.position() : end_;
        return result.is_ok();
    }
    /// Where the log would end after a message of this length, if it fits into the current term.
    [[nodiscard]] std::int64_t position_behind(std::size_t length) const;

    /// An event's channel, principal and all.
    static constexpr std::size_t kEventMax = 16 * 1024;

    ExclusivePublication* publication_ = nullptr;
    bool is_held_ = false;
    bool holds_clients_ = false;
    bool records_first_ = false;  // a command acts, or a record is owed
    raft::Term term_ = 0;
    std::int64_t time_ns_ = 0;
    std::int64_t end_ = 0;
    std::int64_t backups_retired_until_ = 0;
    CommandRecord* acting_ = nullptr;
    std::vector<std::vector<std::byte>> owed_;
    std::uint64_t records_ = 0;
    DeferredEntries deferred_;
    std::array<std::byte, kEventMax> buffer_{};
};

}  // namespace fulmar::cluster
