/// A connection over the network to one member of a cluster (cluster_member/operators/remote_status.h).
/// threads: the client's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster_client/ingress.h"
#include "connecting/caller.h"
#include "connecting/reply_stream.h"
#include "operator_client/connection.h"

namespace fulmar::operator_client {

class RemoteConnection final : public Connection {
  public:
    /// The client outlives the connection. `options` are those of a session, although none is opened.
    /// errors: a channel or a member's address is not valid.
    [[nodiscard]] static Result<std::unique_ptr<RemoteConnection>> create(
        Client& client, ClusterClientOptions options, Reach reach);
    RemoteConnection(Client& client, ClusterClientOptions options, config::ChannelUri channel, Reach reach);

    /// Poll this until it is done, before the first request. It asks all members, and chooses the leader. If
    /// no leader answers, it chooses the member with the highest term and the longest log.
    /// After a leader's answer, the other members have `wait_for_others` to answer too.
    /// errors: no member answers, or they refuse the credentials.
    [[nodiscard]] CallProgress<Done> connect(Instant now, Duration wait_for_others = {});
    /// The statuses that connect() has chosen from, by member.
    [[nodiscard]] const std::map<std::int32_t, MemberStatus>& heard() const { return heard_; }

    /// The member that gets the requests.
    [[nodiscard]] std::int32_t chosen() const { return chosen_; }
    /// Sends later requests to this member. Returns false if its address is not known.
    bool choose(std::int32_t member);
    /// Returns a clause about a sealed link that was refused lately, or an empty text.
    [[nodiscard]] std::string link_refusal() const;

    void begin(const Request& request) override;
    [[nodiscard]] CallProgress<AnswerBytes> poll(Instant now) override;
    [[nodiscard]] bool may_have_arrived() const override { return true; }
    [[nodiscard]] CallError silence() const override;

  private:
    /// The open request to one member.
    struct Exchange {
        Request request;
        std::optional<std::int64_t> correlation_id{};
        Instant send_at{};
        std::int64_t challenge_id = 0;
        std::vector<std::byte> response{};  ///< to that challenge
        std::optional<AnswerBytes> answer{};
    };

    /// Returns true once the driver has chosen the address to which the members answer.
    [[nodiscard]] Result<bool> await_address();
    [[nodiscard]] CallProgress<Done> choose_best(Instant now, Duration wait_for_others);
    /// Sends the requests that are due, and takes the answers that have come.
    [[nodiscard]] Status poll_exchanges(Instant now);
    [[nodiscard]] Status send(cluster_client::IngressMember& member, Exchange& exchange, Instant now);
    void on_answer(std::span<const std::byte> answer);
    /// Returns the statuses that have come, and learns the members that they name.
    [[nodiscard]] Result<std::map<std::int32_t, MemberStatus>> statuses();
    [[nodiscard]] CallError why_nobody_answers() const;

    Client& client_;
    const ClusterClientOptions options_;
    connecting::Caller caller_;
    connecting::ReplyStream answers_;
    std::string endpoint_;  // of answers_
    std::unique_ptr<cluster_client::Ingress> members_;
    bool has_begun_ = false;
    Instant step_deadline_;                       // of the present step of connect()
    std::map<std::int32_t, Exchange> exchanges_;  // by member
    std::map<std::int32_t, MemberStatus> heard_;
    std::int32_t chosen_ = -1;
    std::optional<Error> failure_;
};

}  // namespace fulmar::operator_client
