#include "health/verdict.h"

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <tuple>
#include <utility>

#include "base/units.h"

namespace fulmar::health {
namespace {

/// When a trouble stops the service.
enum class Stops : std::uint8_t {
    kAlways,
    kIf,          ///< It has the figure.
    kUnless,      ///< It lacks the figure.
    kWithInputs,  ///< Gateways' messages are held or refused.
};

struct Stop {
    Kind kind;
    Stops when = Stops::kAlways;
    std::string_view figure{};
};

/// Each of these hides those after it, so the first one that applies is the cause.
constexpr auto kStops = std::to_array<Stop>({
    {Kind::kSuperseded},
    {Kind::kNeedsRecovery},
    {Kind::kRemoved, Stops::kIf, "own"},
    {Kind::kMemberRefused, Stops::kIf, "stops"},
    {Kind::kNoContainer, Stops::kIf, "stops"},
    {Kind::kDiskSlow, Stops::kIf, "stops"},
    {Kind::kNoQuorum},
    {Kind::kNoLeader},
    {Kind::kNoCommits},
    {Kind::kIngressLost, Stops::kIf, "leads"},
    {Kind::kAnswersLost},
    {Kind::kAuthenticatorSilent, Stops::kIf, "stops"},
    {Kind::kPacketsTooLong, Stops::kIf, "client"},
    {Kind::kSuspended},
    {Kind::kDiskLow, Stops::kIf, "holds"},
    {Kind::kSequencerDisabled, Stops::kUnless, "follows"},
    {Kind::kDiskAtReserve, Stops::kWithInputs},
    {Kind::kLogFull, Stops::kWithInputs},
    {Kind::kThrows, Stops::kUnless, "mild"},
    {Kind::kCannotLoad, Stops::kUnless, "mild"},
    {Kind::kHangs, Stops::kUnless, "mild"},
    {Kind::kHeld, Stops::kUnless, "optional"},
    {Kind::kAway, Stops::kUnless, "mild"},
    {Kind::kStalled, Stops::kUnless, "optional"},
    {Kind::kHalted, Stops::kIf, "needed"},
    {Kind::kHandingOver, Stops::kWithInputs},
    {Kind::kStarting, Stops::kUnless, "mild"},
    {Kind::kReplicaParked, Stops::kWithInputs},
    {Kind::kApplicationBehind, Stops::kWithInputs},
    {Kind::kNoFeed, Stops::kUnless, "mild"},
    {Kind::kOther, Stops::kIf, "leader"},
    {Kind::kInputsRefused},
    {Kind::kInputsHeld},
});

bool is_one_of(const Trouble& trouble, std::initializer_list<Kind> kinds) {
    return std::ranges::count(kinds, trouble.kind) > 0;
}

bool is_about_inputs(const Trouble& trouble) {
    return is_one_of(trouble, {Kind::kInputsRefused, Kind::kInputsHeld});
}

bool is_about_routing(const Trouble& trouble) {
    return is_one_of(trouble, {Kind::kNoRouter, Kind::kArpUnanswered});
}

bool does_stop(const Trouble& trouble, bool are_inputs_stopped) {
    const auto* const row = std::ranges::find(kStops, trouble.kind, &Stop::kind);
    if (row == kStops.end()) {
        return false;
    }
    switch (row->when) {
        case Stops::kAlways: break;
        case Stops::kIf: return trouble.figures.contains(row->figure);
        case Stops::kUnless: return !trouble.figures.contains(row->figure);
        case Stops::kWithInputs: return are_inputs_stopped;
    }
    return true;
}

/// Whether a zone's trouble lists the member among its `voters` or its `learners`.
bool lists_member(const Trouble& zone, std::string_view figure, const Trouble& member) {
    const auto ids = zone.figures.find(figure);
    return ids != zone.figures.end() &&
           ("," + ids->second + ",").find("," + member.subject + ",") != std::string::npos;
}

bool is_silent_zone(const Trouble& trouble) {
    return trouble.kind == Kind::kZoneNotReady && trouble.figures.contains("silent");
}

/// Whether a zone lacks a replica of an application whose replicas have failed. Another one may fail too.
bool explains_zone(const Trouble& fault, const Trouble& zone) {
    using enum Kind;
    const auto application = zone.figures.find("application");
    return zone.figures.contains("no_replica") &&
           is_one_of(fault, {kThrows, kHangs, kCannotLoad, kReplicaParked, kHeld, kDiverged}) &&
           (application == zone.figures.end() || application->second == fault.subject);
}

/// Whether `other` ends when `cause` does, or cannot be judged until then.
bool explains(const Trouble& cause, const Trouble& other) {
    using enum Kind;
    const bool is_same_subject = cause.subject == other.subject;
    const bool needs_leader =
        is_one_of(other, {kNoSpareVoter, kCatchingUp, kMemberBehind, kClientsLost, kAway, kStarting, kStalled,
                             kApplicationBehind, kNoFeed, kZoneNotReady, kZoneBehind});
    if (explains_zone(cause, other)) {
        return true;
    }
    switch (cause.kind) {
        case kSuperseded: return other.kind != kSuperseded;
        case kNeedsRecovery:
            return needs_leader || is_one_of(other, {kNoQuorum, kNoLeader, kLostDisk, kRestarted});
        case kMemberRefused:
            return (is_same_subject && other.kind == kUnreachable) ||
                   (cause.figures.contains("stops") && is_one_of(other, {kNoQuorum, kNoLeader}));
        case kNoContainer:
            return (is_same_subject && is_one_of(other, {kCatchingUp, kMemberBehind})) ||
                   (cause.figures.contains("stops") && is_one_of(other, {kNoQuorum, kNoLeader, kNoCommits}));
        case kDiskSlow: return cause.figures.contains("stops") && is_one_of(other, {kNoQuorum, kNoLeader});
        case kNoQuorum: return needs_leader || is_one_of(other, {kNoLeader, kUnreachable});
        // Only a leader hears from applications and gateways.
        case kNoLeader: return needs_leader || row_of(other.kind).about == About::kApplication;
        // A member that is behind may be the reason, so it stays.
        case kNoCommits: return needs_leader && !is_one_of(other, {kCatchingUp, kMemberBehind});
        case kAnswersLost: return other.kind == kClientsLost;
        case kSuspended: return is_one_of(other, {kStarting, kStalled, kApplicationBehind});
        case kUnreachable:
        case kLostDisk:
        case kRestarted:
            return other.kind == kNoSpareVoter ||
                   (is_same_subject && is_one_of(other, {kCatchingUp, kMemberBehind})) ||
                   ((is_silent_zone(other) || other.kind == kZoneBehind) &&
                       lists_member(other, "voters", cause));
        // A zone stands for its learners. A missing voter endangers the quorum too, so it stays.
        case kZoneNotReady:
            return is_silent_zone(cause) &&
                   ((is_same_subject && other.kind == kZoneBehind) ||
                       (is_one_of(other, {kUnreachable, kCatchingUp, kMemberBehind}) &&
                           lists_member(cause, "learners", other)));
        case kNoStandby:
            return other.kind == kRemoved ||
                   (other.kind == kNoSpareVoter && other.figures.contains("removed"));
        case kWaitsForRoom:
        case kAwaitsTakeover:
            return (is_same_subject && is_one_of(other, {kCatchingUp, kMemberBehind})) ||
                   (is_one_of(other, {kZoneBehind, kZoneNotReady}) && lists_member(other, "learners", cause));
        case kZoneBehind:
            return (is_same_subject && other.kind == kZoneNotReady && !is_silent_zone(other)) ||
                   (is_one_of(other, {kCatchingUp, kMemberBehind}) && lists_member(cause, "learners", other));
        case kCatchingUp:
            return other.kind == kNoSpareVoter || (is_same_subject && other.kind == kMemberBehind);
        case kSnapshotFailing:
            return other.kind == kSnapshotFailing && cause.figures.contains("at") &&
                   !other.figures.contains("at");
        case kReplicaBehind: return other.kind == kZoneNotReady && other.figures.contains("slow");
        case kRemoved: return other.kind == kNoSpareVoter;
        case kDiskAtReserve: return is_one_of(other, {kDiskLow, kRetentionShortened});
        case kLogFull:
            return other.kind == kRetentionShortened ||
                   (is_same_subject && is_one_of(other, {kClaimHigh, kClaimNearLimit, kNeedsSnapshot}));
        case kThrows:
        case kHangs:
        case kCannotLoad:
            return is_same_subject && !cause.figures.contains("mild") &&
                   is_one_of(other, {kAway, kStarting, kStalled, kApplicationBehind});
        case kReplicaParked:
            return is_same_subject && cause.figures.contains("beside") &&
                   is_one_of(other, {kAway, kStarting});
        case kHeld: return is_same_subject && is_one_of(other, {kDiverged, kSnapshotsDisputed});
        case kAway:
            return other.kind == kClientsLost ||
                   (other.figures.contains("no_replica") && !cause.figures.contains("mild")) ||
                   (is_same_subject && cause.figures.contains("snapshot") &&
                       is_one_of(other, {kDiverged, kSnapshotsDisputed}));
        default: return false;
    }
}

/// Returns a text such as `members 1 and 2`, or an empty one.
std::string unreachable_in(const Troubles& troubles) {
    std::vector<std::string> ids;
    for (const Trouble& each : troubles) {
        if (each.kind == Kind::kUnreachable) {
            ids.push_back(each.subject);
        }
    }
    std::string text;
    for (std::size_t i = 0; i < ids.size(); ++i) {
        text += i == 0 ? (ids.size() == 1 ? "member " : "members ") : i + 1 == ids.size() ? " and " : ", ";
        text += ids[i];
    }
    return text;
}

/// Puts the member's own cause first. It gets the figures that only the reader has.
void put_first(Trouble told, Troubles& troubles) {
    const auto same = std::ranges::find_if(troubles,
        [&told](const Trouble& each) { return each.kind == told.kind && each.subject == told.subject; });
    if (same != troubles.end()) {
        same->figures.erase("mild");
        told.figures.merge(same->figures);
        troubles.erase(same);
    }
    troubles.insert(troubles.begin(), std::move(told));
}

using Suspects = std::vector<std::reference_wrapper<const Trouble>>;

/// Returns null for a root.
const Trouble* explanation_of(const Trouble& trouble, const Suspects& suspects) {
    const auto found =
        std::ranges::find_if(suspects, [&trouble](const Trouble& each) { return explains(each, trouble); });
    return found == suspects.end() ? nullptr : &found->get();
}

/// Returns Consequence::root. What no listed trouble explains belongs to the cause.
std::size_t root_of(const Trouble& trouble, const Suspects& suspects, const Verdict& verdict) {
    constexpr int kStepsMax = 4;
    const Trouble* root = &trouble;
    for (int step = 0; step < kStepsMax; ++step) {
        const Trouble* const next = explanation_of(*root, suspects);
        root = next != nullptr ? next : root;
    }
    const auto other = std::ranges::find_if(verdict.others,
        [root](const Trouble& each) { return each.kind == root->kind && each.subject == root->subject; });
    return other == verdict.others.end() ? 0 : static_cast<std::size_t>(other - verdict.others.begin()) + 1;
}

}  // namespace

Verdict verdict_of(Troubles troubles, const std::optional<Cause>& told) {
    if (told) {
        put_first(told->trouble, troubles);
    }
    const bool are_inputs_stopped = std::ranges::any_of(troubles, is_about_inputs);
    const std::string missing = unreachable_in(troubles);
    const auto leaderless = std::ranges::find(troubles, Kind::kNoLeader, &Trouble::kind);
    // Thousands of gateways may lack the feed at once. That explains nothing, so they are not compared.
    Suspects suspects;
    std::ranges::copy_if(troubles, std::back_inserter(suspects),
        [](const Trouble& each) { return each.kind != Kind::kNoFeed; });
    std::vector<Cause> roots;
    Troubles explained;
    for (const Trouble& each : troubles) {
        const bool is_told = told && &each == &troubles.front();
        const bool stops = is_told ? told->stops : does_stop(each, are_inputs_stopped);
        if (!stops && each.severity() < Severity::kWarning) {
            continue;
        }
        if (explanation_of(each, suspects) != nullptr) {
            explained.push_back(each);
            continue;
        }
        Trouble& root = roots.emplace_back(Cause{each, stops, is_told ? told->age : std::nullopt}).trouble;
        root.when("root", true);
        if (is_one_of(each, {Kind::kNoQuorum, Kind::kNoLeader})) {
            root.when("unrouted", std::ranges::any_of(troubles, is_about_routing));
        }
        if (each.kind == Kind::kNoCommits) {
            root.when("throttled", std::ranges::count(troubles, Kind::kThrottled, &Trouble::kind) > 0);
        }
        if (each.kind == Kind::kNoQuorum) {
            root.with("missing", missing)
                .with("leaderless", leaderless == troubles.end() ? "" : leaderless->subject);
        }
    }
    std::ranges::stable_sort(roots, {}, [](const Cause& each) {
        const auto* const row =
            each.stops ? std::ranges::find(kStops, each.trouble.kind, &Stop::kind) : kStops.end();
        return std::tuple(!each.stops, row, -static_cast<int>(each.trouble.severity()), each.trouble.kind);
    });
    Verdict verdict;
    for (Cause& each : roots) {
        if (!verdict.cause) {
            verdict.cause = std::move(each);
        } else if (!is_about_inputs(each.trouble) && !each.trouble.figures.contains("leader")) {
            verdict.others.push_back(std::move(each.trouble));
        } else {
            explained.push_back(std::move(each.trouble));
        }
    }
    for (Trouble& each : explained) {
        const std::size_t root = root_of(each, suspects, verdict);
        verdict.consequences.push_back({std::move(each), root});
    }

    return verdict;
}

void Verdict::lead_with(Trouble trouble) {
    if (const auto former = std::exchange(cause, Cause{std::move(trouble), is_stopped()})) {
        others.insert(others.begin(), former->trouble);
        for (Consequence& each : consequences) {
            ++each.root;
        }
    }
}

std::string headline_of(const Verdict& verdict) {
    if (!verdict.cause) {
        return "No problems";
    }
    const std::optional<Duration>& age = verdict.cause->age;
    return (verdict.cause->stops ? "Stopped" : "At risk") +
           (age ? " for " + (*age < seconds(1) ? "less than 1 s" : base::duration_text(*age)) : "");
}

std::string line_of(const Verdict& verdict, const Reader& reader) {
    return headline_of(verdict) +
           (verdict.cause ? ": " + words_for(verdict.cause->trouble, reader).text : "");
}

}  // namespace fulmar::health
