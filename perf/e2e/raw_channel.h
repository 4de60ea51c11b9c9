/// What `echo` and `stream` add on a raw channel, which has neither a handshake nor an end.
/// The requester repeats a mark until the other end sends it back.
/// threads: the measuring thread.
#pragma once

#include <cstdint>
#include <memory>
#include <span>

#include "fulmar/raw_address.h"
#include "perf/e2e/node.h"

namespace fulmar::perf {

/// Returns false if the mark has not come back in time. It discards all other replies.
[[nodiscard]] bool exchange_mark(
    Node& node, ExclusivePublication& requests, Subscription& replies, Mark mark, double timeout_s);

[[nodiscard]] inline bool exchange_start(Node& node, ExclusivePublication& requests, Subscription& replies) {
    return exchange_mark(
        node, requests, replies, {Mark::kStart}, static_cast<double>(kConnectTimeout.ns) / 1e9);
}

/// The publication on which pong or sub answers. It follows the address of the latest requester.
class RawReplies {
  public:
    RawReplies(const Options& options, Node& node) : options_(options), node_(node) {}

    /// For a handler. Returns false if it is worth another try, as for a new requester before follow().
    [[nodiscard]] bool offer(std::span<const std::byte> body, const Header& request) {
        heard_ = RawAddress::of(request.reserved_value()).ip;
        return heard_ == served_ && publication_ != nullptr && !is_held_back(publication_->offer(body));
    }
    /// Call it after each poll, because a handler cannot add a publication.
    [[nodiscard]] Status follow() { return heard_ == served_ ? Status(Done{}) : open(); }

  private:
    static bool is_held_back(OfferResult result) { return !result && result.is_worth_retrying(); }
    Status open();

    const Options& options_;
    Node& node_;
    std::unique_ptr<ExclusivePublication> publication_;
    std::uint32_t heard_ = 0;
    std::uint32_t served_ = 0;
};

}  // namespace fulmar::perf
