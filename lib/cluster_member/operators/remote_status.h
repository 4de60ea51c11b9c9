/// Answers operators who ask for the status over the network.
///
/// Every member answers, also without a leader. A request logs in as a client does, but opens no session, so
/// it writes nothing into the log. Requests come on a stream of their own, and do not wait behind clients.
/// threads: the member's.  errors: error(), which stays.
/// bounds: kVisitorsMax tools at a time. Another one is not answered, and asks again.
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
#include "cluster_member/options.h"
#include "cluster_member/requests/visit_login.h"
#include "cluster_member/subscription_group.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cluster {

class RemoteStatus {
  public:
    static constexpr std::size_t kVisitorsMax = 64;

    /// All three outlive this object.
    RemoteStatus(const MemberOptions& options, Client& client, OperatorAnswers& answers);

    int poll(Instant now, OperatorHandler& handler);
    [[nodiscard]] bool is_open() const { return requests_.is_open(); }
    [[nodiscard]] const std::optional<Error>& error() const { return requests_.error(); }

  private:
    struct Question {
        std::int64_t correlation_id = 0;
        std::int64_t challenge_id = 0;
        OperatorVerb verb = OperatorVerb::kStatus;
        std::int32_t first = 0;
        std::vector<std::byte> credentials;
    };
    /// One run of a tool. It has at most one question open.
    struct Visitor {
        std::string channel;
        std::unique_ptr<Egress> egress;
        Instant heard{};
        std::optional<Question> question{};
        Login login{};
    };

    void take(const sbe::Decoder<RemoteRequest>& request, std::int64_t call_tag, Instant now);
    void answer(Visitor& visitor, const Question& question, Instant now, OperatorHandler& handler);
    /// Returns whether the visitor is accepted. If it is not, it has been told why.
    [[nodiscard]] bool log_in(Visitor& visitor, const Question& question, Instant now);

    const MemberOptions& options_;
    Client& client_;
    OperatorAnswers& answers_;
    SubscriptionGroup requests_;
    std::vector<Visitor> visitors_;
    std::int64_t logins_ = 0;  // Their ids are positive, and those of clients' logins are negative.
};

}  // namespace fulmar::cluster
