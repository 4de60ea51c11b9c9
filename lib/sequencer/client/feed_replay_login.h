/// Gets a feed reader the login tickets that it needs to request replays from members with an authenticator.
///
/// A member ignores a replay request that has no valid ticket. So while the reader waits for a replay, this
/// class sends each member a VisitHello. The member then issues a ticket, or rejects the credentials. A
/// member's restart makes its tickets invalid, and the reader gets a new one in the same way.
/// threads: the reader's thread. This class does not poll the Visitor that it is given.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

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
        if (is_waiting) {
            members_.resize(ingress_.members().size());
        }
        bool is_greeted = false;
        for (std::size_t index = 0; index < members_.size(); ++index) {
            is_greeted = greet(index, now) || is_greeted;
        }
        if (waiting_since_ && now - *waiting_since_ > kRefusedAfter) {
            look_for_refusal();
        }
        return is_greeted;
    }
    [[nodiscard]] std::span<const std::byte> ticket(std::size_t index) const {
        return visitor_.ticket(ingress_.members()[index]->id);
    }
    /// Why no member will replay its log to this reader, or empty.
    [[nodiscard]] const std::string& refusal() const { return refusal_; }

  private:
    /// A reader without credentials waits this long before its first VisitHello. Most such readers are in a
    /// cluster that needs no login, where the replay starts sooner.
    static constexpr Duration kGreetWithoutCredentialsAfter = FeedTiming::kRoundTripMax;
    static constexpr Duration kGreetAgainAfter = milliseconds(100);
    static constexpr Duration kGreetAfterFault = milliseconds(500);
    /// A rejection counts only after this long, because under `open-replays` a replay starts despite it.
    static constexpr Duration kRefusedAfter = FeedTiming::kRoundTripMax * 2;

    struct Member {
        cluster_client::VisitId hello = 0;
        Instant greet_at{};
        std::string rejection{};
    };

    [[nodiscard]] bool greet(std::size_t index, Instant now) {
        Member& member = members_[index];
        if (member.hello != 0) {
            const auto result = visitor_.take(member.hello);
            if (result) {
                const bool is_rejected = result->fault == cluster::VisitFault::kNotLoggedIn;
                member = {0, now + (result->is_ok() ? kGreetAgainAfter : kGreetAfterFault),
                    is_rejected ? result->text : ""};
            }
            return result && result->is_ok();
        }
        const cluster_client::IngressMember& ingress = *ingress_.members()[index];
        if (!waiting_since_) {
            member.rejection.clear();
        } else if (now >= member.greet_at && now - *waiting_since_ >= delay(index) &&
                   ingress.is_connected()) {
            member.hello = visitor_.ask(
                cluster_client::VisitTarget::member(ingress.id), cluster_client::hello_request());
        }
        return false;
    }

    [[nodiscard]] Duration delay(std::size_t index) const {
        const CredentialsSupplier& credentials = visitor_.options().credentials;
        if (!ticket(index).empty()) {
            return FeedTiming::kResendInterval;
        }
        return credentials.initial || credentials.on_challenge ? Duration{} : kGreetWithoutCredentialsAfter;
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
};

}  // namespace fulmar::sequencer
