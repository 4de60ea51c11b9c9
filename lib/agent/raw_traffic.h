/// The receiver's work for raw channels (decisions/0160). It also sends for raw publications, because a
/// binding belongs to one queue, and a publication may share a subscription's.
/// threads: the receiver, unless a member says otherwise.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <vector>

#include "agent/channel_endpoint.h"
#include "layout/arrivals.h"
#include "port/clock.h"
#include "transport/raw_image.h"
#include "transport/raw_outlet.h"
#include "wake/bells.h"
#include "wake/watched.h"

namespace fulmar::agent {

/// A raw subscription, which has an image, or a raw publication, which has an outlet.
/// owner: the conductor, which frees it only after the receiver has released it.
struct RawStream {
    enum class Phase : std::uint8_t { kNew, kServed, kReleased };
    /// The reserved value of each message holds the sender's address or a receive time.
    enum class Stamp : std::uint8_t { kSender, kMediaTime, kChannelTime };

    ReceiveTransport* transport = nullptr;
    std::int64_t log_id = 0;
    std::optional<transport::RawImage> image;
    std::uint32_t source = 0;  ///< the only sender that the image takes; 0: any
    Stamp stamp = Stamp::kSender;
    std::optional<transport::RawOutlet> outlet;

    port::Binding::Losses losses;  ///< of the image's binding, at the last look
    bool is_owing = false;         ///< The image is listed as one that owes a mark.
    Instant waits_until;           ///< So long the outlet waits for its first neighbour.
    std::int64_t tell_at = 0;      ///< The conductor may sleep until the outlet is this far.

    /// SYNC(raw.phase): release by the receiver; pairs with acquire by the conductor.
    std::atomic<Phase> phase{Phase::kNew};
};

class RawTraffic {
  public:
    RawTraffic(const layout::Arrivals& arrivals, const wake::Bells* bells, port::Clock* clock)
        : arrivals_(arrivals), bells_(bells), clock_(clock) {}

    void add(Instant now, RawStream& stream);
    void remove(RawStream& stream);

    /// Gives a datagram to each subscription of its address. Returns the seats to ring after the burst.
    [[nodiscard]] std::uint64_t on_datagram(const ReceiveTransport& transport, const port::RxPacket& packet);
    /// Sends what was offered, and marks losses. Returns work done.
    int poll(Instant now);

    // For DriverWatch, as in Sender:
    void listen(std::uint64_t seat);
    void stop_listening(std::uint64_t seat);
    [[nodiscard]] std::uint64_t additions() const { return additions_; }
    void plan_sleep(bool has_silent_client, wake::Nap& nap) const;

  private:
    [[nodiscard]] std::int64_t reserved_value(const RawStream& stream, const port::RxPacket& packet) const;
    [[nodiscard]] std::uint64_t note_arrival(const RawStream& stream) const;
    int send(Instant now, RawStream& stream);
    void take_drops(const ReceiveTransport& transport);
    void look_for_losses(RawStream& stream);
    void note_loss(RawStream& stream, wire::Loss loss, std::int64_t datagrams);
    int mark_overruns();

    const layout::Arrivals arrivals_;
    const wake::Bells* const bells_;
    port::Clock* const clock_;
    std::vector<RawStream*> outlets_;
    std::vector<RawStream*> owing_;  ///< It has room for all images.
    std::vector<RawStream*> images_;
    Instant next_look_;
    std::uint64_t seats_ = 0;
    std::uint64_t additions_ = 0;
    bool is_held_up_ = false;  ///< In the last poll, a port has not taken all that waits.
    std::array<port::TxPacket, port::kBurstMax> packets_;
};

}  // namespace fulmar::agent
