// What a follower tells the leader about its applications, and what it does with the answers.
#include <algorithm>
#include <string>
#include <utility>

#include "sequencer/client/follower_core.h"
#include "sequencer/order/canary.h"
#include "sequencer/order/encoded.h"

namespace fulmar {

void Follower::Core::attend(Hosted& hosted, Instant now) {
    if (hosted.attendant == nullptr || error_) {
        return;
    }
    if (has_last_words(hosted)) {
        return say_last_words(hosted, now);
    }
    if (hosted.replica->error()) {
        return feed_ ? hosted.attendant.reset() : void();  // A failed start may still have last words.
    }
    // A replica of a history that is lost must not register in the new one.
    if (feed_ && feed_->is_held() && !taking_) {
        return hosted.attendant->pause();
    }
    if (std::exchange(hosted.was_live, is_live()) != is_live()) {
        hosted.attendant->hurry();
    }
    if (hosted.attendant->is_due(now)) {
        hosted.attendant->send(now, request_of(hosted), attend_interval(hosted));
    }
    if (auto answer = hosted.attendant->poll(now)) {
        *answer ? on_answer(hosted, **std::move(answer)) : on_refusal(hosted, answer->error());
    }
}

sequencer::Attendance Follower::Core::attendance_of(const Hosted& hosted) const {
    using sequencer::ReplicaRole;
    const sequencer::Replica& replica = *hosted.replica;
    const auto number = static_cast<std::size_t>(&hosted - hosted_.data());
    std::int64_t needs_from = started_ > 0 ? host_.position() : -1;
    if (start_ && number == started_) {
        needs_from = start_->position();
    } else if (hosted.upload != nullptr) {
        needs_from = hosted.upload->snapshot().place.position;
    }
    const bool writes = options_.writes || hosted.writer != nullptr;
    return {.name = replica.group(),
        .replica =
            options_.replica.empty() ? "observer-" + std::to_string(seed_ % 1'000'000'000) : options_.replica,
        .instance = seed_,
        .application = hosted.registration.application,
        .version = number < started_ ? replica.version() : replica.versions().oldest,
        .role = writes                     ? ReplicaRole::kWriter
                : options_.replica.empty() ? ReplicaRole::kObserver
                                           : ReplicaRole::kStandby,
        .starts_now = options_.start == FirstIndex::kNow,
        .has_begun = hosted.is_from_zero,
        .from_start = options_.from_start,
        .applied = host_.index(),
        .needs_from = needs_from,
        .is_live = is_live(),
        .diverged_at = replica.divergence() ? replica.divergence()->index : 0,
        .is_taking = hosted.asks.open != 0,
        .finished_ask = hosted.asks.finished,
        .failure = hosted.asks.failure,
        .is_stub = hosted.asks.is_stub,
        .build = build_of(hosted)};
}

std::vector<std::byte> Follower::Core::request_of(const Hosted& hosted) const {
    if (!options_.canary) {
        return encode_attendance(attendance_of(hosted));
    }
    const Findings& found = hosted.rehearsal->comparison().findings();
    const sequencer::CanaryReport told{.name = hosted.replica->group(),
        .replica = options_.replica,
        .instance = seed_,
        .application = hosted.registration.application,
        .version = hosted.replica->version(),
        .applied = host_.index(),
        .is_live = is_live(),
        .outputs = found.outputs,
        .states = found.states,
        .differences = found.differences,
        .first_difference = found.first.empty() ? 0 : found.first.front().index,
        .threw_at = hosted.replica->thrown().index};
    return sequencer::encoded<sequencer::CanaryRequest>(
        told.names_length(), [&told](auto& to) { sequencer::put_canary(to, told); });
}

void Follower::Core::on_answer(Hosted& hosted, sequencer::AttendAnswer answer) {
    const bool was_answered = std::exchange(hosted.is_answered, true);
    const std::string& group = hosted.replica->group();
    if (answer.standing == sequencer::Standing::kFirstLevel) {
        return check_rules(hosted);
    }
    if (answer.standing == sequencer::Standing::kRetired) {
        hosted.replica->retire(host_.index());
        return feed_ ? void() : end(*hosted.replica->error());
    }
    sequencer::Registration& known = hosted.registration;
    const bool is_same = known.application == 0
                             ? !was_answered || (hosted.is_from_zero && answer.first.index == 0)
                             : known.application == answer.application && known.first == answer.first;
    if (!is_same) {
        return end({EndReason::kMustRestart,
            "the log says that '" + group + "' begins after index " + std::to_string(answer.first.index) +
                ", and this replica has begun elsewhere; start it again, and it begins like the others"});
    }
    hosted.is_doubted = hosted.is_doubted || (was_answered && answer.withdrawn_at != known.withdrawn_at);
    if (answer.active && !known.active && hosted.writer != nullptr) {
        hosted.writer->on_rules();
    }
    known = {answer.application, answer.first, std::move(answer.snapshots), answer.withdrawn_at,
        answer.active, std::move(answer.rules)};
    hosted.replica->set_application(known.application);
    check_rules(hosted);
    hosted.is_forbidden = answer.is_forbidden;
    // An ask that is withdrawn before its snapshot has begun is forgotten.
    if (Asks& asks = hosted.asks; !asks.is_begun && uses_members(hosted) && !options_.canary) {
        asks.open = answer.ask == asks.finished ? 0 : answer.ask;
        asks.index = answer.ask_index;
    }
}

void Follower::Core::on_refusal(Hosted& hosted, const sequencer::Ending& refusal) {
    if (options_.canary && !hosted.is_answered) {
        return end({refusal.reason == EndReason::kNameTaken ? EndReason::kRefused : refusal.reason,
            "the canary of '" + hosted.replica->group() + "' is refused: " + refusal.message});
    }
    // Standbys and observers of earlier builds ran without a login, and may continue to where replays are
    // open.
    const bool may_go_on =
        hosted.is_answered || (refusal.reason == EndReason::kAuthenticationRejected && !options_.writes &&
                                  !options_.sequencer.credentials.initial);
    const std::string text = "'" + hosted.replica->group() +
                             (options_.writes && !may_go_on ? "' cannot write: " : "' cannot register: ") +
                             refusal.message;
    if (!may_go_on) {
        return end({refusal.reason, text});
    }
    hosted.is_answered = true;
    if (!std::exchange(hosted.has_reported_refusal, true)) {
        report({ErrorCode::kGeneric,
            text + "; it continues, but " +
                (options_.canary ? "the status does not show it" : "the members get no snapshots from it")});
    }
}

sequencer::Ending Follower::Core::explain(const sequencer::Ending& of_feed) const {
    const auto is_served = [this](const Hosted& hosted) { return uses_members(hosted); };
    if (of_feed.reason != EndReason::kLogPurged || !std::ranges::any_of(hosted_, is_served)) {
        return of_feed;
    }
    // A replica that has read nothing would begin at the same place again, unless a newer snapshot has come.
    const auto has_newer = [this](const Hosted& hosted) {
        const std::int64_t known = std::max(host_.position(), hosted.offered_until);
        return std::ranges::any_of(hosted.registration.kept,
            [known](const sequencer::KeptSnapshot& kept) { return kept.place.position > known; });
    };
    if (host_.position() > first_trace_.position || std::ranges::all_of(hosted_, has_newer)) {
        return {EndReason::kMustRestart,
            "the members have purged the log after index " + std::to_string(host_.index()) +
                ", which this replica has not read; start it again, and it loads "
                "their newest snapshot"};
    }
    const auto has_passed_over = [this](const Hosted& hosted) {
        return hosted.offered_until > host_.position();
    };
    if (std::ranges::all_of(hosted_, has_passed_over)) {
        return {EndReason::kLogPurged,
            "the members have purged the log after index " + std::to_string(host_.index()) +
                ", and this replica could use none of their later snapshots; start the members that are down and "
                "may have the files, run the version that has written them, or restore the cluster from its backup"};
    }
    return {EndReason::kLogPurged, of_feed.message + std::string(sequencer::kRetireAdvice)};
}

}  // namespace fulmar
