#include "cluster_member/requests/visit_client.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "cluster_member/peers.h"
#include "config/call_tag.h"

namespace fulmar::cluster {
namespace {

/// A visitor closes its streams after three seconds without a request.
constexpr Duration kVisitClientSilenceMax = seconds(4);
constexpr Duration kVisitClientConnectTimeout = seconds(3);

/// Most visitors get a few short answers, so a sparse log saves both drivers from filling three terms.
/// A visitor that may be behind NAT has its call tag as its id.
std::string visit_client_channel(const VisitClient::Name& name, std::int32_t mtu) {
    return "aeron:udp?endpoint=" + std::string(name.endpoint) +
           "|term-length=" + std::to_string(visit_streams(name.is_bulk).term_length) +
           (mtu != 0 ? "|mtu=" + std::to_string(mtu) : "") + "|sparse=true|linger=0" +
           config::call_tag_parameter(static_cast<std::int64_t>(name.visitor_id));
}

}  // namespace

VisitClient::VisitClient(const Host& host, const Name& name, Instant now)
    : host_(host),
      visitor_id_(name.visitor_id),
      endpoint_(name.endpoint),
      is_bulk_(name.is_bulk),
      peer_(name.peer),
      egress_(host.client,
          visit_client_channel(name, host.options.answer_mtu) + owner_parameter(host.options, name.peer),
          visit_streams(name.is_bulk).answer_stream_id),
      heard_at_(now),
      connected_at_(now) {}

int VisitClient::poll(Instant now) {
    if (egress_.is_connected()) {
        connected_at_ = now;
    }
    return egress_.poll();
}

bool VisitClient::has_left(Instant now) const {
    return egress_.is_broken() || now - heard_at_ > kVisitClientSilenceMax ||
           now - connected_at_ > kVisitClientConnectTimeout;
}

bool VisitClient::open(std::int64_t request_id) {
    if (std::ranges::find(open_, request_id) != open_.end()) {
        post(request_id, VisitStep::kWorking);
        return false;
    }
    if (open_.size() == kOpenMax || !egress_.has_room()) {
        constexpr std::string_view kText = "the member has too many answers under way for this program";
        post(request_id, VisitStep::kAnswer, std::as_bytes(std::span(kText)), VisitFault::kAgain);
        return false;
    }
    open_.push_back(request_id);
    return true;
}

void VisitClient::close(std::int64_t request_id, VisitFault fault, std::span<const std::byte> bytes) {
    std::erase(open_, request_id);
    if (bytes.size() <= answer_max()) {
        return post(request_id, VisitStep::kAnswer, bytes, fault);
    }
    const std::string text = "the answer has " + std::to_string(bytes.size()) +
                             " bytes, and this visitor takes " + std::to_string(answer_max()) +
                             ": ask for less at a time";
    post(request_id, VisitStep::kAnswer, std::as_bytes(std::span(text)), VisitFault::kRefused);
}

void VisitClient::post(
    std::int64_t request_id, VisitStep step, std::span<const std::byte> bytes, VisitFault fault) {
    std::array<std::byte, 512> buffer;
    sbe::Encoder<VisitAnswer> answer(buffer);
    answer.set<"visitorId">(visitor_id_).set<"requestId">(request_id).set<"leaderId">(host_.leader);
    answer.set<"step">(static_cast<std::uint8_t>(step)).set<"fault">(static_cast<std::uint8_t>(fault));
    const MemberAddress* leader =
        fault == VisitFault::kNotLeader ? host_.options.find(host_.leader) : nullptr;
    if (leader != nullptr && is_plain_endpoint(leader->ingress)) {
        answer.data<"leader">(leader->ingress);
    }
    // The envelope ends with the length of `bytes`, which follow it without a copy.
    const std::span<std::byte> head = *answer.finish();
    base::store_le(head.last(sizeof(std::uint32_t)).data(), 0, static_cast<std::uint32_t>(bytes.size()));
    egress_.post(head, bytes);
}

}  // namespace fulmar::cluster
