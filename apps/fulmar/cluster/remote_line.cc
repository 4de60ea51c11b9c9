#include "apps/fulmar/cluster/remote_line.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <tuple>
#include <utility>

#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/stream_options.h"
#include "cluster/tagged_request.h"
#include "cluster_client/ingress.h"
#include "connecting/caller.h"
#include "connecting/connector.h"
#include "connecting/links.h"
#include "connecting/reply_stream.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cli {

namespace {

using cluster::OperatorVerb;
using cluster_client::IngressMember;

/// A member that restarts, or that has too many visitors, loses a request.
constexpr Duration kAskAgainAfter = seconds(1);
/// After the first answer, the leader has this long to answer too.
constexpr Duration kFindLeaderTimeout = seconds(2);
/// A member that takes clients for this long, but no questions, is of an older version.
constexpr Duration kOlderAfter = seconds(2);
constexpr std::int32_t kQuestionTermLength = 64 * 1024;

class RemoteLine final : public MemberLine {
  public:
    RemoteLine(ToolClient client, ClusterClientOptions options, config::ChannelUri channel, std::string reach)
        : MemberLine(options.message_timeout),
          reach_(std::move(reach)),
          client_(std::move(client)),
          options_(std::move(options)),
          caller_(*client_, connecting::to_members(*client_, std::move(channel))),
          answers_(caller_.channel_to_subscribe(), cluster::kOperatorAnswerStream,
              [this](std::span<const std::byte> answer) { on_answer(answer); }) {}

    [[nodiscard]] Status open_streams();
    [[nodiscard]] Status choose_member();
    [[nodiscard]] Status turn_to(std::int32_t member) override;
    [[nodiscard]] std::string with_reach(std::string advice) const override {
        return config::with_members(std::move(advice), reach_);
    }
    [[nodiscard]] std::string link_refusal() const override {
        return connecting::refusal_during(*client_, options_.message_timeout);
    }
    [[nodiscard]] Instant now() const override { return client_->now(); }

  private:
    struct Question {
        OperatorVerb verb = OperatorVerb::kStatus;
        std::int32_t about = -1;
        std::vector<std::byte> rest{};  ///< follows the request
        std::optional<std::int64_t> correlation_id{};
        Instant ask_at{};
        std::int64_t challenge_id = 0;
        std::vector<std::byte> response{};  ///< to that challenge
        std::optional<std::vector<std::byte>> answer{};
    };

    [[nodiscard]] Result<std::vector<std::byte>> ask_with(
        OperatorVerb verb, std::int32_t member, std::span<const std::byte> rest) override;
    /// Sends the questions that are due, and takes the answers that have come.
    [[nodiscard]] Status poll(Instant now);
    [[nodiscard]] Status send(IngressMember& member, Question& question, Instant now);
    void on_answer(std::span<const std::byte> answer);
    /// Returns the statuses that have come, and learns the members that they name.
    [[nodiscard]] Result<std::map<std::int32_t, MemberStatus>> statuses();
    /// Returns whether some member has long been taking clients while none takes questions.
    [[nodiscard]] bool are_members_older(Instant now);
    [[nodiscard]] bool takes_questions() const { return is_any_connected(*members_); }
    [[nodiscard]] static bool is_any_connected(const cluster_client::Ingress& streams) {
        return std::ranges::any_of(streams.members(), [](const auto& each) { return each->is_connected(); });
    }
    [[nodiscard]] Unexpected<Error> explain_silence() const;

    const std::string reach_;
    ToolClient client_;
    ClusterClientOptions options_;
    connecting::Caller caller_;
    connecting::ReplyStream answers_;
    std::string endpoint_;  // of answers_
    std::unique_ptr<cluster_client::Ingress> members_;
    std::unique_ptr<cluster_client::Ingress> probes_;  // Clients' streams, on which nothing is sent.
    std::optional<Instant> probes_connected_at_;
    std::map<std::int32_t, Question> questions_;  // by member
    std::int32_t chosen_ = -1;
    std::optional<Error> failure_;
};

Status RemoteLine::open_streams() {
    options_.term_length = kQuestionTermLength;
    ClusterClientOptions questions = options_;
    questions.ingress_stream_id = cluster::kOperatorRequestStream;
    FULMAR_TRY(members, cluster_client::Ingress::create(*client_, questions));
    members_ = std::move(members);
    FULMAR_TRY(probes, cluster_client::Ingress::create(*client_, options_));
    probes_ = std::move(probes);
    Waiter waiter(*client_);
    for (const Instant end = client_->now() + options_.message_timeout;;) {
        FULMAR_TRY(is_there, answers_.await_subscription(*client_));
        FULMAR_TRY(is_known, is_there ? caller_.await_address(answers_.subscription()) : Result<bool>(false));
        if (is_known) {
            break;
        }
        if (client_->now() > end || !await_news(waiter)) {
            return fail(
                ErrorCode::kGeneric, "the driver has not opened --channel in time: see `fulmar errors`");
        }
    }
    endpoint_ = caller_.endpoint();
    if (endpoint_.empty()) {
        return fail(ErrorCode::kInvalidChannel, "--channel has no endpoint: give aeron:udp?endpoint=HOST:0");
    }
    return Done{};
}

Status RemoteLine::poll(Instant now) {
    members_->poll(now);
    if (const std::string trouble = members_->trouble(); !trouble.empty()) {
        return fail(ErrorCode::kGeneric, "no address of --members can be used: " + trouble);
    }
    for (auto& [id, question] : questions_) {
        IngressMember* member = members_->find(id);
        if (!question.answer && now >= question.ask_at && member != nullptr && member->is_connected()) {
            FULMAR_TRY_VOID(send(*member, question, now));
        }
    }
    while (answers_.poll() > 0) {
    }
    const bool is_waiting = std::ranges::any_of(questions_, [this](const auto& asked) {
        const IngressMember* member = members_->find(asked.first);
        return !asked.second.answer && member != nullptr && member->is_connected();
    });
    members_->poll_calls(caller_, answers_.subscription(), now, is_waiting);
    return failure_ ? Status(Unexpected{*failure_}) : Done{};
}

Status RemoteLine::send(IngressMember& member, Question& question, Instant now) {
    const std::vector<std::byte> credentials = question.challenge_id != 0     ? question.response
                                               : options_.credentials.initial ? options_.credentials.initial()
                                                                              : std::vector<std::byte>();
    std::vector<std::byte> buffer(
        sbe::encoded_length<cluster::RemoteRequest> + endpoint_.size() + credentials.size());
    if (std::cmp_greater(buffer.size() + sizeof(std::int64_t) + question.rest.size(),
            member.publication->max_payload_length())) {
        return fail(ErrorCode::kGeneric, "the credentials do not fit into one packet: use a shorter secret");
    }
    question.correlation_id = question.correlation_id.value_or(client_->next_correlation_id());
    sbe::Encoder<cluster::RemoteRequest> request(buffer);
    request.set<"correlationId">(*question.correlation_id)
        .set<"challengeId">(question.challenge_id)
        .set<"memberId">(question.about)
        .set<"verb">(question.verb);
    request.data<"endpoint">(endpoint_);
    request.data<"credentials">(std::span<const std::byte>(credentials));
    auto tagged = cluster::with_call_tag<cluster::RemoteRequest>(*request.finish(), caller_.tag());
    tagged.insert(tagged.end(), question.rest.begin(), question.rest.end());
    if (member.publication->offer(std::span<const std::byte>(tagged)).is_ok()) {
        // A command whose answer is late may have been carried out.
        question.ask_at = cluster::is_question(question.verb) ? now + kAskAgainAfter : Instant::never();
        question.challenge_id = 0;  // A repetition logs in from the beginning.
    }
    return Done{};
}

void RemoteLine::on_answer(std::span<const std::byte> answer) {
    const auto asked = std::ranges::find_if(questions_,
        [id = correlation_of(answer)](const auto& each) { return id && each.second.correlation_id == id; });
    if (asked == questions_.end()) {
        return;
    }
    Question& question = asked->second;
    const auto challenge = sbe::Decoder<cluster::LoginChallenge>::decode(answer);
    if (!challenge) {
        question.answer.emplace(answer.begin(), answer.end());
    } else if (options_.credentials.on_challenge) {
        question.challenge_id = challenge->get<"challengeId">();
        question.response = options_.credentials.on_challenge(challenge->data<"challenge">());
        question.ask_at = {};
    } else {
        failure_ = {ErrorCode::kGeneric,
            "the members ask for more credentials: add the response as the third word of --credentials-file"};
    }
}

Result<std::map<std::int32_t, MemberStatus>> RemoteLine::statuses() {
    std::map<std::int32_t, MemberStatus> found;
    for (const auto& [id, question] : questions_) {
        if (question.answer) {
            FULMAR_TRY(status, MemberStatus::read(*question.answer));
            for (const auto member : status->group<"members">()) {
                // A member without an address is refused, and stays unknown.
                (void)members_->learn(fmt::format("{}={}", member.get<"id">(), member.data<"ingress">()));
            }
            found.emplace(id, std::move(status));
        }
    }
    return found;
}

bool RemoteLine::are_members_older(Instant now) {
    probes_->poll(now);
    if (takes_questions() || !is_any_connected(*probes_)) {
        probes_connected_at_.reset();
        return false;
    }
    probes_connected_at_ = probes_connected_at_.value_or(now);
    return now - *probes_connected_at_ >= kOlderAfter;
}

Unexpected<Error> RemoteLine::explain_silence() const {
    if (stop_requested()) {
        return fail(ErrorCode::kGeneric, "interrupted");
    }
    const std::string refusal = link_refusal();
    if (takes_questions()) {
        return fail(ErrorCode::kGeneric,
            "no answer came to " + endpoint_ +
                ": give --channel an address of this machine that the members reach" + refusal);
    }
    if (is_any_connected(*probes_)) {
        return fail(ErrorCode::kNotSupported,
            "the members are of an older version, which reports its status only through its directory: "
            "run the command on a member's machine, without --members and with its `driver-dir` as --dir");
    }
    return fail(ErrorCode::kGeneric,
        "no member answers at " + options_.ingress_endpoints +
            (refusal.empty()
                    ? ": start the members, or correct --members; if they run, they are stopped or busy in a service's handler, so try a longer --timeout"
                    : refusal));
}

Status RemoteLine::choose_member() {
    const auto rank = [](const auto& each) {
        const MemberStatus& status = each.second;
        return std::tuple(status->get<"term">(), status->get<"isServing">(),
            status->get<"role">() == cluster::StatusRole::kLeader, status->get<"endPosition">());
    };
    const Instant begin = client_->now();
    Instant end = begin + options_.message_timeout;
    Waiter waiter(*client_);
    for (;;) {
        const Instant now = client_->now();
        for (const auto& member : members_->members()) {
            questions_.try_emplace(member->id);
        }
        FULMAR_TRY_VOID(poll(now));
        FULMAR_TRY(found, statuses());
        const bool is_over = now > end || !await_news(waiter);
        if (found.empty()) {
            // Most runs are answered before it is worth opening the probes.
            if (is_over || (now - begin > kAskAgainAfter / 4 && are_members_older(now))) {
                return explain_silence();
            }
            continue;
        }
        end = std::min(end, now + kFindLeaderTimeout);
        const auto& [id, best] = *std::ranges::max_element(found, {}, rank);
        if (is_over || best->get<"isServing">() != 0 || found.size() == members_->members().size()) {
            chosen_ = id;
            return Done{};
        }
    }
}

Status RemoteLine::turn_to(std::int32_t member) {
    if (members_->find(member) == nullptr) {
        return fail(ErrorCode::kGeneric,
            with_reach(
                fmt::format("there is no member {}: `fulmar cluster status` lists the members", member)));
    }
    const std::int32_t former = std::exchange(chosen_, member);
    if (const auto own = status(); own && (*own)->get<"memberId">() == member) {
        return Done{};
    }
    chosen_ = former;
    return fail(ErrorCode::kGeneric,
        with_reach(fmt::format(
            "member {} does not answer: `fulmar cluster status` shows whether it runs, and where", member)));
}

Result<std::vector<std::byte>> RemoteLine::ask_with(
    OperatorVerb verb, std::int32_t member, std::span<const std::byte> rest) {
    questions_ = {{chosen_, Question{verb, member, {rest.begin(), rest.end()}}}};
    Waiter waiter(*client_);
    for (const Instant end = client_->now() + options_.message_timeout;;) {
        FULMAR_TRY_VOID(poll(client_->now()));
        if (auto& answer = questions_[chosen_].answer) {
            return *std::move(answer);
        }
        if (client_->now() > end || !await_news(waiter)) {
            return cluster::is_question(verb)
                       ? fail(ErrorCode::kGeneric, fmt::format("member {} has stopped answering: try again{}",
                                                       chosen_, link_refusal()))
                       : no_outcome();
        }
    }
}

}  // namespace

Result<std::unique_ptr<MemberLine>> open_remote_line(
    const Common& common, std::string_view verb, const MemberLogin& login) {
    FULMAR_TRY(client, ToolClient::open(common, verb));
    FULMAR_TRY(options, login.session_options(*client, fmt::format("fulmar-{}", verb)));
    FULMAR_TRY(channel, connecting::session_channel("--channel", options.egress_channel));
    auto line = std::make_unique<RemoteLine>(
        std::move(client), std::move(options), std::move(channel), login.as_options());
    FULMAR_TRY_VOID(line->open_streams());
    FULMAR_TRY_VOID(line->choose_member());
    return std::unique_ptr<MemberLine>(std::move(line));
}

}  // namespace fulmar::cli
