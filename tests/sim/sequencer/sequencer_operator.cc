#include "tests/sim/sequencer/sequencer_operator.h"

#include <utility>

#include "sequencer/leader/control/operator_wire.h"

namespace fulmar::sim {

using sequencer::ControlVerb;

namespace {

/// The leader says itself when a command takes too long. Who hears nothing for so much longer gives it again.
constexpr Duration kControlAnswerTimeout = milliseconds(200);

}  // namespace

OperatorLife::OperatorLife(Client& client, const SequencerOptions& options, std::vector<std::string> replicas,
    std::uint64_t seed, SequencerOracle& oracle)
    : oracle_(oracle), replicas_(std::move(replicas)), draws_(seed, 59) {
    ClusterClientOptions session;
    session.ingress_endpoints = options.members;
    session.egress_channel = options.channel;
    session.message_timeout = options.connect_timeout;
    session.credentials.initial = [] {
        const auto name = std::as_bytes(std::span(kName));
        return std::vector<std::byte>(name.begin(), name.end());
    };
    auto connector = cluster_client::Connector::create(client, session);
    connector ? void(connector_ = std::move(*connector)) : void(end_ = connector.error().message);
}

void OperatorLife::stop() {
    const bool are_builds_alike = oracle_.options().differs_from == 0 && !oracle_.options().switches;
    if (!std::exchange(is_stopping_, true) && are_builds_alike && draws_.chance(0.3)) {
        last_snapshot_ = Last::kWanted;
    }
}

int OperatorLife::poll(Instant now) {
    if (session_ == nullptr) {
        auto session = connector_->poll();
        if (!session) {
            end_ = session.error().message;
        } else if (*session != nullptr) {
            session_ = std::move(*session);
            session_->set_companion(this);
        }
        return 0;
    }
    const int work = session_->poll(now);
    if (!session_->is_open()) {
        end_ = session_->error()->message;
        return work;
    }
    if (!is_asking_ && now >= next_) {
        begin(now);
    }
    if (is_asking_ && now >= give_up_at_) {
        oracle_.note("the operator was not answered");
        is_asking_ = false;
    }
    if (is_asking_ && !is_sent_) {
        send();
    }
    return work;
}

/// What is held is let go on after a while. Else it commands whoever there may be.
void OperatorLife::begin(Instant now) {
    next_ = now + milliseconds(draws_.between(5, 60));
    sequencer::ControlCommand command{.name = "engine"};
    last_snapshot_ = last_snapshot_ == Last::kWanted ? Last::kAsked : Last::kNone;
    if (oracle_.is_held() && (is_stopping_ || draws_.chance(0.3))) {
        command.verb = ControlVerb::kContinue;
    } else if (const std::uint64_t poison = oracle_.versions().poison(); poison != 0) {
        command.verb = ControlVerb::kSkip;
        command.index = poison;
    } else if (!is_stopping_ && oracle_.options().switches && draws_.chance(0.8)) {
        const bool cancels = oracle_.versions().is_handing_over() && draws_.chance(0.5);
        command.verb = cancels ? ControlVerb::kCancelSwitch : ControlVerb::kSwitch;
        command.version = oracle_.versions().active() == 1 ? 2 : 1;
    } else if (!is_stopping_ || awaits_snapshot()) {
        command.verb = !is_stopping_ && draws_.chance(0.5) ? ControlVerb::kPromote : ControlVerb::kSnapshot;
        command.replica = draws_.chance(0.3) ? "" : replicas_[draws_.below(replicas_.size())];
    } else {
        return;
    }
    command_ = {command, oracle_.committed()};
    timeout_ns_ = milliseconds(draws_.between(20, command.verb == ControlVerb::kSwitch ? 600 : 200)).ns;
    timeout_ns_ = awaits_snapshot() ? seconds(3).ns : timeout_ns_;
    give_up_at_ = now + nanoseconds(timeout_ns_) + kControlAnswerTimeout;
    ++number_;
    oracle_.note("the operator gives command " + std::to_string(static_cast<int>(command.verb)) + " to '" +
                 command.replica + "'");
    is_asking_ = true;
    is_sent_ = false;
}

void OperatorLife::send() {
    const std::vector<std::byte> request =
        sequencer::encode_session_command(command_.given, session_->id(), number_, nanoseconds(timeout_ns_));
    const std::span<const std::byte> bytes(request);
    is_sent_ = session_->offer_as_is({&bytes, 1}).is_ok();
}

void OperatorLife::on_message(std::span<const std::byte> message) {
    const auto answer = sbe::Decoder<sequencer::ControlAnswer>::decode(message);
    if (!answer || !is_asking_ || answer->get<"correlationId">() != number_) {
        return;
    }
    is_asking_ = false;
    const sequencer::ControlOutcome outcome =
        sequencer::decode_outcome(command_.given, answer->data<"refusal">());
    oracle_.note("the operator hears: " + outcome.refusal);
    if (outcome.refusal.empty()) {
        oracle_.on_done(command_);
    }
}

}  // namespace fulmar::sim
