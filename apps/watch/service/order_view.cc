#include "apps/watch/service/order_view.h"

#include <utility>

#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::watch {

namespace {

using sequencer::SequencerAnswer;

/// The least time between the two looks that make a rate.
constexpr Duration kRateTime = milliseconds(250);

/// A member says -1 for none.
std::optional<std::int64_t> if_told(std::optional<std::int64_t> value) {
    return value.value_or(-1) < 0 ? std::nullopt : value;
}

template <class Entry>
void take_application(const Entry& entry, bool has_counts, SourceStatus& application) {
    if (has_counts) {
        application.counts = {
            static_cast<sequencer::ApplicationState>(entry.template get<"state">().value_or(0)),
            entry.template get<"live">().value_or(0), entry.template get<"diverged">().value_or(0),
            entry.template get<"standbys">().value_or(0)};
    }
    if (const auto age = if_told(entry.template get<"snapshotAge">())) {
        application.snapshot_age = nanoseconds(*age);
    }
    if (const auto recovery = if_told(entry.template get<"recovery">())) {
        application.recovery = nanoseconds(*recovery);
    }
    application.kept_from = if_told(entry.template get<"keptFrom">());
    application.log_claim = static_cast<sequencer::LogClaim>(entry.template get<"logClaim">().value_or(0));
    for (const auto told : entry.template group<"replicas">()) {
        ReplicaStatus replica{.name = std::string(told.template data<"name">()),
            .applied = told.template get<"applied">(),
            .differs_at = told.template get<"differsAt">().value_or(0),
            .own = told.template get<"own">().value_or(0),
            .logged = told.template get<"logged">().value_or(0),
            .is_eager = told.template get<"isEager">() == 1};
        if (const auto version = if_told(told.template get<"version">())) {
            replica.version = static_cast<std::uint32_t>(*version);
        }
        application.replicas.push_back(std::move(replica));
    }
}

void take_sources(const sbe::Decoder<SequencerAnswer>& answer, OrderStatus& status) {
    for (const auto entry : answer.group<"sources">()) {
        SourceStatus source{.id = entry.get<"id">(),
            .name = std::string(entry.data<"name">()),
            .is_group = entry.get<"kind">() == sequencer::SourceKind::kGroup,
            .is_gone = entry.get<"isGone">() != 0,
            .is_halted = entry.get<"isHalted">().value_or(0) != 0,
            .epoch = entry.get<"epoch">(),
            .sequence = entry.get<"sequence">(),
            .taken = entry.get<"taken">(),
            .index = entry.get<"index">(),
            .is_held = entry.get<"isHeld">().value_or(0) != 0,
            .recipient = entry.get<"recipient">().value_or(0),
            .inputs = static_cast<sequencer::InputVerdict>(entry.get<"inputs">().value_or(0))};
        if (source.is_group) {
            take_application(entry, answer.get<"isServing">() != 0, source);
        }
        status.sources.push_back(std::move(source));
    }
}

CallResult<Done> take_standbys(StatusSource& line, OrderStatus& status) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kStandbys}));
    FULMAR_TRY(answer, MemberAnswer<sequencer::StandbysAnswer>::read(std::move(bytes)));
    for (const auto standby : answer->group<"standbys">()) {
        const auto application =
            std::ranges::find(status.sources, standby.get<"source">(), &SourceStatus::id);
        if (application != status.sources.end()) {
            application->standbys.push_back(
                {std::string(standby.data<"name">()), standby.get<"applied">(), standby.get<"version">()});
        }
    }
    return Done{};
}

CallResult<Done> take_canaries(StatusSource& line, OrderStatus& status) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kCanaries}));
    if (sequencer::is_declined(bytes)) {
        return Done{};  // The member is too old to know canaries.
    }
    FULMAR_TRY(answer, MemberAnswer<sequencer::CanariesAnswer>::read(std::move(bytes)));
    for (const auto entry : answer->group<"canaries">()) {
        sequencer::CanaryReport canary = sequencer::canary_of(entry);
        const auto application = std::ranges::find(status.sources, canary.name, &SourceStatus::name);
        if (application != status.sources.end()) {
            application->canaries.push_back(std::move(canary));
        }
    }
    return Done{};
}

CallResult<Done> take_unchecked(StatusSource& line, OrderStatus& status) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kUnchecked}));
    const auto answer = sbe::Decoder<sequencer::UncheckedAnswer>::decode(bytes);
    if (!answer) {
        return Done{};
    }
    for (const auto entry : answer->group<"replicas">()) {
        const auto source =
            std::ranges::find(status.sources, entry.data<"application">(), &SourceStatus::name);
        if (source != status.sources.end() && source->versions) {
            source->versions->unchecked.push_back(
                {.name = std::string(entry.data<"name">()), .version = entry.get<"version">()});
        }
    }
    return Done{};
}

CallResult<Done> take_versions(StatusSource& line, OrderStatus& status) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kVersions}));
    if (sequencer::is_declined(bytes)) {
        return Done{};  // The cluster is below level 3.
    }
    FULMAR_TRY(answer, MemberAnswer<sequencer::VersionsAnswer>::read(std::move(bytes)));
    for (const auto entry : answer->group<"applications">()) {
        const auto application = std::ranges::find(status.sources, entry.data<"name">(), &SourceStatus::name);
        if (application == status.sources.end()) {
            continue;
        }
        VersionStatus versions{entry.get<"active">(), entry.get<"isOptional">() != 0,
            entry.get<"stoppedAt">(), entry.get<"isSkippable">() != 0};
        for (const auto change : entry.group<"changes">()) {
            versions.changes.push_back(sequencer::change_of(change));
        }
        for (const auto replica : entry.group<"inactive">()) {
            (replica.get<"isWaiting">() != 0 ? versions.waiting : versions.inactive)
                .push_back({.name = std::string(replica.data<"name">()),
                    .version = replica.get<"version">(),
                    .differs_at = replica.get<"differsAt">()});
        }
        application->versions = std::move(versions);
    }
    return take_unchecked(line, status);
}

/// Asks the member for its sources from number `first` on. One answer may hold a part of them.
CallResult<MemberAnswer<SequencerAnswer>> ask_for_sources(StatusSource& line, std::int32_t first) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kSources, first}));
    return MemberAnswer<SequencerAnswer>::read(std::move(bytes));
}

RateMeter::Mark mark_of(const sbe::Decoder<SequencerAnswer>& answer) {
    return {answer.get<"memberId">(), answer.get<"index">(), answer.get<"clock">()};
}

/// Asks for the first sources. If the meter has no look to compare with, it pauses and asks again.
CallResult<MemberAnswer<SequencerAnswer>> ask_for_first_sources(StatusSource& line, RateMeter* meter) {
    FULMAR_TRY(answer, ask_for_sources(line, 0));
    const RateMeter::Mark mark = mark_of(*answer);
    if (meter == nullptr || (meter->last && meter->last->member == mark.member &&
                                mark.clock_ns - meter->last->clock_ns >= kRateTime.ns)) {
        return answer;
    }
    meter->last = mark;
    if (!meter->pause(kRateTime)) {
        return fail(ErrorCode::kGeneric, "interrupted");
    }
    return ask_for_sources(line, 0);
}

double take_rate(RateMeter& meter, const RateMeter::Mark& now) {
    const RateMeter::Mark before = std::exchange(meter.last, now).value_or(now);
    return static_cast<double>(now.index - std::min(before.index, now.index)) * 1e9 /
           static_cast<double>(std::max(now.clock_ns - before.clock_ns, std::int64_t{1}));
}

}  // namespace

const sequencer::RuleChange* open_hand_over(const VersionStatus& versions) {
    const auto found =
        std::ranges::find(versions.changes, sequencer::ChangeKind::kBegun, &sequencer::RuleChange::kind);
    return found == versions.changes.end() ? nullptr : &*found;
}

const SourceStatus* OrderStatus::log_holder() const {
    const SourceStatus* holder = nullptr;
    for (const SourceStatus& source : sources) {
        if (source.kept_from && (holder == nullptr || source.kept_from < holder->kept_from)) {
            holder = &source;
        }
    }
    return holder;
}

CallResult<OrderStatus> view_order(StatusSource& line, RateMeter* meter) {
    FULMAR_TRY(answer, ask_for_first_sources(line, meter));
    OrderStatus status{.member = answer->get<"memberId">(),
        .leader = answer->get<"leaderId">(),
        .is_serving = answer->get<"isServing">() != 0,
        .is_suspended = answer->get<"isSuspended">().value_or(0) != 0,
        .index = answer->get<"index">(),
        .time_ns = answer->get<"time">(),
        .inputs = answer->get<"inputs">(),
        .awaited = std::string(answer->data<"awaited">()),
        .refused = answer->get<"refused">().value_or(0),
        .log_begin = answer->get<"beginPosition">().value_or(0),
        .log_end = answer->get<"endPosition">().value_or(0)};
    status.rate = meter != nullptr ? take_rate(*meter, mark_of(*answer)) : 0;
    take_sources(*answer, status);
    for (std::int32_t next = answer->get<"nextSource">(); next != 0;) {
        FULMAR_TRY(more, ask_for_sources(line, next));
        take_sources(*more, status);
        next = more->get<"nextSource">();
    }
    if (status.is_serving) {
        FULMAR_TRY_VOID(take_standbys(line, status));
        FULMAR_TRY_VOID(take_canaries(line, status));
    }
    FULMAR_TRY_VOID(take_versions(line, status));
    return status;
}

}  // namespace fulmar::watch
