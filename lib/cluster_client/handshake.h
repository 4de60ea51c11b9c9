/// The steps by which connecting::Connector opens a session with a cluster: it makes streams to all members,
/// asks one that is there, follows a redirect to the leader, and answers a challenge if one comes.
/// It asks each listed member that the leader's notice leaves out for its history (history_survey.h).
/// threads: the client's.
/// source: Aeron cluster client protocol, client side of connecting.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/client_messages.h"
#include "cluster_client/ingress.h"
#include "cluster_client/session.h"
#include "cluster_client/visitor.h"
#include "config/channel_uri.h"
#include "connecting/reply_stream.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster_client {

class Handshake {
  public:
    using Options = ClusterClientOptions;
    using Opened = Session;
    using Failure = ClusterError;

    /// errors: an option is invalid.
    static ClusterResult<std::unique_ptr<Handshake>> create(Client& client, ClusterClientOptions options);
    Handshake(Client& client, ClusterClientOptions options, std::unique_ptr<Ingress> ingress,
        config::ChannelUri egress_channel);
    Handshake(const Handshake&) = delete;
    Handshake& operator=(const Handshake&) = delete;

    void receive_at(const std::string& endpoint);
    ClusterResult<bool> advance(Instant now);
    [[nodiscard]] bool is_done() const { return step_ == Step::kDone; }
    [[nodiscard]] std::unique_ptr<Session> finish();
    [[nodiscard]] std::string_view step() const;
    [[nodiscard]] ClusterError timeout_error(std::string text) const;

  private:
    enum class Step : std::uint8_t {
        kSubscription,
        kPort,
        kMember,
        kAnswer,
        kChallengeAnswer,
        kSurvey,
        kDone
    };
    struct Receiver;

    ClusterResult<bool> take_step(Instant now);
    ClusterResult<bool> await_subscription();
    ClusterResult<bool> await_port();
    ClusterResult<bool> ask_member(Instant now);
    ClusterResult<bool> await_answer(Instant now);
    ClusterResult<bool> await_survey(Instant now);
    [[nodiscard]] IngressMember* choose_member();
    ClusterResult<bool> send_connect(IngressMember& member);

    void on_message(std::span<const std::byte> message);
    void on_event(const sbe::Decoder<cluster::SessionEvent>& event, std::span<const std::byte> rest);
    void on_notice(std::span<const std::byte> bytes);
    void on_redirect(const sbe::Decoder<cluster::SessionEvent>& event);
    void on_challenge(const sbe::Decoder<cluster::Challenge>& challenge);
    void give_up(ClusterError error) { failure_ = std::move(error); }

    Client& client_;
    ClusterClientOptions options_;
    std::unique_ptr<Ingress> ingress_;
    Step step_ = Step::kSubscription;
    connecting::ReplyStream egress_;
    std::unique_ptr<connecting::Caller> caller_;  ///< from the first step on

    IngressMember* asked_ = nullptr;        ///< the last request went to this member
    std::optional<std::int32_t> redirect_;  ///< a member named this one as the leader
    std::size_t turn_ = 0;                  ///< this member is asked next if no leader is known
    bool was_redirected_ = false;
    Instant ask_again_at_{};
    /// Holds all requests, since a slow member may still answer. If answers contradict, the last request
    /// counts.
    std::map<std::int64_t, IngressMember*> requests_;
    SessionOpening opened_;
    const std::shared_ptr<KnownMembers> known_ = std::make_shared<KnownMembers>();
    std::optional<Visitor> visitor_;
    VisitId hello_ = 0;
    std::string turned_away_;  ///< why a member has last closed the request
    std::optional<ClusterError> failure_;
};

}  // namespace fulmar::cluster_client
