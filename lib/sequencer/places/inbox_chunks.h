/// Fills gaps in gateways' inboxes (lib/decisions/0137). It reads the log's files, and answers with the parts
/// that order/inbox_selection.h selects.
///
/// A request that continues an earlier one reuses its reader. If more gateways ask than there are readers,
/// they take turns.
/// threads: the member's thread. It may be destroyed only together with the Storage.
/// errors: if the files cannot be read, the gateway gets VisitFault::kAgain, so that it asks another member.
/// bounds: kReadersMax readers, and kWaitingMax requests that wait for one. A further one gets kAgain.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "cluster_member/layer.h"
#include "cluster_member/requests/visit.h"
#include "sequencer/order/inbox_selection.h"
#include "sequencer/order/place.h"
#include "sequencer/places/gap_counts.h"

namespace fulmar::sequencer {

class InboxChunks {
  public:
    static constexpr std::size_t kReadersMax = 16;
    static constexpr std::size_t kWaitingMax = 4096;

    /// A ReadInbox that has been checked.
    struct Request {
        cluster::VisitReply reply;
        InboxSelection selection;
        std::uint64_t after = 0;
        std::uint64_t until = 0;  ///< The member has applied this index.
        std::size_t offset = 0;
        /// At or before `after`. It comes from the member's own index: a gateway that could name a position
        /// could have its own bytes read as frames.
        Place start;
    };

    /// Both outlive it.
    InboxChunks(const cluster::LayerPorts& member, const OrderState& applied);
    ~InboxChunks();
    InboxChunks(const InboxChunks&) = delete;
    InboxChunks& operator=(const InboxChunks&) = delete;

    void serve(Request request);
    /// Returns the work done.
    int poll(Instant now) { return readers_.empty() && waiting_.empty() ? 0 : read(now); }
    [[nodiscard]] const GapCounts& counts() const { return counts_; }

  private:
    class Reader;

    [[nodiscard]] int read(Instant now);
    /// Returns null if all readers are in use.
    [[nodiscard]] Reader* new_reader(const Request& request);

    const cluster::LayerPorts& member_;
    const OrderState& applied_;
    std::vector<std::unique_ptr<Reader>> readers_;
    std::deque<Request> waiting_;
    GapCounts counts_;
};

}  // namespace fulmar::sequencer
