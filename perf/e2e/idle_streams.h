/// Streams beside a measured one on which nobody sends. Both ends of the measurement open as many, in both
/// directions.
/// threads: the measuring thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "config/channel_uri.h"
#include "fulmar/client.h"

namespace fulmar::perf {

class IdleStreams {
  public:
    /// Opens `count` publications to `out` and as many subscriptions to `in`.
    [[nodiscard]] static Result<IdleStreams> open(
        Client& client, int count, const std::string& out, const std::string& in) {
        constexpr std::int32_t kFirstStream = 100'000;
        FULMAR_TRY(uri, config::ChannelUri::parse(out));
        uri.set("term-length", "64k");
        const std::string small = uri.text();
        IdleStreams idle;
        for (std::int32_t stream = kFirstStream; stream < kFirstStream + count; ++stream) {
            FULMAR_TRY(subscription, client.add_subscription(in, stream));
            idle.subscriptions_.push_back(std::move(subscription));
            FULMAR_TRY(publication, client.add_exclusive_publication(small, stream));
            idle.publications_.push_back(std::move(publication));
        }
        return idle;
    }

    [[nodiscard]] bool is_connected() const {
        const auto is_there = [](const auto& end) { return end->is_connected(); };
        return std::ranges::all_of(publications_, is_there) && std::ranges::all_of(subscriptions_, is_there);
    }

  private:
    std::vector<std::unique_ptr<ExclusivePublication>> publications_;
    std::vector<std::unique_ptr<Subscription>> subscriptions_;
};

}  // namespace fulmar::perf
