/// Fetches the part of the feed that a reader has missed. It asks one member after another, until one of them
/// replays that part on a separate stream.
/// threads: single-threaded.
/// errors: purged_until() is set when no member has that part any more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/prng.h"
#include "client/requested.h"
#include "cluster_client/ingress.h"
#include "config/channel_uri.h"
#include "connecting/caller.h"
#include "fulmar/client.h"
#include "fulmar/time.h"
#include "sequencer/client/feed_replay_login.h"

namespace fulmar::sequencer {

class FeedReplay {
  public:
    /// own: the reader's channel, with its endpoint.
    /// ingress: the streams to all members.
    FeedReplay(Client& client, config::ChannelUri own, std::unique_ptr<cluster_client::Ingress> ingress,
        std::uint64_t seed);

    /// From now on, requests carry this visitor's login tickets. The visitor must outlive this object, and
    /// its owner polls it.
    void log_in_with(cluster_client::Visitor& visitor) { login_.emplace(visitor, *ingress_); }
    /// Updates the list of members to the cluster's present ones. The members that the reader was configured
    /// with may still be asked.
    void learn(std::vector<cluster_client::MemberEndpoint> members);
    /// This member gets the first request after any progress. -1 ends that.
    void prefer(std::int32_t member) { preferred_ = member; }
    /// Why the members refuse this reader, or empty.
    [[nodiscard]] std::string_view refusal() const { return login_ ? login_->refusal() : std::string_view(); }
    /// See ReplayLogin::pass().
    [[nodiscard]] std::optional<std::int64_t> feed_pass() const { return login_ ? login_->pass() : 0; }

    /// Advances the request. If the replay has started in this call, returns the time since the request was
    /// sent.
    [[nodiscard]] std::optional<Duration> poll(Instant now);
    /// Requests the feed from `position` on. If the last replay delivered data, its member is asked again,
    /// and otherwise the next member. Earlier requests stay open until one replay has started.
    void request(std::int64_t position, Instant now);
    /// Cancels all requests and the running replay.
    void stop();
    [[nodiscard]] bool is_requested() const { return current_.session_id != 0; }
    [[nodiscard]] bool has_started() const { return started_at_.has_value(); }
    /// When the replay started, or before that, when its request was first sent. Empty while no member can be
    /// reached: a request that was not sent cannot time out.
    [[nodiscard]] std::optional<Instant> waiting_since() const {
        return has_started() ? started_at_ : current_.sent_at;
    }
    /// The number of requests since the reader last made progress.
    [[nodiscard]] std::size_t attempts() const { return attempts_; }
    /// The replay's image. It is null until a member has answered.
    [[nodiscard]] Image* image();
    /// The subscription that image() belongs to, or null.
    [[nodiscard]] Subscription* subscription() const { return subscription_.get(); }
    /// True if the replay has ended, or starts after the requested position.
    [[nodiscard]] bool has_failed() const { return has_failed_; }
    /// Where the members' log now begins. It is set once all members have been asked, and each replay has
    /// started after the requested position.
    [[nodiscard]] std::optional<std::int64_t> purged_until() const;
    /// The reader has advanced, so the failed requests are forgotten.
    void on_progress() {
        has_delivered_ = has_delivered_ || has_started();
        attempts_ = 0;
        log_begin_.reset();
    }
    [[nodiscard]] const std::string& driver_error() const { return driver_error_; }

  private:
    struct Request {
        std::size_t member = 0;
        std::int32_t session_id = 0;  ///< the session id of the replay's stream; 0 if nothing is requested
        std::optional<Instant> sent_at{};  ///< when the request was first sent
    };

    [[nodiscard]] bool may_ask(const cluster_client::IngressMember& member) const;
    [[nodiscard]] std::optional<std::size_t> preferred_member() const;
    [[nodiscard]] std::size_t next_member() const;
    [[nodiscard]] Image* image_of(const Request& request);
    [[nodiscard]] Status listen();
    void send_request(Instant now);
    void send_stop(const Request& request);
    void stop_earlier();
    void discard_abandoned();
    void adopt_earlier();
    [[nodiscard]] std::optional<Duration> check_image(Instant now);

    Client& client_;
    connecting::Caller caller_;
    const std::unique_ptr<cluster_client::Ingress> ingress_;
    // The present members; empty until the membership changes.
    std::vector<cluster_client::MemberEndpoint> present_;
    std::optional<ReplayLogin> login_;
    base::Prng random_;
    client::Requested<Subscription> subscription_;
    Instant retry_at_{};
    std::string address_;  // where this process listens for replays

    std::int32_t preferred_ = -1;
    Request current_;
    std::vector<Request> earlier_;  // open requests whose replays have not started
    std::int64_t position_ = 0;
    Instant resend_at_;
    std::optional<Instant> started_at_;  // when the image of current_ was first seen
    bool has_delivered_ = false;
    bool has_failed_ = false;
    std::size_t attempts_ = 0;
    std::optional<std::int64_t> log_begin_;
    std::string driver_error_;
};

}  // namespace fulmar::sequencer
