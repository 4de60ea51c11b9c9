/// Makes the streams to a member's clients.
///
/// A session normally has its own stream, which a client that has just restarted reads from its start. But
/// each subscriber of a channel gets all its streams, so the clients' driver needs their product in counters.
/// Aeron has one stream for each channel. A member with an ExternalService therefore shares streams beyond
/// kOwnMax.
/// threads: the member's. It outlives its streams.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "cluster_member/egress.h"
#include "cluster_member/options.h"

namespace fulmar::cluster {

class EgressStreams {
  public:
    static constexpr int kOwnMax = 4;

    EgressStreams(const MemberOptions& options, Client& client) : options_(options), client_(client) {}

    void open(Egress& egress, const std::string& channel, std::int32_t stream_id) {
        egress.open(
            client_, channel, stream_id, options_.make_external ? share({channel, stream_id}) : nullptr);
    }
    [[nodiscard]] std::unique_ptr<Egress> open(const std::string& channel, std::int32_t stream_id) {
        auto egress = std::make_unique<Egress>();
        open(*egress, channel, stream_id);
        return egress;
    }

  private:
    using Key = std::pair<std::string, std::int32_t>;

    [[nodiscard]] std::shared_ptr<Egress::Stream> share(const Key& key) {
        if (const auto [first, end] = open_.equal_range(key); std::distance(first, end) == kOwnMax) {
            return std::prev(end)->second.lock();
        }
        const auto place = open_.insert({key, {}});
        std::shared_ptr<Egress::Stream> stream(new Egress::Stream, [this, place](Egress::Stream* unused) {
            delete unused;
            open_.erase(place);
        });
        place->second = stream;
        return stream;
    }

    const MemberOptions& options_;
    Client& client_;
    std::multimap<Key, std::weak_ptr<Egress::Stream>> open_;
};

}  // namespace fulmar::cluster
