#include "operator_client/local_connection.h"

#include <algorithm>
#include <utility>

#include "fulmar/sbe/encoder.h"
#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::operator_client {
namespace {

constexpr int kAnswerFragmentsMax = 64;
/// A member drops an answer while another tool on its driver does not read the stream of answers.
constexpr Duration kRepeatQuestionAfter = seconds(1);

}  // namespace

CallError no_member_in(const std::string& dir) {
    return {CallCause::kSilence,
        "no member answers in " + dir +
            ": give --dir the `driver-dir` of a running fulmar-node; if one runs there, it is stopped or busy in a service's handler"};
}

LocalConnection::LocalConnection(Client& client, Streams streams, Author author, Duration timeout)
    : Connection(timeout, {.dir = client.dir()}),
      client_(client),
      streams_(std::move(streams)),
      author_(std::move(author)) {}

void LocalConnection::begin(const Request& request) {
    const std::int64_t correlation_id = client_.next_correlation_id();
    std::vector<std::byte> bytes(sbe::encoded_length<cluster::OperatorRequest> + request.rest.size());
    sbe::Encoder<cluster::OperatorRequest>(bytes)
        .set<"correlationId">(correlation_id)
        .set<"verb">(request.verb)
        .set<"memberId">(request.member_id);
    std::ranges::copy(request.rest, bytes.begin() + sbe::encoded_length<cluster::OperatorRequest>);
    if (!cluster::is_question(request.verb)) {
        append_author(bytes);
    }
    question_ = cluster::is_question(request.verb) ? bytes : std::vector<std::byte>();
    request_ = {correlation_id, std::move(bytes)};
}

void LocalConnection::begin_command(const sequencer::ControlCommand& command, Duration time_left) {
    const std::int64_t correlation_id = client_.next_correlation_id();
    command_ = {correlation_id, sequencer::encode_command(command, correlation_id, time_left)};
    append_author(command_.unsent);
    send(command_);
}

void LocalConnection::append_author(std::vector<std::byte>& command) const {
    const std::vector<std::byte> author = author_();
    command.insert(command.end(), author.begin(), author.end());
}

bool LocalConnection::send(Exchange& exchange) {
    if (!exchange.unsent.empty() && streams_.answers->is_connected() &&
        streams_.requests->offer(std::span<const std::byte>(exchange.unsent)).is_ok()) {
        exchange.unsent.clear();
    }
    return exchange.unsent.empty();
}

CallProgress<AnswerBytes> LocalConnection::poll(Instant now) {
    if (request_.unsent.empty() && now >= repeat_at_) {
        request_.unsent = question_;
    }
    if (send(command_) && !request_.unsent.empty() && send(request_)) {
        repeat_at_ = now + kRepeatQuestionAfter;
    }
    (void)streams_.answers->poll(assembler_, kAnswerFragmentsMax);
    if (request_.answer) {
        question_.clear();
    }
    return std::exchange(request_.answer, std::nullopt);
}

std::optional<AnswerBytes> LocalConnection::take_command_answer() {
    return std::exchange(command_.answer, std::nullopt);
}

/// The answers to all tools on this driver come on one stream.
void LocalConnection::OnAnswer::operator()(
    std::span<const std::byte> answer, const Header& /*header*/) const {
    const std::optional<std::int64_t> id = correlation_of(answer);
    for (Exchange* exchange : {&connection->request_, &connection->command_}) {
        if (id && exchange->correlation_id == id) {
            exchange->answer.emplace(answer.begin(), answer.end());
        }
    }
}

}  // namespace fulmar::operator_client
