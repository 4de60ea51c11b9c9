/// Chooses the next step of a takeover, after which a standby zone goes on alone (lib/decisions/0155).
///
/// A run keeps no record. The hosts' marks and logs say how far an earlier one has come, so a takeover may be
/// interrupted at any step. The caller carries out each step, looks at its hosts again, and asks for the
/// next.
/// threads: values and pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/directory_marks.h"

namespace fulmar::operator_client {

/// What a member's host does. Each step may be repeated.
struct TakeoverStep {
    enum class Kind : std::uint8_t {
        kLook,
        kStop,
        kMark,     ///< It stops the member first.
        kRecover,  ///< gives up the members `lost`, and keeps those in `kept`
        kJoin,     ///< starts the member, and a marked one from its best copy
        kAbort,    ///< removes the mark, and starts the member
    };
    Kind kind = Kind::kLook;
    std::string cluster{};
    cluster::TakeoverMark mark{};
    std::vector<int> lost{};
    std::vector<int> kept{};
};

/// A member's best copy of the log.
struct HostLog {
    std::int64_t term = 0;
    std::int64_t end = 0;
    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
    std::vector<int> voters{};
    std::vector<int> learners{};
    std::vector<std::string> lost_applications{};
    bool is_older = false;
    bool can_start = true;        ///< No required application is lost.
    std::vector<int> keepable{};  ///< the members that a recovery from it can keep
    /// The last recovery in it has kept the log up to here, or 0.
    std::int64_t branch = 0;

    [[nodiscard]] bool has_member(int id) const;
};

/// What a host says of its member after a step. After kJoin and kAbort it has no log.
struct ZoneHost {
    int id = 0;
    std::string zone{};
    std::string address{};
    bool runs = false;
    std::optional<cluster::TakeoverMark> mark{};
    /// The members that it has heard in other zones.
    std::vector<int> far_members{};
    std::optional<HostLog> log{};
    std::string why_no_log{};
};

struct SeenHost : ZoneHost {
    std::string machine{};  ///< its name in messages
};

/// What a takeover would keep and lose.
struct TakeoverPlan {
    int survivor = 0;
    HostLog log{};
    std::vector<int> kept{};
    std::vector<int> lost{};
};

/// What one run knows.
struct TakeoverView {
    enum class Wish : std::uint8_t { kTakeOver, kDryRun, kAbort };
    /// The last thing that this run has done.
    enum class Stage : std::uint8_t { kLooked, kSettled, kStopped, kMarked, kRecovered };

    Wish wish = Wish::kTakeOver;
    std::vector<SeenHost>
        near{};                   ///< those of the zone that answer and are not given up, by id; at least one
    std::vector<SeenHost> far{};  ///< those of other zones that answer
    std::vector<int> listed{};    ///< the members in the operator's cluster file
    std::vector<int> given_up{};  ///< members of the zone whose hosts the operator has switched off
    Stage stage = Stage::kLooked;
    std::optional<TakeoverPlan> agreed{};  ///< by the operator, in this run

    [[nodiscard]] const SeenHost* find_near(int member) const;
    [[nodiscard]] bool is_far(int member) const;
    /// The member may be of the zone, and its host does not answer.
    [[nodiscard]] bool is_missed(int member) const;
};

struct TakeoverChoice {
    enum class Kind : std::uint8_t {
        kRefuse,  ///< The run ends with `refusal`.
        kTake,    ///< Take `step` on `members`. The run is then at `stage`.
        kAsk,     ///< Show `plan`, and put it into the view if the operator agrees. A dry run ends here.
        kUndo,    ///< Take `step` on `members`. The zone is then a standby again.
        kServe,   ///< The zone has the votes. Take `step` on `members` unless it is kLook, and await them.
    };

    Kind kind = Kind::kRefuse;
    TakeoverStep step{};
    std::vector<int> members{};
    TakeoverView::Stage stage = TakeoverView::Stage::kLooked;
    TakeoverPlan plan{};    ///< For kServe it has only the survivor and its log.
    std::string refusal{};  ///< one line that says what helps
};

[[nodiscard]] TakeoverChoice next_takeover_step(const TakeoverView& view);

}  // namespace fulmar::operator_client
