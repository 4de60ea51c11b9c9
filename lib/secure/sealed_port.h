/// A PacketPort around another that seals what leaves and opens what arrives.
/// threads: as for every port.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/raw_bytes.h"
#include "port/packet_port.h"
#include "secure/sealer.h"

namespace fulmar::secure {

class SealedQueue final : public port::PacketQueue {
  public:
    /// `sealers` are those of the agents that use the queue.
    SealedQueue(port::PacketQueue& inner, std::vector<Sealer*> sealers, std::size_t payload_max);

    void add(port::Binding& binding) override;
    void remove(port::Binding& binding) override;
    [[nodiscard]] std::size_t receive(Instant now, std::span<port::RxPacket> out) override;
    void release(std::span<const port::RxPacket> packets) override;
    [[nodiscard]] std::int64_t received_at(const port::RxPacket& packet) const override;
    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override;
    void collect(Bytes /*bytes*/) override { inner_.collect(Bytes::kPass); }
    void send_collected() override { inner_.send_collected(); }
    [[nodiscard]] bool resolve(Instant now, port::Endpoint remote) override {
        return inner_.resolve(now, remote);
    }
    [[nodiscard]] bool is_costly_to_poll() const override;
    [[nodiscard]] int descriptor() const override { return may_have_more_ ? -1 : inner_.descriptor(); }
    [[nodiscard]] bool lends_buffers() const override { return inner_.lends_buffers(); }
    /// Of the port below.
    [[nodiscard]] const port::QueueStats& stats() const override { return inner_.stats(); }

  private:
    /// The opened packets of one burst.
    struct Burst {
        struct Note {
            Burst* burst = nullptr;
            std::int64_t received_at = 0;
        };

        base::RawBytes bytes;
        std::array<Note, port::kBurstMax> notes;
        std::size_t lent = 0;
    };

    [[nodiscard]] std::size_t open_all(Instant now, std::size_t count, std::span<port::RxPacket> out);
    /// The port below gets its buffers back after the agent's answer has left, and before its next burst.
    void release_below() {
        if (unreleased_ != 0) {
            inner_.release(std::span(received_).first(std::exchange(unreleased_, 0)));
        }
    }

    port::PacketQueue& inner_;
    const std::vector<Sealer*> sealers_;
    const std::size_t payload_max_;  ///< of the port below

    std::array<port::RxPacket, port::kBurstMax> received_;
    std::size_t unreleased_ = 0;   ///< of those
    std::array<Burst, 2> bursts_;  ///< The second is used while a handler still reads the first.
    bool may_have_more_ = false;

    base::RawBytes sealed_;
    std::array<port::TxPacket, port::kBurstMax> outgoing_;
    std::array<std::size_t, port::kBurstMax> origins_{};  ///< of those, among the caller's packets
    bool was_full_ = false;
};

class SealedPort final : public port::PacketPort {
  public:
    /// `inner` and the sealers must outlive it.
    SealedPort(port::PacketPort& inner, Sealer& sender, Sealer& receiver, LinkMode mode);

    [[nodiscard]] std::string_view name() const override { return inner_.name(); }
    [[nodiscard]] std::int32_t payload_max() const override {
        return inner_.payload_max() - static_cast<std::int32_t>(kSealingBytes);
    }
    [[nodiscard]] std::int32_t plain_payload_max() const override { return inner_.payload_max(); }
    [[nodiscard]] port::Endpoint address() const override { return inner_.address(); }
    [[nodiscard]] int prefix_length() const override { return inner_.prefix_length(); }
    [[nodiscard]] bool has_router() const override { return inner_.has_router(); }
    [[nodiscard]] bool has_separate_queues() const override { return inner_.has_separate_queues(); }
    [[nodiscard]] port::PacketQueue& queue(Role role) override;
    [[nodiscard]] Result<std::unique_ptr<port::Binding>> open(const port::BindRequest& request) override;

    void statistics(port::StatisticsList& out) const override { inner_.statistics(out); }
    [[nodiscard]] std::string trouble() const override { return inner_.trouble(); }
    [[nodiscard]] Status set_fault(std::string_view spec) override { return inner_.set_fault(spec); }
    [[nodiscard]] std::string fault() const override { return inner_.fault(); }

  private:
    port::PacketPort& inner_;
    Sealer& sender_;
    Sealer& receiver_;
    const LinkMode mode_;
    std::unique_ptr<SealedQueue> sender_queue_;
    std::unique_ptr<SealedQueue> receiver_queue_;  ///< null if the port below has one queue
};

}  // namespace fulmar::secure
