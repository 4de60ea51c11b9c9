/// The difference between a site's folder and its machines, as steps in a safe order (lib/decisions/0141).
/// A deploy takes only the first step, and then plans again.
/// threads: pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/site/deploy/situation.h"
#include "apps/fulmar/site/deploy/step.h"

namespace fulmar::site {

struct Planned {
    enum class Action : std::uint8_t {
        kStep,
        kSendLog,      ///< the steps from kBeginLog to kPlaceLog, with the copy of the subfolder `part`
        kNoteRestore,  ///< in the description
        kWait,
    };

    std::string machine{};
    std::string text{};  ///< such as `start fulmar-node@prod`
    Step step{};
    Action action = Action::kStep;
    /// It may be taken only right after a look at all members and their leader.
    bool needs_look = false;
    /// Why it cannot be taken yet.
    std::string waits_for{};
    /// Why waiting does not help.
    std::string dead_end{};
    std::vector<Awaited> awaits{};
    std::string part{};
    std::optional<Restore> restore{};
};

/// Each text is one line that says what helps.
struct Plan {
    std::vector<Planned> steps;
    /// With any of these, only denials are sent.
    Words refusals;
    /// The deploy goes on after these, and ends with status 1.
    Words failures;
    Words restarts_due;
    Words notes;
    /// The machines that the other steps leave alone.
    Words skipped;

    Planned& add(const Situation& now, const Target& target, Step::Kind kind, std::string text,
        const Service& service = {});
    void wait(std::string reason);
};

[[nodiscard]] Plan make_plan(const Situation& now);

// The parts of make_plan().
/// Finds the machines that must not be changed.
void judge_machines(const Situation& now, Plan& plan);
/// Returns false if the members must not run yet.
bool plan_restore(const Situation& now, Plan& plan);
/// Finds the members that a takeover has left behind, which must not run again.
void judge_zones(const Situation& now, Plan& plan);
/// Only a leader can say which members a takeover has given up.
void await_takeover(const Situation& now, Plan& plan);
/// Adds the members that have a zone to the cluster, as learners.
void plan_joining(const Situation& now, Plan& plan);
/// Takes the members in that a restore has left empty.
void plan_rejoining(const Situation& now, Plan& plan);

}  // namespace fulmar::site
