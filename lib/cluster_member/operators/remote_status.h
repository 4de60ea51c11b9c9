/// Serves operators over the network: it answers status requests, and receives admins' commands.
///
/// Every member answers, even while the cluster has no leader. The operator's tool logs in like a client, but
/// opens no session, so a question writes nothing into the log. Requests come on a stream of their own, so
/// they do not queue behind clients' messages.
/// threads: the member's thread.
/// errors: error() is permanent.
/// bounds: kVisitorsMax tools at a time. A further tool gets no answer, and asks again.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster_member/egress.h"
#include "cluster_member/operators/operator_answers.h"
#include "cluster_member/operators/operator_commands.h"
#include "cluster_member/options.h"
#include "cluster_member/requests/visit_login.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class RemoteStatus {
  public:
    static constexpr std::size_t kVisitorsMax = 64;
    /// A tool has a stream of its own, so more on one image are a flood, which must not take all places.
    static constexpr std::ptrdiff_t kVisitorsOfImageMax = 4;

    /// All four outlive this object.
    RemoteStatus(
        const MemberOptions& options, Client& client, OperatorAnswers& answers, OperatorCommands& commands);

    int poll(Instant now, OperatorHandler& handler);
    /// Returns false if no visitor waits for this command.
    [[nodiscard]] bool on_outcome(std::int64_t correlation_id, const CommandOutcome& outcome);
    [[nodiscard]] bool is_open() const { return requests_.is_open(); }
    [[nodiscard]] const std::optional<Error>& error() const { return requests_.error(); }

  private:
    struct Question {
        std::int64_t correlation_id = 0;
        std::int64_t challenge_id = 0;
        OperatorVerb verb = OperatorVerb::kStatus;
        std::int32_t member_id = 0;
        std::vector<std::byte> credentials;
        std::vector<std::byte> address_request;  ///< the SeatWanted that follows a command, if any
        std::string role_refusal;                ///< It is empty if its peer may ask this.
    };
    struct Given {
        std::int64_t correlation_id = 0;
        std::int64_t own_id = 0;  ///< It differs from the ids of all tools on this member's driver.
    };
    /// One run of a tool. It has at most one question open.
    struct Visitor {
        std::string channel;  ///< It names the peer too.
        std::unique_ptr<Egress> egress;
        std::int64_t image_id = 0;
        Instant heard{};
        std::optional<Question> question{};
        Login login{};
        std::optional<Given> given{};  ///< its latest command
    };

    void take(const sbe::Decoder<RemoteRequest>& request, std::span<const std::byte> message,
        const Image& image, Instant now);
    void answer(Visitor& visitor, const Question& question, Instant now, OperatorHandler& handler);
    void give(Visitor& visitor, const Question& question, std::span<const std::byte> principal, Instant now,
        OperatorHandler& handler);
    /// Returns the visitor's principal. If it is not accepted, it has been told why.
    [[nodiscard]] std::optional<std::vector<std::byte>> log_in(
        Visitor& visitor, const Question& question, Instant now);

    const MemberOptions& options_;
    Client& client_;
    OperatorAnswers& answers_;
    OperatorCommands& commands_;
    SubscriptionGroup requests_;
    std::vector<Visitor> visitors_;
    std::int64_t logins_ = 0;  // Their ids are positive, and those of clients' logins are negative.
};

}  // namespace fulmar::cluster
