/// Answers a reader that asks for a place in the log, or wants its history or its bookmark checked
/// (order/place_schema.h). It uses only the index in memory, and reads no file. It passes a request for a
/// part of an inbox on to InboxChunks.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "cluster_member/layer.h"
#include "cluster_member/requests/visit.h"
#include "sequencer/order/claims.h"
#include "sequencer/places/history_verdict.h"
#include "sequencer/places/inbox_chunks.h"
#include "sequencer/places/index_rebuild.h"

namespace fulmar::sequencer {

/// A handler is created for one request.
class PlaceHandler {
  public:
    struct Parts {
        const cluster::LayerPorts& member;
        const OrderState& applied;
        const Claims& claims;
        const PlaceIndex& index;
        IndexRebuild& rebuild;
        InboxChunks& inboxes;
        bool has_read_snapshots = false;  ///< The index has a checkpoint at each of the member's snapshots.
        bool has_caught_up = false;       ///< The member has applied the log that it had when it started.

        /// Decides whether the member's log still contains what a reader has read.
        [[nodiscard]] HistoryVerdict judge(const ClaimedLog& claimed) const;
        [[nodiscard]] KnownLog known_log(std::int64_t position) const;
        /// Gives priority to the scan of the stretch that `hit` belongs to, or of the oldest stretch if there
        /// is no hit. Returns false if nothing is left to scan there.
        [[nodiscard]] bool hurry(const std::optional<PlaceIndex::Hit>& hit) const;
    };

    PlaceHandler(const Parts& parts, cluster::Visit& visit) : parts_(parts), visit_(visit) {}

    /// Answers or refuses the visit. A request of an unknown kind is left unanswered.
    void answer();

  private:
    template <class M>
    void answer_as();
    void on(const sbe::Decoder<Locate>& request);
    void on(const sbe::Decoder<CheckHistory>& request);
    void on(const sbe::Decoder<CheckBookmark>& request);
    void on(const sbe::Decoder<ReadInbox>& request);

    /// Refuses the visit, and returns nothing, unless the index has a place close before `value`.
    [[nodiscard]] std::optional<PlaceIndex::Hit> find(LocateBy by, std::int64_t value, bool needs_details);
    /// Refuses the visit, and returns false, if a tenant names anything but one of its own sources.
    [[nodiscard]] bool admit_owner(const SourceState* source);
    /// Refuses the visit, and returns false, unless the log contains what is claimed.
    [[nodiscard]] bool admit_history(const ClaimedLog& claimed);
    /// Refuses the visit, and returns false, if the index cannot tell where the term of the bookmarked run
    /// has ended.
    [[nodiscard]] bool admit_term(const ClaimedRun& run, bool has_cut);
    void send_place(const PlaceIndex::Hit& hit, std::uint32_t first_source);
    void refuse_missing(LocateBy by, std::int64_t value, bool needs_details);
    void refuse_for_rebuild();
    void refuse_for_lag();
    [[nodiscard]] std::uint64_t index_at(const cluster::Branch& branch) const;
    [[nodiscard]] std::string describe_cut(const cluster::Branch& cut) const;
    [[nodiscard]] std::string describe_foreign(const cluster::HistoryId& other) const;
    [[nodiscard]] std::string member_name() const;

    const Parts parts_;
    cluster::Visit& visit_;
};

}  // namespace fulmar::sequencer
