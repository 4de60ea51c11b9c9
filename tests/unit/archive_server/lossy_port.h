/// A port that loses the data frames of one stream while a test wants that.
/// threads: one.
#pragma once

#include <optional>

#include "base/bytes.h"
#include "port/packet_port.h"
#include "wire/frame.h"

namespace fulmar::archive_server::test {

class LossyPort final : public port::PacketPort, private port::PacketQueue {
  public:
    explicit LossyPort(port::PacketPort& inner) : inner_(inner), sender_(inner.queue(Role::kSender)) {}

    [[nodiscard]] std::string_view name() const override { return inner_.name(); }
    [[nodiscard]] std::int32_t payload_max() const override { return inner_.payload_max(); }
    [[nodiscard]] port::Endpoint address() const override { return inner_.address(); }
    [[nodiscard]] int prefix_length() const override { return inner_.prefix_length(); }
    [[nodiscard]] bool has_separate_queues() const override { return inner_.has_separate_queues(); }
    [[nodiscard]] port::PacketQueue& queue(Role role) override {
        return role == Role::kReceiver && has_separate_queues() ? inner_.queue(role) : *this;
    }
    [[nodiscard]] Result<std::unique_ptr<port::Binding>> open(const port::BindRequest& request) override {
        return inner_.open(request);
    }

    std::optional<std::int32_t> lost_stream;

  private:
    void add(port::Binding& binding) override { sender_.add(binding); }
    void remove(port::Binding& binding) override { sender_.remove(binding); }
    std::size_t receive(Instant now, std::span<port::RxPacket> out) override {
        return sender_.receive(now, out);
    }
    void release(std::span<const port::RxPacket> packets) override { sender_.release(packets); }
    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override {
        if (!lost_stream) {
            return sender_.send(now, packets);
        }
        std::size_t sent = 0;
        while (sent < packets.size() &&
               (is_lost(packets[sent]) || sender_.send(now, packets.subspan(sent, 1)) == 1)) {
            ++sent;
        }
        return sent;
    }
    [[nodiscard]] const port::QueueStats& stats() const override { return sender_.stats(); }

    [[nodiscard]] bool is_lost(const port::TxPacket& packet) const {
        return base::load_le<wire::FrameType>(packet.bytes, wire::field::kType) == wire::FrameType::kData &&
               base::load_le<std::int32_t>(packet.bytes, wire::field::kStreamId) == lost_stream;
    }

    port::PacketPort& inner_;
    port::PacketQueue& sender_;
};

}  // namespace fulmar::archive_server::test
