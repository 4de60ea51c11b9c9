#include "cluster_member/operator_desk.h"

#include "client/offer_again.h"

namespace fulmar::cluster {
namespace {

constexpr int kRequestsMax = 4;
/// A tool that has missed its answer has to ask again.
constexpr std::size_t kUnsentAnswersMax = 16;
/// All tools share the stream of answers. One that only watches is untethered, and soon left behind.
constexpr const char* kDropsIdleViewers =
    "|untethered-window-limit-timeout=200ms|untethered-linger-timeout=200ms|untethered-resting-timeout=200ms";

}  // namespace

OperatorDesk::OperatorDesk(Client& client, const raft::Node& node, const Parts& parts)
    : encoder_(parts.layer),
      commands_(parts,
          [this](std::int64_t correlation_id, const CommandOutcome& outcome) {
              if (!server_.on_outcome(correlation_id, outcome)) {
                  send(encoder_.outcome(correlation_id, outcome));
              }
          }),
      questions_(node, parts.links, encoder_, [this](std::span<const std::byte> answer) { send(answer); }),
      server_(parts.options, client, encoder_, commands_) {
    check(requests_.ask(client, kOperatorChannel, kOperatorRequestStream));
    check(answers_.ask(client, std::string(kOperatorChannel) + kDropsIdleViewers, kOperatorAnswerStream));
}

void OperatorDesk::check(const Status& status) {
    if (!status && !error_) {
        error_ = status.error();
    }
}

int OperatorDesk::poll(Instant now, OperatorHandler& handler) {
    if (!is_listening()) {
        check(requests_.look());
        check(answers_.look());
        return 0;
    }
    int work = unsent_.empty() ? 0 : send_unsent();
    const auto on_request = [&](std::span<const std::byte> message, const Header& /*header*/) {
        take(message, now, handler);
    };
    for (int left = kRequestsMax;
         answer_waiting(now, handler) && left > 0 && requests_->poll(on_request, 1) > 0; --left) {
        ++work;
    }
    return work + commands_.poll(now, handler) + questions_.poll(now, handler) + server_.poll(now, handler);
}

void OperatorDesk::take(std::span<const std::byte> message, Instant now, OperatorHandler& handler) {
    const auto request = sbe::Decoder<OperatorRequest>::decode(message);
    if (!request || !is_question(request->get<"verb">())) {
        return commands_.take(message, now, handler);
    }
    const OperatorQuestion question{
        request->get<"verb">(), request->get<"correlationId">(), request->get<"memberId">()};
    const bool is_for_leader =
        sbe::Decoder<ForLeader>::decode(message.subspan(request->encoded_length())).has_value();
    if (!is_for_leader || !questions_.take(question)) {
        waiting_ = question;
    }
}

bool OperatorDesk::answer_waiting(Instant now, OperatorHandler& handler) {
    if (waiting_ && OperatorAnswers::prepare(handler, waiting_->verb, waiting_->argument)) {
        send(encoder_.status(handler, *waiting_, now));
        waiting_.reset();
    }
    return !waiting_;
}

void OperatorDesk::send(std::span<const std::byte> answer) {
    if (answers_ == nullptr || (unsent_.empty() && offer(answer))) {
        return;
    }
    if (unsent_.size() == kUnsentAnswersMax) {
        unsent_.pop_front();
    }
    unsent_.emplace_back(answer.begin(), answer.end());
}

bool OperatorDesk::offer(std::span<const std::byte> answer) {
    return client::offer_again([&] { return answers_->offer(answer); }).is_ok() || !answers_->is_connected();
}

int OperatorDesk::send_unsent() {
    int sent = 0;
    for (; !unsent_.empty() && offer(unsent_.front()); ++sent) {
        unsent_.pop_front();
    }
    return sent;
}

}  // namespace fulmar::cluster
