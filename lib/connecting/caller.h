/// Makes a subscription for members' answers work from behind NAT (decisions/0083).
///
/// The subscription listens at the channel's endpoint. If nothing arrives there, it gets a further
/// destination for each member, which calls that member's ingress address. The member then answers from that
/// address. A channel without a call tag stays as it is, and never calls. An archive counts as one member.
/// threads: the client's.  bounds: kCallsMax members at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/channel_uri.h"
#include "fulmar/client.h"

namespace fulmar::connecting {

/// Returns the call tag of a channel, or 0.
[[nodiscard]] std::int64_t call_tag_of(const config::ChannelUri& channel);

/// Returns a tag for one subscription. All subscriptions of a program start from the same tag.
[[nodiscard]] std::int64_t derive_call_tag(Client& client, std::int64_t tag);

/// One object serves one subscription.
class Caller {
  public:
    /// A driver allows 16 destinations. One is the endpoint, and one may be closing.
    static constexpr std::size_t kCallsMax = 14;

    Caller(Client& client, config::ChannelUri own);
    ~Caller();
    Caller(const Caller&) = delete;
    Caller& operator=(const Caller&) = delete;

    /// Returns the subscription's own tag, or 0.
    [[nodiscard]] std::int64_t tag() const { return tag_; }
    /// Returns the program's channel with that tag.
    [[nodiscard]] const config::ChannelUri& own() const { return own_; }
    [[nodiscard]] config::ChannelUri channel_to_subscribe() const;
    /// Returns true once the driver has chosen the port. errors: the driver's; the next call tries again.
    [[nodiscard]] Result<bool> await_address(Subscription& subscription);
    /// These two return where members are to send, as a channel and as `host:port`.
    [[nodiscard]] const std::string& address() const { return address_; }
    [[nodiscard]] std::string endpoint() const;

    /// is_waiting: a member owes an answer. Returns whether call() is due for each connected member.
    [[nodiscard]] bool poll(Subscription& subscription, Instant now, bool is_waiting);
    void call(Subscription& subscription, const std::string& endpoint, Instant now);
    /// Ends the calls, unless a stream has ever come by one. Returns whether they go on. The driver keeps
    /// them up without this object.
    bool settle(Subscription& subscription);

  private:
    static constexpr std::int64_t kNoRequest = -1;

    struct Call {
        std::string endpoint;
        std::int64_t request = kNoRequest;
        bool is_added = false;
        Instant wanted_at{};
        Instant retry_at{};
    };

    /// Takes one step of adding a destination, and returns true when it is there.
    [[nodiscard]] Result<bool> add(Subscription& subscription, Call& call, const std::string& channel);
    void hang_up(Subscription& subscription, const Call& call);
    [[nodiscard]] bool has_new_image(const Subscription& subscription);

    Client& client_;
    config::ChannelUri own_;
    std::int64_t tag_;
    Call direct_;
    std::string address_;
    std::vector<Call> calls_;
    bool is_calling_ = false;
    bool needs_calls_ = false;  ///< a stream has come by a call
    bool is_trial_ = false;     ///< the calls end with the wait
    Instant redirect_until_{};
    std::optional<Instant> waiting_since_;
    Instant look_at_{};
    std::int64_t newest_image_ = -1;
};

}  // namespace fulmar::connecting
