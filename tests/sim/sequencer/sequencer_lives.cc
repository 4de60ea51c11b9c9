#include "tests/sim/sequencer/sequencer_lives.h"

#include <algorithm>
#include <array>
#include <utility>

namespace fulmar::sim {

GatewayLife::GatewayLife(Client& client, Options options, std::uint64_t seed, SequencerOracle& oracle)
    : options_(std::move(options)), oracle_(oracle), draws_(seed, 41), core_(client, options_.gateway) {}

std::string GatewayLife::end() const {
    return core_.error() ? core_.error()->message : "";
}

int GatewayLife::poll(Instant now) {
    if (!is_begun_) {
        is_begun_ = witness_.begin(now);
        return is_begun_ ? 1 : 0;
    }
    if (!is_stopping_ && now >= next_send_) {
        next_send_ = now + options_.pause;
        // Many at once are in batches that replicas answer in batches of their own.
        for (std::int64_t left = draws_.chance(0.05) ? draws_.between(2, 40) : 1; left > 0; --left) {
            send();
        }
    }
    const int work = witness_.poll(now, [this](const Sequenced& message) { on_message(message); });
    if (const auto& opening = core_.writer().opening()) {
        oracle_.on_forgotten(
            options_.gateway.name, opening->id, opening->epoch, sent_ - core_.open_messages());
    }
    return work;
}

void GatewayLife::send() {
    std::vector<std::byte> message(1 + draws_.below(options_.length_max));
    for (std::byte& byte : message) {
        byte = static_cast<std::byte>(draws_.next());
    }
    const auto& opening = *core_.writer().opening();
    if (core_.send(message)) {
        oracle_.on_sent(opening.id, opening.epoch, ++sent_, message);
    }
}

void GatewayLife::on_message(const Sequenced& message) {
    oracle_.on_message(options_.gateway.name, message);
    const SourceId own = core_.writer().opening()->id;
    heard_ += message.from == own ? 1 : 0;
    if (message.from == own) {
        oracle_.on_confirmed(message, core_.writer().opening()->epoch);
    }
    const bool is_answer = message.to == own && message.answers != 0;
    answered_ += is_answer || message.is_refused ? 1 : 0;
}

std::string GatewayLife::missing() const {
    if (!is_begun_) {
        return "it is not open";
    }
    if (heard_ == sent_ && answered_ == sent_ && core_.open_messages() == 0) {
        return "";
    }
    return "of its " + std::to_string(sent_) + " messages it has read " + std::to_string(heard_) + " and " +
           std::to_string(answered_) + " answers, and it keeps " + std::to_string(core_.open_messages());
}

ReplicaLife::ReplicaLife(Client& client, const std::string& who, FollowerOptions options,
    SnapshotShelf::Files& files, std::uint64_t differs_from, SequencerOracle& oracle,
    sequencer::VersionRange build)
    : files_(files),
      oracle_(oracle),
      engine_(who, differs_from, build.oldest, oracle),
      core_(client, std::move(options), std::make_unique<SnapshotShelf>(files)) {
    core_.add("engine", build.newest, engine_);
    if (core_.services().options.is_eager) {
        engine_.be_eager([this, who] { oracle_.on_snapshot(who, core_.services().host.position()); });
    }
}

int ReplicaLife::poll(Instant now) {
    const int work = core_.poll(now);
    engine_.confirm(core_.services().committed_index());
    if (core_.services().host.position() > oracle_.committed()) {
        oracle_.on_read_ahead();
    }
    if (!has_loaded_ && core_.origin("engine").starts_with("the snapshot")) {
        has_loaded_ = true;
        ++files_.loaded;
    }
    return work;
}

ObserverLife::ObserverLife(Client& client, std::string who, const sequencer::FeedReader::Options& options,
    std::size_t entry, std::uint64_t seed, SequencerOracle& oracle)
    : who_(std::move(who)), oracle_(oracle), entry_(entry), feed_(client, options, seed) {}

int ObserverLife::poll(Instant now) {
    constexpr int kMessagesMax = 64;
    return feed_.poll(
        now,
        [this](std::span<const std::byte> message, std::int64_t position) {
            oracle_.on_log(who_, entry_++, message, position);
            return true;
        },
        kMessagesMax);
}

}  // namespace fulmar::sim
