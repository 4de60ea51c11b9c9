// fulmar cluster move: gives the votes and the lead to the members of one zone, by single commands.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "apps/fulmar/cluster/leader_line.h"
#include "apps/fulmar/cluster/move_view.h"
#include "apps/fulmar/cluster_verbs.h"
#include "base/printable.h"
#include "operator_client/zone_move.h"

namespace fulmar::cli {

namespace {

using operator_client::MoveStep;

constexpr double kMovePause_s = 0.02;
/// For one question or command. The line is opened again after that.
constexpr double kMoveCall_s = 5;
/// A new leader needs a moment to hear the members and the replicas. A refusal counts when it has lasted this
/// long in one term.
constexpr Duration kMovePatience = seconds(5);
/// A command that was taken is given again after this long without an effect. The log takes nothing during a
/// transfer, so attempts must not follow each other at once.
constexpr Duration kMoveRepeatAfter = seconds(2);

struct MoveOptions {
    Common common;
    MemberLogin login{.timeout_s = 120};
    std::string zone;
};

struct MoveCommand {
    cluster::OperatorVerb verb;
    const char* name;
    const char* text;  ///< {} is the member.
};

MoveCommand command_for(MoveStep::Kind kind) {
    using enum cluster::OperatorVerb;
    return kind == MoveStep::Kind::kPromote ? MoveCommand{kPromote, "promote", "promoting member {}"}
           : kind == MoveStep::Kind::kDemote
               ? MoveCommand{kDemote, "demote", "demoting member {}"}
               : MoveCommand{kTransfer, "transfer", "passing the lead to member {}"};
}

MemberLogin login_for_calls(MemberLogin login) {
    login.timeout_s = std::min(login.timeout_s, kMoveCall_s);
    return login;
}

class ZoneMove {
  public:
    explicit ZoneMove(const MoveOptions& options)
        : options_(options), line_(options.common, login_for_calls(options.login)), view_(options.zone) {}

    /// Returns the exit status.
    int run();

  private:
    enum class Progress : std::uint8_t { kGoesOn, kRefused, kFinished };
    /// When the votes were first seen in the zone in this term, and where the log ended then.
    struct Arrival {
        Duration at;
        std::int64_t position;
    };

    [[nodiscard]] Duration elapsed() const {
        return nanoseconds(std::chrono::nanoseconds(std::chrono::steady_clock::now() - began_).count());
    }
    [[nodiscard]] Progress advance(const LeaderLine::View& seen);
    void take_note(const LeaderLine::View& seen);
    [[nodiscard]] Progress give(const MoveStep& step);
    [[nodiscard]] Progress finish(const MemberStatus& status);
    [[nodiscard]] Progress promote_standbys();
    [[nodiscard]] Progress await_writers(const MemberStatus& status);
    Progress keep_waiting(std::string obstacle);
    [[nodiscard]] Progress refuse(std::string obstacle);
    [[nodiscard]] Progress on_failure(const operator_client::CallError& error, Duration given_at);
    void show(const std::string& text, nlohmann::ordered_json step);
    [[nodiscard]] int conclude(bool is_finished) const;

    const MoveOptions& options_;
    const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    LeaderLine line_;
    MoveView view_;

    std::optional<std::int64_t> first_term_;
    std::int64_t term_ = 0;
    bool is_cleared_ = false;         // The zone was ready once, so the move goes on whatever it lacks later.
    bool may_have_changed_ = false;   // A command was taken, or its answer was lost.
    std::string obstacle_;            // why the move is not finished
    bool lacks_only_writer_ = false;  // The obstacle is an application without a live writer.
    std::optional<Duration> refused_since_;
    MoveStep last_step_;
    Duration last_step_at_{};
    std::optional<Arrival> arrival_;
    // Those that any leader has listed, by application and name. The last leader may not know them yet.
    std::set<std::pair<std::string, std::string>> standbys_;
    std::set<std::pair<std::string, std::string>> promoted_;
    bool are_standbys_stale_ = false;
    nlohmann::ordered_json steps_ = nlohmann::ordered_json::array();
};

int ZoneMove::run() {
    for (;;) {
        const auto seen = line_.look();
        if (!seen && !first_term_) {
            return report("cluster move", seen.error());
        }
        const Progress progress = seen ? advance(*seen) : keep_waiting(seen.error().message);
        if (progress != Progress::kGoesOn || elapsed() >= options_.login.timeout() ||
            !wait_seconds(kMovePause_s)) {
            return conclude(progress == Progress::kFinished);
        }
    }
}

void ZoneMove::take_note(const LeaderLine::View& seen) {
    const std::int64_t term = seen.status->get<"term">();
    first_term_ = first_term_.value_or(term);
    if (term > term_) {
        term_ = term;
        refused_since_.reset();
        arrival_.reset();
    }
    view_.update(seen, elapsed() - last_step_at_ < kMovePatience);
    if (const ZoneStatus* zone = view_.zone(); zone != nullptr && seen.zones) {
        if (std::exchange(are_standbys_stale_, false)) {
            standbys_.clear();
        }
        for (const ZoneStatus::Standby& standby : zone->standbys) {
            standbys_.emplace(standby.application, standby.replica);
        }
    }
}

ZoneMove::Progress ZoneMove::advance(const LeaderLine::View& seen) {
    take_note(seen);
    const MemberStatus& status = seen.status;
    const std::int32_t leader = status->get<"leaderId">();
    if (leader < 0 || status->get<"term">() < term_ || (leader == status->get<"memberId">() && !seen.zones)) {
        return keep_waiting("no leader serves: `fulmar cluster status` says why");
    }
    if (!view_.has_zones()) {
        return refuse(fmt::format(
            "only the leader knows the zones, so run this on the machine of member {}, or log in with --members and --credentials-file{}",
            leader, line_.why_not_leaders().empty() ? "" : " (" + line_.why_not_leaders() + ")"));
    }
    if (!is_cleared_ && !view_.has_all_votes()) {
        const auto objection = view_.objection();
        // A cut line would stop a cluster in a tie, so that is ended first.
        if (objection && !(objection->allows_steps && view_.is_tied())) {
            return refuse(objection->text);
        }
        is_cleared_ = !objection;
    }
    const MoveStep step = operator_client::next_move_step(view_.members(), leader);
    if (step.kind == MoveStep::Kind::kDone) {
        return finish(status);
    }
    arrival_.reset();
    if (step.kind != MoveStep::Kind::kWait) {
        return give(step);
    }
    return keep_waiting(step.member < 0 ? "too few voters answer: start the others"
                        : view_.answers(step.member)
                            ? fmt::format("it waits for member {}: see `fulmar cluster status`", step.member)
                            : fmt::format("member {} is missing: start it", step.member));
}

ZoneMove::Progress ZoneMove::give(const MoveStep& step) {
    const MoveCommand command = command_for(step.kind);
    const std::string text = fmt::format(fmt::runtime(command.text), step.member);
    const Duration given_at = elapsed();
    const bool is_repeated = step == last_step_;
    if (is_repeated && given_at - last_step_at_ < std::max(kMoveRepeatAfter, view_.election_timeout() * 4)) {
        return keep_waiting(text + " has had no effect yet");
    }
    if (const auto taken = line_.command({command.verb, step.member}); !taken) {
        return on_failure(taken.error(), given_at);
    }
    may_have_changed_ = true;
    last_step_ = step;
    last_step_at_ = elapsed();
    const auto& members = view_.members();
    const bool is_precaution =
        !view_.answers(step.member) && step.kind == MoveStep::Kind::kDemote &&
        !std::ranges::find(members, step.member, &operator_client::MoveMember::id)->has_vote;
    if (step.kind == MoveStep::Kind::kDemote) {
        view_.on_demoted(step.member);
    }
    if (!is_repeated && !is_precaution) {
        show(text, {{"step", command.name}, {"member", step.member}});
    }
    return keep_waiting(text + " has had no effect yet");
}

/// The last demotion may be followed by a hand-over, which takes at most an election timeout.
ZoneMove::Progress ZoneMove::finish(const MemberStatus& status) {
    arrival_ = arrival_.value_or(Arrival{elapsed(), status->get<"endPosition">()});
    const Duration waited = elapsed() - arrival_->at;
    if (status->get<"commitPosition">() < arrival_->position || waited < view_.election_timeout()) {
        return keep_waiting("the zone has the votes, but its leader is not settled yet");
    }
    if (const ZoneStatus* zone = view_.zone();
        zone != nullptr && !zone->lack.empty() && waited < kMovePatience) {
        return keep_waiting(fmt::format("the zone has the votes, but is not ready, because {}", zone->lack));
    }
    const Progress progress = promote_standbys();
    return progress == Progress::kFinished ? await_writers(status) : progress;
}

/// The leader answers at once for a replica that writes already.
ZoneMove::Progress ZoneMove::promote_standbys() {
    while (!standbys_.empty()) {
        const auto [application, replica] = *standbys_.begin();
        const Duration given_at = elapsed();
        const auto done = line_.control(
            {.verb = sequencer::ControlVerb::kPromote, .name = application, .replica = replica});
        if (!done) {
            are_standbys_stale_ = true;  // It may have ended.
            return on_failure(done.error(), given_at);
        }
        may_have_changed_ = true;
        standbys_.erase(standbys_.begin());
        if (promoted_.emplace(application, replica).second) {
            show(fmt::format("replica '{}' of '{}' writes", replica, application),
                {{"step", "promote_standby"}, {"application", application}, {"replica", replica}});
        }
    }
    return Progress::kFinished;
}

ZoneMove::Progress ZoneMove::await_writers(const MemberStatus& status) {
    const auto order = line_.order();
    if (!order) {
        return keep_waiting(order.error().message);
    }
    if (!*order) {
        return Progress::kFinished;
    }
    if (!(*order)->is_serving) {
        return keep_waiting(
            "the zone has the votes, but its leader has not said whether the applications run");
    }
    const StatusOptions asker{options_.common, options_.login};
    health::Reader reader = reader_of(asker, status);
    if (!asker.is_remote() && !options_.common.dir.empty()) {
        reader.dir = options_.common.dir;  // The leader may be on another machine.
    }
    std::string lack = lack_of_writer(**order, status, reader);
    if (lack.empty()) {
        return Progress::kFinished;
    }
    const Progress progress = refuse(std::move(lack));
    lacks_only_writer_ = true;
    return progress;
}

ZoneMove::Progress ZoneMove::keep_waiting(std::string obstacle) {
    // The error of an interrupted call says less than what the move was waiting for.
    if (obstacle_.empty() || !stop_requested()) {
        obstacle_ = std::move(obstacle);
        lacks_only_writer_ = false;
    }
    refused_since_.reset();
    return Progress::kGoesOn;
}

ZoneMove::Progress ZoneMove::refuse(std::string obstacle) {
    obstacle_ = std::move(obstacle);
    lacks_only_writer_ = false;
    refused_since_ = refused_since_.value_or(elapsed());
    return elapsed() - *refused_since_ >= kMovePatience ? Progress::kRefused : Progress::kGoesOn;
}

/// A call repeats a transient refusal for all of its time, so an earlier error is a refusal that stands.
ZoneMove::Progress ZoneMove::on_failure(const operator_client::CallError& error, Duration given_at) {
    if (error.cause == CallCause::kOther && !stop_requested() &&
        elapsed() - given_at < login_for_calls(options_.login).timeout()) {
        return refuse(error.message);
    }
    may_have_changed_ = true;
    return keep_waiting(error.message);
}

void ZoneMove::show(const std::string& text, nlohmann::ordered_json step) {
    step["seconds"] = static_cast<double>(elapsed().ns) / 1e9;
    steps_.push_back(std::move(step));
    if (!options_.common.json) {
        fmt::print("{}\n", base::printable(text));
        (void)std::fflush(stdout);
    }
}

int ZoneMove::conclude(bool is_finished) const {
    const std::int64_t terms = term_ - first_term_.value_or(term_);
    const double taken_s = static_cast<double>(elapsed().ns) / 1e9;
    std::string text;
    if (is_finished) {
        text = fmt::format("zone '{}' has the votes and the lead", options_.zone) +
               (steps_.empty() ? " already"
                               : fmt::format(", after {} term{} and {:.1f} s", terms, terms == 1 ? "" : "s",
                                     taken_s)) +
               view_.warnings();
    } else if (lacks_only_writer_) {
        text = fmt::format("zone '{}' has the votes and the lead, but {}", options_.zone, obstacle_);
    } else if (refused_since_ && !may_have_changed_) {
        text = obstacle_ + "; nothing was changed";
    } else {
        text = fmt::format(
            "the move to zone '{}' is unfinished: {}; run the command again to finish it, or name the other zone to undo it",
            options_.zone, obstacle_);
    }
    if (options_.common.json) {
        print_json({{"pass", is_finished}, {"finished", is_finished || lacks_only_writer_}, {"outcome", text},
            {"zone", options_.zone}, {"steps", steps_}, {"terms", terms}, {"seconds", taken_s}});
    } else if (is_finished) {
        print_outcome(options_.common, text);
    }
    return is_finished ? kExitPass : report("cluster move", {ErrorCode::kGeneric, text});
}

}  // namespace

Run add_cluster_move(CLI::App& cluster) {
    auto options = std::make_shared<MoveOptions>();
    auto* verb = cluster.add_subcommand("move", "give the votes and the lead to the members of another zone");
    add_common(*verb, options->common);
    add_member_login(*verb, options->login, "one of the members' `admins`");
    verb->get_option("--members")->required(false);
    verb->get_option("--timeout")->description("seconds to wait for the whole move");
    verb->add_option("--to", options->zone, "the zone, as `fulmar cluster status` lists it")
        ->type_name("ZONE")
        ->required();
    verb->footer(
        "It promotes the zone's members, demotes the other voters, and then promotes the zone's standbys. Run it\n"
        "again to finish a move that was interrupted, or name the other zone to undo it. An admin may give the\n"
        "command from any machine if the members have `remote-commands = true`. Otherwise --dir is the\n"
        "`driver-dir` of any member, or of the leader if the members ask for a login.");
    return [options] {
        watch_signals();
        return ZoneMove(*options).run();
    };
}

}  // namespace fulmar::cli
