// What time does to a session: keeping it alive, noticing silence, looking for who leads, ending.
#include <algorithm>
#include <utility>

#include "base/looks.h"
#include "cluster_client/session.h"

namespace fulmar::cluster_client {

namespace {

constexpr Duration kWatchInterval = milliseconds(5);
constexpr Duration kClosePatience = seconds(5);
constexpr Duration kKeepAliveInterval = seconds(1);
/// After this long without a reply the presumed leader is sent everything again too. A leader that lives
/// puts it into the log twice, so it gets more time than kSilence.
constexpr Duration kRepeatAfter = milliseconds(250);
/// What a cluster means that announces nothing.  source: Aeron leader heartbeat timeout.
constexpr Duration kLeaderTimeout = seconds(10);

}  // namespace

/// Answers wake the thread, and so does room in a stream that was full.
Instant Session::next_due(Instant now) const {
    const bool is_steady = to_leader_ != nullptr && to_leader_->is_connected();
    return ended_ ? Instant::never() : base::next_look(now, is_steady);
}

void Session::watch(Instant now) {
    watch_at_ = now + kWatchInterval;
    if (init_.client->is_closed()) {
        const auto why = init_.client->terminal_error();
        return end(why ? EndReason::kDriverGone : EndReason::kClosed,
            {ClusterErrorCode::kClient,
                "the media driver's client was closed" + (why ? ": " + why->message : std::string())});
    }
    init_.ingress->poll(now);
    if (to_leader_ != nullptr) {
        init_.ingress->renew(*to_leader_, now);
    }
    // Time in which nobody polled is not the cluster's silence.
    const Duration gap = now - std::exchange(watched_at_, now);
    well_at_ = well_at_ + std::max(Duration{}, gap - kSilence / 2);
    const bool is_reachable =
        to_leader_ != nullptr && to_leader_->is_connected() && init_.egress->is_connected();
    const bool is_waiting = !commands_.is_empty() || !questions_.is_empty() ||
                            (companion_ != nullptr && companion_->is_waiting());
    is_idle_ = is_reachable && !is_waiting;
    if (std::exchange(has_heard_, false) || is_idle_) {
        well_at_ = now;
    }
    const Duration silence = now - well_at_;
    init_.ingress->poll_calls(*init_.caller, *init_.egress, now, silence >= kSilence);
    if (silence >= silence_max()) {
        return end(EndReason::kTimedOut,
            {ClusterErrorCode::kNotConnected,
                "the cluster was silent for " + std::to_string(silence.ns / 1'000'000) +
                    " ms; does it have a leader that takes requests on " + init_.ingress->text() + "?"});
    }
    if (to_leader_ == nullptr || silence >= kSilence) {
        if (now >= ask_at_) {
            ask_around(now, silence);
        }
        return;
    }
    is_asking_ = false;
    // A leader that is only slow speaks now and then. If each word began the asking anew, thousands of
    // clients would keep it slow.
    if (is_idle_ || now - ask_at_ > kSilence) {
        ask_backoff_.reset();
        ask_at_ = {};
    }
    if (std::exchange(has_said_, false)) {
        said_at_ = now;
    } else if (now - said_at_ >= kKeepAliveInterval) {
        keep_alive(*to_leader_);
        said_at_ = now;
    }
}

void Session::ask_around(Instant now, Duration silence) {
    const Duration wait = ask_backoff_.next();
    const bool has_repeats = !commands_.is_empty() || !questions_.is_empty();
    ask_at_ = now + (has_repeats && silence < kRepeatAfter ? std::min(wait, kRepeatAfter - silence) : wait);
    is_asking_ = true;
    for (const auto& member : init_.ingress->members()) {
        // A leader answers a keep-alive of an earlier term by saying that it leads.
        if (member.get() != to_leader_ || has_repeats || wait >= kRepeatAfter) {
            keep_alive(*member);
        }
        if (member.get() != to_leader_ || silence >= kRepeatAfter) {
            member->rewind();
        }
    }
    flush();
}

void Session::keep_alive(IngressMember& member) {
    (void)member.tell<cluster::SessionKeepAlive>([&](auto& message) {
        message.template set<"leadershipTermId">(leader_.leadership_term_id);
        message.template set<"clusterSessionId">(id_);
    });
}

Duration Session::silence_max() const {
    if (init_.options.silence_timeout > Duration{}) {
        return init_.options.silence_timeout;
    }
    const Duration announced = init_.opening.leader_timeout;
    return (announced > Duration{} ? announced : kLeaderTimeout) * 2;
}

void Session::close() {
    if (!ended_) {
        say_goodbye();
        end(EndReason::kClosed, {ClusterErrorCode::kNotConnected, "the session with the cluster was closed"});
    }
}

void Session::deliver_at_end() {
    if (on_left_ == nullptr || ended_ || commands_.is_empty()) {
        return;
    }
    ClusterClientOptions& options = init_.options;
    const auto on_error = std::exchange(options.on_error, nullptr);
    std::size_t unknown = 0;
    options.on_reply = [&](const ClusterReply& reply) {
        unknown += reply.outcome == ClusterOutcome::kUnknown ? 1U : 0U;
    };
    options.on_answer = nullptr;
    options.on_message = nullptr;
    options.on_new_leader = nullptr;
    if (client().check_may_wait()) {
        Waiter waiter(client());
        for (Instant progress_at = client().now();
             !ended_ && !commands_.is_empty() && client().now() - progress_at < kClosePatience;) {
            const std::size_t before = commands_.size();
            if (poll(client().now()) == 0 && !client().wait_step()) {
                waiter.idle(0, next_due(client().now()));
            }
            progress_at = commands_.size() < before ? client().now() : progress_at;
        }
    }
    close();
    options.on_reply = nullptr;
    if (unknown > 0) {
        (on_error ? on_error : on_left_)({ClusterErrorCode::kUnknownOutcome,
            "the session closes, and " + std::to_string(unknown) +
                " of its commands may not be applied: await their replies first to learn which"});
    }
}

void Session::say_goodbye() {
    if (to_leader_ != nullptr) {
        (void)to_leader_->tell<cluster::SessionCloseRequest>([&](auto& message) {
            message.template set<"leadershipTermId">(leader_.leadership_term_id);
            message.template set<"clusterSessionId">(id_);
        });
    }
}

void Session::end(EndReason reason, ClusterError why) {
    end_reason_ = reason;
    ended_ = std::move(why);
    while (!commands_.is_empty()) {
        if (commands_.has_reply()) {
            deliver(commands_, commands_.take_reply());
            continue;
        }
        const std::uint64_t number = commands_.first();
        commands_.settle(number);
        deliver(commands_, {number, ClusterOutcome::kUnknown});
    }
    while (!questions_.is_empty()) {
        const std::uint64_t number = questions_.first();
        questions_.settle(number);
        deliver(questions_, {number, ClusterOutcome::kUnknown});
    }
    report(*ended_);
}

void Session::report(const ClusterError& error) {
    call_handler(init_.options.on_error, error);
}

}  // namespace fulmar::cluster_client
