/// An inline driver answers first, and keeps the books afterwards (decisions/0058).
///
/// A driver has a fast path if it has one port, whose queue lends its buffers, and a client in its process.
///
/// A packet is held for a handler, instead of being inserted, if
///   - it came alone, for the image that had the last data on its address,
///   - it is one data frame that has passed every check and is the next in order (Image::is_next), and
///   - no handler still reads an earlier one.
/// It is inserted when the subscription's poll ends, however that ends, or else in the driver's next call.
/// Where no handler takes such packets, ever fewer of them are held.
///
/// A frame leaves at once, from a handler's offer or at the start of a flush, if
///   - it is of the publication that sent the last data, which has one destination, and
///   - it is in the term, within the window, and all that waits there (NetworkPublication::next_frame).
///
/// A turn polls only the device if the last whole turn found no work, is younger than kQuietMax and
/// kQuietTurnsMax, and no publication has anything to do.
///
/// Everything else takes the general path.
/// threads: the one that polls the driver; port/lane.h says how its clients get in.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "agent/receiver.h"
#include "agent/sender.h"
#include "port/lane.h"
#include "port/packet_port.h"

namespace fulmar::agent {

class FastPath final : private port::Lane::Lender {
  public:
    static constexpr Duration kQuietMax = microseconds(5);
    static constexpr int kQuietTurnsMax = 64;
    /// Of packets that no handler takes, at least one in so many is held.
    static constexpr std::int32_t kPassesMax = 4096;

    /// Packets that have passed since the last whole turn.
    struct Traffic {
        int sent = 0;
        int received = 0;
    };

    FastPath(std::shared_ptr<port::Lane> lane, port::PacketPort& port, Sender& sender, Receiver& receiver);

    /// One turn of the driver. whole_turn(now, Traffic) polls all agents. Both return the work done.
    template <class WholeTurn>
    int poll(Instant now, WholeTurn whole_turn) {
        // An offer ends the quiet time, so the lane is idle here.
        const bool may_be_quiet = now < quiet_until_ && --quiet_turns_ > 0;
        if (may_be_quiet && sender_.is_quiet(now)) [[likely]] {
            now_ = now;
            const std::size_t count = queue_.receive(now, receiver_.burst());
            return count == 0 ? 0 : on_burst(count);
        }
        return poll_all(now, may_be_quiet, whole_turn);
    }

    /// Sends what was offered. Returns the work done.
    int flush();
    /// Ends an offer that is still open. Call it before anything else touches sender or receiver. Returns the
    /// work done.
    int take_back() { return lane_->is_idle() ? 0 : recall(); }
    /// The next turn is a whole one.
    void end_quiet() { quiet_until_ = {}; }
    /// A handler is reading a buffer of the port, or of this object. Ask after take_back().
    [[nodiscard]] bool is_lending() const { return !lane_->is_idle(); }

    /// For the receiver, with a packet that came alone. True: it is neither to be handled nor released.
    bool hold(const port::RxPacket& packet);

  private:
    struct alignas(wire::kFrameAlignment) Block {
        std::byte bytes[wire::kFrameAlignment];
    };

    template <class WholeTurn>
    [[gnu::noinline]] int poll_all(Instant now, bool sends_first, WholeTurn whole_turn) {
        const int recalled = take_back();
        now_ = now;
        const int sent = sends_first && send_next() ? 1 : 0;
        const bool is_open = lane_->has_client() && lane_->is_idle();
        receiver_.hold_by(is_open ? this : nullptr);
        const int work = recalled + sent + whole_turn(now_, std::exchange(traffic_, {}));
        receiver_.hold_by(nullptr);
        quiet_until_ = is_open && work == 0 ? now_ + kQuietMax : Instant{};
        quiet_turns_ = kQuietTurnsMax;
        if (held_ != nullptr) {
            quiet_until_ = {};
            offer_held();
        }
        return work;
    }

    int on_burst(std::size_t count);
    void offer_held();
    [[nodiscard]] const std::byte* align_held();
    bool send_next();
    int recall();
    void insert_held(bool was_read);
    bool answer(std::int64_t log_id) override;
    void settle(bool was_read) override;

    const std::shared_ptr<port::Lane> lane_;
    port::PacketQueue& queue_;
    Sender& sender_;
    Receiver& receiver_;

    Instant now_;  ///< of the last poll
    Instant quiet_until_;
    int quiet_turns_ = 0;
    Traffic traffic_;

    const port::RxPacket* held_ = nullptr;            ///< in the receiver's burst, until it is inserted
    transport::Image* image_ = nullptr;               ///< of that packet
    transport::NetworkPublication* reply_ = nullptr;  ///< its producers call answer(), until it has sent
    port::RxPacket kept_;                             ///< inserted, while its handler still reads it
    std::vector<Block> aligned_;                      ///< for a frame that the device has not aligned
};

}  // namespace fulmar::agent
