#include "tests/lab/kv_client.h"

#include <charconv>
#include <optional>

#include "cluster_client/connector.h"

namespace fulmar::lab {
namespace {

using history::Operation;
using history::OperationKind;

std::optional<std::int64_t> number(std::string_view text) {
    std::int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

}  // namespace

std::string ledger_key(std::int64_t client) {
    return "client-" + std::to_string(client);
}

KvClient::KvClient(KvClientOptions options, Client& client, std::uint64_t seed, history::Recorder& history)
    : options_(std::move(options)),
      client_(client),
      history_(history),
      draws_(seed, 13),
      next_value_(options_.id * 1'000'000'000) {}

int KvClient::poll(Instant now, Instant wall) {
    wall_ = wall;
    if (cluster_ == nullptr) {
        connect();
        return 0;
    }
    int work = cluster_->poll(now);
    if (!cluster_->is_open()) {
        cluster_.reset();
        return work;
    }
    while (!is_stopping_ && now >= next_ask_ && commands_.size() + questions_.size() < options_.in_flight) {
        ask();
        next_ask_ = now + options_.pause;
        ++work;
        if (options_.pause.ns > 0) {
            break;
        }
    }
    return work;
}

void KvClient::connect() {
    if (connecting_ == nullptr) {
        if (is_stopping_) {
            return;
        }
        ClusterClientOptions options = options_.connect();
        options.on_reply = [this](const ClusterReply& reply) { on_reply(reply, commands_); };
        options.on_answer = [this](const ClusterReply& reply) { on_reply(reply, questions_); };
        options.on_error = options_.on_error;
        auto connecting = cluster_client::async_connect(client_, std::move(options));
        if (!connecting) {
            return options_.on_error(connecting.error());
        }
        connecting_ = *std::move(connecting);
    }
    auto connected = connecting_->poll();
    if (!connected) {
        options_.on_error(connected.error());
        connecting_.reset();
    } else if (*connected != nullptr) {
        cluster_ = *std::move(connected);
        connecting_.reset();
        // What the session before left open has no answer.
        commands_.clear();
        questions_.clear();
        ++sessions_;
    }
}

void KvClient::ask() {
    Operation operation;
    operation.client = options_.id;
    operation.seq = ++next_seq_;
    operation.key = "k" + std::to_string(draws_.below(static_cast<std::uint64_t>(options_.keys)));
    std::string value;
    const double draw = draws_.unit() * (options_.only_questions ? options_.questions : 1);
    if (options_.keeps_ledger && draw >= 0.7 && draw < 0.825) {
        operation.key = ledger_key(options_.id);
    }
    kv::Request request{.key = operation.key};
    const bool is_question = draw < options_.questions;
    if (draw < 0.45) {
        operation.kind = OperationKind::kGet;
        request.operation = kv::Operation::kGet;
    } else if (draw < 0.7) {
        operation.kind = OperationKind::kPut;
        operation.value = ++next_value_;
        value = std::to_string(*operation.value);
        request.operation = kv::Operation::kPut;
        request.value = value;
    } else if (draw < 0.95) {
        operation.kind = OperationKind::kAdd;
        operation.delta = 1;
        request.operation = kv::Operation::kAdd;
        request.amount = 1;
    } else {
        operation.kind = OperationKind::kDelete;
        request.operation = kv::Operation::kDelete;
    }
    const auto bytes = kv::encode(request, buffer_);
    const SendResult sent = is_question ? cluster_->read(bytes) : cluster_->send(bytes);
    if (sent) {
        (is_question ? questions_ : commands_)[sent.number()] =
            history_.on_invoke(std::move(operation), wall_);
    }
}

void KvClient::on_reply(const ClusterReply& reply, Open& open) {
    const auto found = open.find(reply.number);
    if (found == open.end()) {
        return options_.on_violation("a reply to something that was not asked, or that was answered before");
    }
    const std::size_t index = found->second;
    open.erase(found);
    if (reply.outcome != ClusterOutcome::kOk) {
        ++unknown_;
        return;
    }
    const auto answer = kv::decode_reply(reply.bytes);
    if (!answer) {
        return options_.on_violation("the service answers what cannot be read");
    }
    const Operation& operation = history_.operations()[index];
    history::Value value = operation.value;
    if (operation.kind == OperationKind::kGet || operation.kind == OperationKind::kAdd) {
        value = answer->status == kv::Status::kMissing ? std::nullopt : number(answer->value);
    }
    ++answered_;
    history_.on_return(index, history::Outcome::kOk, value, wall_);
}

}  // namespace fulmar::lab
