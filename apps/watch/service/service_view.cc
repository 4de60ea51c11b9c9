#include "apps/watch/service/service_view.h"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <utility>

#include "apps/watch/monitor.h"
#include "apps/watch/service/order_troubles.h"
#include "health/path_troubles.h"
#include "health/trouble_list.h"

namespace fulmar::watch {
namespace {

/// A leader may be slow once, or change during a look.
constexpr int kRelayAttempts = 2;

/// Asks a follower for its leader's answers. After the first that is missing, it asks no more.
class RelayedSource final : public StatusSource {
  public:
    explicit RelayedSource(StatusSource& follower) : follower_(follower) {}

    CallResult<operator_client::AnswerBytes> ask(const sequencer::StatusQuestion& question) override {
        if (!is_leader_lost_) {
            sequencer::StatusQuestion relayed = question;
            relayed.is_for_leader = true;
            FULMAR_TRY(bytes, follower_.ask(relayed));
            const auto refusal = sbe::Decoder<cluster::OperatorAnswer>::decode(bytes);
            is_leader_lost_ = refusal && refusal->get<"isTransient">().value_or(0) != 0;
            if (!is_leader_lost_) {
                return bytes;
            }
        }
        return fail(ErrorCode::kGeneric, "the member has no answer from a leader");
    }
    [[nodiscard]] bool is_leader_lost() const { return is_leader_lost_; }

  private:
    StatusSource& follower_;
    bool is_leader_lost_ = false;
};

/// Returns nothing if the member refuses the question, since it is no sequencer.
CallResult<std::optional<OrderStatus>> order_if_any(StatusSource& line, RateMeter& rate) {
    FULMAR_TRY(bytes, line.ask({StatusTopic::kSources}));
    if (!sbe::Decoder<sequencer::SequencerAnswer>::decode(bytes)) {
        return std::optional<OrderStatus>();
    }
    FULMAR_TRY(order, view_order(line, &rate));
    return std::optional(std::move(order));
}

/// Returns a view without a verdict.  known: an earlier status of the member that answers.
CallResult<ServiceView> gather_view(StatusSource& line, RateMeter& rate, const MemberStatus& known) {
    FULMAR_TRY(order, order_if_any(line, rate));
    ServiceView view{.order = std::move(order)};
    if (view.order && view.order->is_serving) {
        FULMAR_TRY(latencies, view_latencies(line));
        view.latencies = std::move(latencies);
    }
    FULMAR_TRY(facts, view_cluster_facts(line));
    view.facts = std::move(facts);
    FULMAR_TRY(parties, ask_for_parties(line, known, view.order.has_value()));
    view.parties = std::move(parties);
    view.zones = zones_to_show(line, known);
    // It comes last, so that it shows whether the leader has changed meanwhile.
    FULMAR_TRY(member, line.status());
    view.is_leaders = member->get<"leaderId">() == member->get<"memberId">();
    view.member = std::move(member);
    return view;
}

/// Returns nothing unless all answers come from the leader that the follower's status names.
CallResult<std::optional<ServiceView>> gather_leaders_view(
    StatusSource& line, RateMeter& rate, const MemberStatus& follower) {
    RelayedSource relay(line);
    const auto first = relay.status();
    CallResult<ServiceView> view = first ? gather_view(relay, rate, *first) : Unexpected{first.error()};
    if (relay.is_leader_lost()) {
        return std::optional<ServiceView>();
    }
    FULMAR_TRY(seen, std::move(view));
    const bool is_of_one_leader =
        seen.is_leaders && seen.member && (*seen.member)->get<"term">() == follower->get<"term">();
    return is_of_one_leader ? std::optional(std::move(seen)) : std::nullopt;
}

/// Only the leader hears the replicas and the gateways.
bool needs_leaders_knowledge(const health::Trouble& trouble) {
    return health::row_of(trouble.kind).about == health::About::kApplication &&
           !trouble.figures.contains("backup");
}

/// Returns the cause that the member has found, as far as it can know that.
std::optional<health::Cause> told_cause(const MemberStatus& member, bool is_leaders) {
    auto told = health::decode_cause(member->data<"troubles">());
    // A follower that relays questions is also told its leader's cause.
    if (!told || is_leaders || relays_questions(member) || !needs_leaders_knowledge(told->trouble)) {
        return told;
    }
    if (!told->stops || !is_led_by_another(member)) {
        return std::nullopt;
    }
    told->trouble = health::Trouble{}.with("leader", member->get<"leaderId">());
    return told;
}

bool is_out_of_room(const health::Trouble& trouble) {
    return trouble.kind == health::Kind::kLogFull || trouble.figures.contains("holds");
}

/// Returns the member's troubles and those that follow from its order, and marks the parked replicas.
health::Troubles find_troubles(const MemberStatus& member, std::optional<OrderStatus>& order) {
    health::Troubles troubles = troubles_in(member);
    if (order) {
        mark_parked(*order, troubles);
        troubles = order_troubles(*order, std::move(troubles));
        // One look cannot tell a lasting hold from the short ones under load. The member can.
        if (std::ranges::none_of(troubles, is_out_of_room)) {
            std::erase_if(troubles, [](const auto& each) { return each.kind == health::Kind::kInputsHeld; });
        }
    }
    return troubles;
}

/// The leader may not know of it.
std::optional<health::Trouble> address_conflict_in(const std::string& dir) {
    if (const auto driver = DriverView::open(dir)) {
        const metrics::Look look = look_at(*driver);
        for (const observe::CounterView& counter : look.counters()) {
            if (counter.type_id == layout::counter_type::kPortAddressConflict && counter.value > 0) {
                return health::path_trouble(counter.type_id, counter.value, counter.label);
            }
        }
    }
    return std::nullopt;
}

health::Verdict judge_service(ServiceView& view, const MemberStatus& member, const LocalMember* local) {
    health::Troubles troubles = find_troubles(member, view.order);
    mark_throttled(view.parties, troubles);
    if (!view.is_leaders) {
        std::erase_if(troubles, needs_leaders_knowledge);
    }
    if (auto conflict = local == nullptr ? std::nullopt : address_conflict_in(local->dir)) {
        if (local->id != member->get<"memberId">()) {
            conflict->with("at", local->id);
        }
        // A member whose port is silent knows nothing of the others, so its advice would mislead.
        if (conflict->figures.contains("silent")) {
            return {health::Cause{*conflict, true}};
        }
        if (std::ranges::count(troubles, conflict->kind, &health::Trouble::kind) == 0) {
            troubles.push_back(*conflict);
        }
    }
    return verdict_of(std::move(troubles), told_cause(member, view.is_leaders));
}

std::string why_not_leaders(const MemberStatus& member, bool is_local) {
    const std::int32_t own = member->get<"memberId">();
    if (!is_led_by_another(member)) {
        return fmt::format("member {} reaches no leader, so this is only what it knows itself", own);
    }
    return fmt::format("member {} leads, but {}, so this is only what member {} knows itself",
        member->get<"leaderId">(), is_local ? "does not answer" : "does not answer here", own);
}

void drop_long_gone_gateways(std::vector<SourceStatus>& sources) {
    const auto is_gone = [](const SourceStatus& each) { return each.is_gone && !each.is_group; };
    const auto recency = [](const SourceStatus& each) { return std::pair(each.index, each.id); };
    std::vector<std::pair<std::uint64_t, std::uint16_t>> gone;
    for (const SourceStatus& source : sources) {
        if (is_gone(source)) {
            gone.push_back(recency(source));
        }
    }
    if (std::ssize(gone) > kGoneGatewaysShown) {
        const auto newest_dropped = gone.begin() + kGoneGatewaysShown;
        std::ranges::nth_element(gone, newest_dropped, std::greater());
        std::erase_if(sources,
            [&](const SourceStatus& each) { return is_gone(each) && recency(each) <= *newest_dropped; });
        sources.shrink_to_fit();
    }
}

CallResult<ServiceView> gather_best_view(StatusSource& line, RateMeter& rate, bool may_relay) {
    for (int attempt = 0;; ++attempt) {
        FULMAR_TRY(own, line.status());
        if (!may_relay || attempt == kRelayAttempts || !relays_questions(own)) {
            return gather_view(line, rate, own);
        }
        FULMAR_TRY(leaders, gather_leaders_view(line, rate, own));
        if (leaders) {
            return *std::move(leaders);
        }
    }
}

}  // namespace

CallResult<ServiceView> view_service(StatusSource& line, RateMeter& rate, const LocalMember* local) {
    FULMAR_TRY(view, gather_best_view(line, rate, local != nullptr));
    const MemberStatus member = view.member.value();
    view.verdict = judge_service(view, member, local);
    view.asked = local != nullptr ? local->id : member->get<"memberId">();
    view.reader.dir = local != nullptr ? local->dir : "";
    view.note = view.is_leaders ? "" : why_not_leaders(member, local != nullptr);
    if (view.order) {
        drop_long_gone_gateways(view.order->sources);
    }
    return view;
}

std::optional<health::Trouble> two_leaders_among(const std::map<std::int32_t, MemberStatus>& heard) {
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::int32_t> leaders;  // by history
    for (const auto& [id, status] : heard) {
        const std::uint64_t high = status->get<"historyHigh">().value_or(0);
        const std::uint64_t low = status->get<"historyLow">().value_or(0);
        if (status->get<"isServing">() != 0 && !health_in(status).is_suspended && (high != 0 || low != 0)) {
            leaders[{high, low}] = id;
        }
    }
    if (leaders.size() < 2) {
        return std::nullopt;
    }
    const auto [one, other] = std::minmax(leaders.begin()->second, leaders.rbegin()->second);
    return health::Trouble{}
        .with("kind", "two_leaders")
        .with("text",
            fmt::format(
                "members {} and {} lead different histories, and both take messages: after a "
                "takeover, stop the old zone and export its log; otherwise correct the list of members",
                one, other));
}

health::Verdict verdict_of_silence(const std::string& text) {
    return {health::Cause{health::Trouble{}.with("text", text).with("kind", "no_answer"), true}};
}

}  // namespace fulmar::watch
