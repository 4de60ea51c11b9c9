#include "perf/e2e/raw_channel.h"

#include "perf/e2e/channels.h"
#include "perf/e2e/peer_timeout.h"
#include "port/endpoint.h"

namespace fulmar::perf {

bool exchange_mark(
    Node& node, ExclusivePublication& requests, Subscription& replies, Mark mark, double timeout_s) {
    constexpr int kRepliesPerPoll = 16;
    const BodyHeader body = body_of(mark);
    bool is_back = false;
    const auto hear = [&](std::span<const std::byte> reply, const Header&) {
        is_back = is_back || mark_in(reply) == mark;
    };
    PeerTimeout peer_timeout(timeout_s);
    peer_timeout.renew(Node::clock_now());
    for (Instant due; !is_back;) {
        node.poll();
        if (node.now() >= due && requests.offer(std::as_bytes(std::span(&body, 1)))) {
            due = node.now() + kMarkInterval;
        }
        node.rest(replies.poll(hear, kRepliesPerPoll), due);
        if (peer_timeout.has_run_out(node.now()) || (mark.kind == Mark::kStart && stop_requested())) {
            break;
        }
    }
    return is_back;
}

Status RawReplies::open() {
    const std::string requester = port::to_string(port::IpAddress::from_v4(heard_));
    FULMAR_TRY(added, node_.client().add_exclusive_publication(
                          reply_channel_for(options_, requester), options_.reply_stream));
    publication_ = std::move(added);
    served_ = heard_;
    return Done{};
}

}  // namespace fulmar::perf
