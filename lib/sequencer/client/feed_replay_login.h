/// Gets a feed reader the login tickets that it needs for replays and feeds of members with an authenticator.
///
/// A member ignores a replay request that has no valid ticket. So while the reader waits for a replay, this
/// class sends each member a VisitHello. The member then issues a ticket, or rejects the credentials. A
/// member's restart makes its tickets invalid, and the reader gets a new one in the same way. A reader with
/// credentials also asks until a ticket has a feed pass.
/// threads: the reader's thread. This class does not poll the Visitor that it is given.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/visit_ticket.h"
#include "cluster_client/ingress.h"
#include "cluster_client/visitor.h"
#include "sequencer/client/feed_timing.h"

namespace fulmar::sequencer {

class ReplayLogin {
  public:
    /// The visitor and the ingress must outlive this object.
    ReplayLogin(cluster_client::Visitor& visitor, const cluster_client::Ingress& ingress)
        : visitor_(visitor), ingress_(ingress), members_(ingress.members().size()) {}
    ~ReplayLogin() {
        for (const Member& member : members_) {
            visitor_.cancel(member.hello);
        }
    }
    ReplayLogin(const ReplayLogin&) = delete;
    ReplayLogin& operator=(const ReplayLogin&) = delete;

    /// is_waiting: a replay is requested and has not started. Returns true if a ticket may have arrived.
    bool poll(Instant now, bool is_waiting) {
        waiting_since_ = is_waiting ? std::optional(waiting_since_.value_or(now)) : std::nullopt;
        if (is_waiting || lacks_pass()) {
            members_.resize(ingress_.members().size());
        }
        bool is_greeted = false;
        for (std::size_t index = 0; index < members_.size(); ++index) {
            is_greeted = greet(index, now) || is_greeted;
        }
        if (has_credentials()) {
            choose_pass();
        }
        if (waiting_since_ && now - *waiting_since_ > kRefusedAfter) {
            look_for_refusal();
        }
        return is_greeted;
    }
    [[nodiscard]] std::span<const std::byte> ticket(std::size_t index) const {
        return visitor_.ticket(ingress_.members()[index]->id);
    }
    /// Returns the pass for the feeds, which is 0 if they need none. It is unknown until a member has
    /// answered.
    [[nodiscard]] std::optional<std::int64_t> pass() const {
        return has_credentials() && !has_heard_ ? std::nullopt : std::optional(pass_);
    }
    /// Why no member will replay its log to this reader, or empty.
    [[nodiscard]] const std::string& refusal() const { return refusal_; }

  private:
    /// A reader without credentials waits this long before its first VisitHello. Most such readers are in a
    /// cluster that needs no login, where the replay starts sooner.
    static constexpr Duration kGreetWithoutCredentialsAfter = FeedTiming::kRoundTripMax;
    static constexpr Duration kGreetAgainAfter = milliseconds(100);
    static constexpr Duration kGreetAfterFault = milliseconds(500);
    /// Members may get their logins while the reader runs.
    static constexpr Duration kGreetForPassAfter = seconds(1);
    /// A rejection counts only after this long, because a member that has the login may not be connected yet.
    static constexpr Duration kRefusedAfter = FeedTiming::kRoundTripMax * 2;

    struct Member {
        cluster_client::VisitId hello = 0;
        Instant greet_at{};
        Instant greet_for_pass_at{};
        std::string rejection{};
    };

    [[nodiscard]] bool greet(std::size_t index, Instant now) {
        Member& member = members_[index];
        if (member.hello != 0) {
            const auto result = visitor_.take(member.hello);
            if (result) {
                const bool is_rejected = result->fault == cluster::VisitFault::kNotLoggedIn;
                const Duration usual = result->is_ok() ? kGreetAgainAfter : kGreetAfterFault;
                member = {0, now + usual, now + kGreetForPassAfter, is_rejected ? result->text : ""};
                has_heard_ = true;
            }
            return result && result->is_ok();
        }
        const cluster_client::IngressMember& ingress = *ingress_.members()[index];
        if (!waiting_since_) {
            member.rejection.clear();
        }
        const bool is_due = waiting_since_ && now >= member.greet_at && now - *waiting_since_ >= delay(index);
        if ((is_due || (lacks_pass() && now >= member.greet_for_pass_at)) && ingress.is_connected()) {
            member.hello = visitor_.ask(
                cluster_client::VisitTarget::member(ingress.id), cluster_client::hello_request());
        }
        return false;
    }

    [[nodiscard]] bool has_credentials() const {
        const CredentialsSupplier& credentials = visitor_.options().credentials;
        return credentials.initial || credentials.on_challenge;
    }
    [[nodiscard]] bool lacks_pass() const { return pass_ == 0 && has_credentials(); }

    /// Another pass costs a new subscription, so the present one stays while any ticket has it.
    void choose_pass() {
        std::int64_t other = pass_;
        for (std::size_t index = 0; index < members_.size(); ++index) {
            if (const std::int64_t pass = cluster::feed_pass_in(ticket(index)); pass != 0) {
                if (pass == pass_) {
                    return;
                }
                other = pass;
            }
        }
        pass_ = other;
        has_heard_ = has_heard_ || pass_ != 0;
    }

    [[nodiscard]] Duration delay(std::size_t index) const {
        if (!ticket(index).empty()) {
            return FeedTiming::kResendInterval;
        }
        return has_credentials() ? Duration{} : kGreetWithoutCredentialsAfter;
    }

    /// Sets refusal_ if all connected members have rejected the reader.
    void look_for_refusal() {
        const std::string* rejection = nullptr;
        for (std::size_t index = 0; index < members_.size(); ++index) {
            if (!members_[index].rejection.empty()) {
                rejection = &members_[index].rejection;
            } else if (ingress_.members()[index]->is_connected()) {
                return;
            }
        }
        if (rejection != nullptr) {
            refusal_ = "the members refuse to replay their log: " + *rejection;
        }
    }

    cluster_client::Visitor& visitor_;
    const cluster_client::Ingress& ingress_;
    std::vector<Member> members_;
    std::optional<Instant> waiting_since_;
    std::string refusal_;
    std::int64_t pass_ = 0;
    bool has_heard_ = false;
};

}  // namespace fulmar::sequencer
