/// Asks the members where in the log a reader must start to get a given index, time or position. The answer
/// is a place shortly before the target, with the state of all sources there. The reader skips what it does
/// not want.
///
/// The locator repeats its request until a member can answer. The caller decides when to give up.
/// A member may be far behind without knowing it. So the leader is asked if an answer ends before the target,
/// or if none comes.
/// threads: single-threaded.
/// errors: error() is permanent: EndReason::kLogPurged, kAuthenticationRejected, kInvalidOptions or kOther.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster_client/visitor.h"
#include "fulmar/time.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/question.h"
#include "sequencer/client/trace.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/place.h"
#include "sequencer/order/place_schema.h"

namespace fulmar::sequencer {

struct Located {
    Place place{};
    Trace trace{};  ///< for FeedReader::Options
    /// The state of the order at `place`. If has_details is set, the log from there on can be applied to it.
    OrderState order{};
    /// If false, the place lies before the member's oldest snapshot. `order` then has only the ids, kinds and
    /// names of sources, also of some that were opened later.
    bool has_details = true;
    Place end{};  ///< exactly how far the member had applied the log; never before `place`
};

class Locator {
  public:
    struct Wanted {
        LocateBy by = LocateBy::kOldest;
        std::int64_t value = 0;     ///< an index, nanoseconds since 1970, or a position
        bool needs_details = true;  ///< If true, a place without Located::has_details counts as purged.
        bool needs_sources = true;  ///< if false, Located::order has no sources
        std::int32_t member = -1;   ///< the member to ask first; -1: any
    };

    /// The visitor outlives the locator.
    Locator(cluster_client::Visitor& visitor, const Wanted& wanted) : question_(visitor), wanted_(wanted) {}

    /// Advances the search, and polls the visitor. Returns true once there is a result or an error.
    bool poll(Instant now);

    /// Valid once poll() has returned true without an error. The caller may move from the result.
    [[nodiscard]] Located& result() { return located_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Explains why there is no result yet. It is empty if the reason is unknown.
    [[nodiscard]] std::string why_waiting() const { return question_.why_waiting(); }

  private:
    void ask();
    void on_result(const cluster_client::VisitResult& result);
    [[nodiscard]] Status take_page(const cluster_client::VisitResult& result);
    [[nodiscard]] bool ends_before_target() const;
    void turn_to_leader();
    void start_over();

    Question question_;
    Wanted wanted_;
    Located located_;
    std::int32_t member_ = -1;  ///< the member that sent the first page of sources, and is asked for the rest
    Instant leader_due_ = Instant::never();
    bool asks_leader_ = false;
    bool has_asked_leader_ = false;
    bool is_done_ = false;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
