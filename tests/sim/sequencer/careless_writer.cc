#include "tests/sim/sequencer/careless_writer.h"

#include <array>
#include <utility>

#include "fulmar/sbe/dispatch.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/order/batch.h"

namespace fulmar::sim {
namespace {

constexpr Duration kSayAgain = milliseconds(30);

}  // namespace

struct CarelessLife::Receiver {
    CarelessLife* life;

    void operator()(const sbe::Decoder<sequencer::OpenAnswer>& answer) const {
        if (answer.get<"openId">() == life->open_id_ && life->epoch_ == 0) {
            life->source_ = answer.get<"source">();
            life->epoch_ = answer.get<"epoch">();
            life->say_at_ = {};
        }
    }
    void operator()(const sbe::Decoder<sequencer::Progress>& progress) const {
        if (life->epoch_ == 0 || progress.get<"source">() != life->source_) {
            return;
        }
        if (progress.get<"epoch">() != life->epoch_) {
            life->end_ = "another one has its name";
        } else if (progress.get<"sequenced">() >= life->numbers_) {
            life->batch_.clear();
        }
    }
};

CarelessLife::CarelessLife(Client& client, std::string name, const SequencerOptions& options,
    std::uint64_t seed, SequencerOracle& oracle)
    : name_(std::move(name)), oracle_(oracle), draws_(seed, 47), open_id_(draws_.next() | 1) {
    ClusterClientOptions session;
    session.ingress_endpoints = options.members;
    session.egress_channel = options.channel;
    session.message_timeout = options.connect_timeout;
    auto connector = cluster_client::Connector::create(client, session);
    connector ? void(connector_ = std::move(*connector)) : void(end_ = connector.error().message);
}

int CarelessLife::poll(Instant now) {
    if (session_ == nullptr) {
        connect();
        return 0;
    }
    const int work = session_->poll(now);
    if (!session_->is_open()) {
        end_ = session_->error()->message;
        return work;
    }
    if (epoch_ != 0 && batch_.empty() && !is_stopping_) {
        make_batch();
        say_at_ = now + milliseconds(draws_.between(0, 10));
    }
    if (now < say_at_ || is_done()) {
        return work;
    }
    say_at_ = now + kSayAgain;
    if (epoch_ == 0) {
        ask();
    } else {
        const std::span<const std::byte> bytes = batch_;
        (void)session_->offer_as_is({&bytes, 1});
    }
    return work + 1;
}

void CarelessLife::connect() {
    auto session = connector_->poll();
    if (!session) {
        end_ = session.error().message;
    } else if (*session != nullptr) {
        session_ = std::move(*session);
        session_->set_companion(this);
    }
}

void CarelessLife::on_message(std::span<const std::byte> message) {
    (void)sbe::dispatch<sbe::Messages<sequencer::OpenAnswer, sequencer::Progress>>(message, Receiver{this});
}

void CarelessLife::ask() {
    std::array<std::byte, sbe::encoded_length<sequencer::Opened> + 64> buffer;
    sbe::Encoder<sequencer::Opened> opening(buffer);
    opening.set<"clusterSessionId">(session_->id())
        .set<"openId">(open_id_)
        .set<"kind">(sequencer::SourceKind::kGateway);
    opening.data<"name">(name_);
    const std::span<const std::byte> bytes = *opening.finish();
    (void)session_->offer_as_is({&bytes, 1});
}

void CarelessLife::make_batch() {
    constexpr std::size_t kLengthMax = 1'000;
    sequencer::BatchBuilder builder(kLengthMax);
    const std::uint64_t first = numbers_ + 1;
    for (std::int64_t left = draws_.between(1, 4); left > 0; --left) {
        const std::array<std::byte, 12> message{static_cast<std::byte>(draws_.next())};
        if (builder.add(message, kEverybody, 0)) {
            oracle_.on_sent(source_, epoch_, ++numbers_, message);
        }
    }
    std::vector<std::byte> messages(builder.messages().begin(), builder.messages().end());
    std::uint16_t count = builder.count();
    if (draws_.chance(0.3)) {
        spoil(messages, count);
    }
    batch_.resize(sequencer::kBatchHeader);
    sbe::Encoder<sequencer::BatchRequest> head(batch_);
    head.set<"clusterSessionId">(session_->id())
        .set<"sequence">(first)
        .set<"source">(source_)
        .set<"count">(count)
        .set<"epoch">(epoch_);
    (void)head.finish();
    batch_.insert(batch_.end(), messages.begin(), messages.end());
}

void CarelessLife::spoil(std::vector<std::byte>& messages, std::uint16_t& count) {
    constexpr std::size_t kFlagsAt = 3;
    switch (draws_.below(4)) {
        case 0: messages.resize(messages.size() - sequencer::kMessageAlignment); break;
        case 1: messages.resize(messages.size() + sequencer::kMessageAlignment); break;
        case 2: messages[kFlagsAt] = std::byte{1}; break;  // one that nobody knows
        default:
            ++count;
            oracle_.on_sent(source_, epoch_, ++numbers_, {});
            break;
    }
}

}  // namespace fulmar::sim
