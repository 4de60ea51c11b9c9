#include "sequencer/client/replica/standby_beacon.h"

#include <array>
#include <utility>

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {
namespace {

constexpr Duration kBeaconInterval = milliseconds(250);
/// The minimum term length.
constexpr std::int32_t kBeaconTermLength = 64 * 1024;
constexpr std::size_t kBeaconNamesMax = 512;

}  // namespace

StandbyBeacon::StandbyBeacon(Client& client, const FollowerOptions& options, const Replica& replica,
    std::shared_ptr<const cluster_client::KnownMembers> known)
    : replica_(replica), name_(options.replica), known_(std::move(known)) {
    ClusterClientOptions streams;
    streams.ingress_endpoints = options.sequencer.members;
    streams.term_length = kBeaconTermLength;
    if (auto ingress = cluster_client::Ingress::create(client, streams)) {
        ingress_ = std::move(*ingress);
    }
}

void StandbyBeacon::send(Instant now, std::uint64_t applied) {
    send_at_ = now + kBeaconInterval;
    std::array<std::byte, sbe::encoded_length<Standby> + kBeaconNamesMax> buffer;
    sbe::Encoder<Standby> standby(buffer);
    standby.set<"applied">(replica_.may_write() ? applied : 0).set<"version">(replica_.version());
    standby.data<"application">(replica_.group());
    standby.data<"replica">(name_);
    const auto encoded = standby.finish();
    if (ingress_ == nullptr || !encoded) {
        return;
    }
    if (std::exchange(known_changes_, known_->changes) != known_->changes) {
        (void)ingress_->learn(cluster_client::endpoints_text(known_->members));
    }
    ingress_->poll(now);
    const std::span<const std::byte> bytes = *encoded;
    for (const auto& member : ingress_->members()) {
        if (member->is_connected()) {
            (void)cluster_client::offer(*member->publication, {&bytes, 1});
        } else {
            ingress_->renew(*member, now);
        }
    }
}

}  // namespace fulmar::sequencer
