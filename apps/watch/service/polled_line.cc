#include "apps/watch/service/polled_line.h"

#include <algorithm>

#include "operator_client/calls.h"
#include "operator_client/remote_connection.h"

namespace fulmar::watch {
namespace {

/// The tool waits as long for an answer.
constexpr Duration kAnswerTimeout = seconds(5);
/// A question that takes longer keeps no thread busy for that long.
constexpr Duration kBusyPerQuestionMax = milliseconds(10);

}  // namespace

CallResult<std::unique_ptr<PolledLine>> PolledLine::open(const std::string& dir, std::stop_token stop) {
    auto line = std::make_unique<PolledLine>(std::move(stop));
    FULMAR_TRY_VOID(line->connect(dir));
    return line;
}

/// It uses none of the client's waiting functions, since the stop token could not end those.
CallResult<Done> PolledLine::connect(const std::string& dir) {
    ClientOptions options;
    options.dir = dir;
    options.name = "fulmar-view";
    options.own_thread = false;
    FULMAR_TRY(client, Client::try_connect(std::move(options), {&memory_map_, &clock_}));
    client_ = std::move(client);
    waiter_ = std::make_unique<Waiter>(*client_);
    // A suspended `fulmar top` must not hold up the answers to other tools.
    const std::string untethered = std::string(cluster::kOperatorChannel) + "|tether=false";
    FULMAR_TRY(answers_id, client_->async_add_subscription(untethered, cluster::kOperatorAnswerStream));
    FULMAR_TRY(requests_id,
        client_->async_add_exclusive_publication(cluster::kOperatorChannel, cluster::kOperatorRequestStream));
    operator_client::LocalConnection::Streams streams;
    const Instant deadline = clock_.now() + kAnswerTimeout;
    while (streams.answers == nullptr || streams.requests == nullptr) {
        if (clock_.now() > deadline) {
            return Unexpected{operator_client::no_member_in(dir)};
        }
        FULMAR_TRY_VOID(idle(deadline));
        if (streams.answers == nullptr) {
            FULMAR_TRY(answers, client_->find_subscription(answers_id));
            streams.answers = std::move(answers);
        }
        if (streams.requests == nullptr) {
            FULMAR_TRY(requests, client_->find_exclusive_publication(requests_id));
            streams.requests = std::move(requests);
        }
    }
    // It gives no commands, so it needs no author.
    connection_ = std::make_unique<operator_client::LocalConnection>(
        *client_, std::move(streams), operator_client::LocalConnection::Author(), kAnswerTimeout);
    return Done{};
}

CallResult<operator_client::AnswerBytes> PolledLine::ask(const sequencer::StatusQuestion& question) {
    operator_client::RequestCall call(*connection_, operator_client::request_for(question));
    const Instant began = clock_.now();
    for (;;) {
        FULMAR_TRY(answer, call.poll(clock_.now()));
        if (answer) {
            waiter_->idle(1);
            busy_ = busy_ + std::min(clock_.now() - began, kBusyPerQuestionMax);
            return *std::move(answer);
        }
        FULMAR_TRY_VOID(idle(Instant::never()));
    }
}

CallResult<Done> PolledLine::turn_to_leader(ClusterClientOptions options) {
    options.message_timeout = kAnswerTimeout;
    FULMAR_TRY(remote, operator_client::RemoteConnection::create(*client_, std::move(options), {}));
    for (;;) {
        FULMAR_TRY(is_connected, remote->connect(clock_.now()));
        if (is_connected) {
            connection_ = std::move(remote);
            return Done{};
        }
        FULMAR_TRY_VOID(idle(Instant::never()));
    }
}

bool PolledLine::pause(Duration length) {
    for (const Instant end = clock_.now() + length; clock_.now() < end;) {
        if (!connection_->poll(clock_.now()) || !idle(end)) {
            return false;
        }
    }
    return true;
}

CallResult<Done> PolledLine::idle(Instant deadline) {
    if (stop_.stop_requested() || client_->is_closed()) {
        return Unexpected{operator_client::no_member_in(client_->dir())};
    }
    waiter_->idle(client_->poll(), deadline);
    return Done{};
}

}  // namespace fulmar::watch
