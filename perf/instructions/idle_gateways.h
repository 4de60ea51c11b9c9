/// Gateways that are open, have asked for their inboxes, and then do nothing.
///
/// The leader has a session, a source, a receiver and a stream for each, as for real ones. They share one
/// stream to the leader, and send no keep-alive. A thousand real gateways would open thousands of further
/// streams, which takes too long under callgrind.
/// threads: one.  errors: exceptions that end the program.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <stdexcept>
#include <string>
#include <vector>

#include "cluster/client_messages.h"
#include "cluster/visit_schema.h"
#include "cluster_member/options.h"
#include "fulmar/sbe/decoder.h"
#include "perf/instructions/machine.h"
#include "sequencer/order/inbox_schema.h"

namespace fulmar::instructions {

class IdleGateways {
  public:
    /// `own` and `leader` are the `host:port` of this client's driver, and of the leader's ingress.
    IdleGateways(Client& client, const std::string& own, const std::string& leader, int count)
        : client_(client),
          channel_("aeron:udp?endpoint=" + own + "|term-length=64k|sparse=true"),
          count_(count),
          egress_(value_of(client.add_subscription(channel_, kEgressStream))),
          ingress_(value_of(client.add_exclusive_publication(
              "aeron:udp?endpoint=" + leader, cluster::MemberOptions().ingress_stream_id))) {}

    void poll(Instant now) {
        client_.poll(now);
        if (connected_ < count_ && connected_ - open_ < kOpeningMax && ingress_->available_window() > 0) {
            ++connected_;
            send<cluster::SessionConnectRequest>([this](auto& request) {
                request.template set<"correlationId">(connected_)
                    .template set<"responseStreamId">(kEgressStream)
                    .template set<"version">(cluster::kClientProtocolVersion);
                request.template data<"responseChannel">(channel_);
            });
        }
        if (!are_open()) {
            egress_->poll(
                [this](std::span<const std::byte> message, const Header&) { on_message(message); }, 64);
        }
    }
    [[nodiscard]] bool are_open() const { return open_ == count_; }

  private:
    static constexpr std::int32_t kEgressStream = 102;
    static constexpr int kOpeningMax = 64;

    template <class M, class Fill>
    void send(Fill&& fill) {
        const std::vector<std::byte> message = cluster::encode_visit<M>(fill, 256);
        if (!ingress_->offer(message).is_ok()) {
            throw std::runtime_error("an idle gateway cannot send");
        }
    }

    /// A session's id also serves as the id of its opening.
    void on_message(std::span<const std::byte> message) {
        if (const auto event = sbe::Decoder<cluster::SessionEvent>::decode(message)) {
            if (event->get<"code">() != cluster::EventCode::kOk) {
                throw std::runtime_error(
                    "an idle gateway has no session: " + std::string(event->data<"detail">()));
            }
            const std::int64_t session = event->get<"clusterSessionId">();
            send<sequencer::Opened>([session](sbe::Encoder<sequencer::Opened>& opening) {
                opening.set<"clusterSessionId">(session).set<"openId">(static_cast<std::uint64_t>(session));
                opening.data<"name">("idle-" + std::to_string(session));
            });
        } else if (const auto history = sbe::Decoder<sequencer::OpenHistory>::decode(message)) {
            history_ = {history->get<"historyHigh">(), history->get<"historyLow">()};
        } else if (const auto answer = sbe::Decoder<sequencer::OpenAnswer>::decode(message)) {
            send<sequencer::WantInbox>([&](sbe::Encoder<sequencer::WantInbox>& request) {
                request.set<"clusterSessionId">(answer->get<"clusterSessionId">())
                    .set<"openId">(answer->get<"openId">())
                    .set<"historyHigh">(history_.high)
                    .set<"historyLow">(history_.low)
                    .set<"source">(answer->get<"source">());
            });
        } else if (const auto delivery = sbe::Decoder<sequencer::Delivery>::decode(message)) {
            open_ += delivery->get<"number">() == 0 ? 1 : 0;
        }
    }

    Client& client_;
    const std::string channel_;
    const int count_;
    const std::unique_ptr<Subscription> egress_;
    const std::unique_ptr<ExclusivePublication> ingress_;
    cluster::HistoryId history_;
    int connected_ = 0;
    int open_ = 0;
};

}  // namespace fulmar::instructions
