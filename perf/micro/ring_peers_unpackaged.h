/// Rings under comparison that Debian does not package, in the shape of ring_peers.h. Each takes part when
/// its header is on the compiler's include path.
/// threads: as the ring behind it.
#pragma once

#include <cstddef>
#if __has_include(<rigtorp/SPSCQueue.h>)
#include <rigtorp/SPSCQueue.h>
#define FULMAR_PEER_RIGTORP 1
#endif
#if __has_include(<atomic_queue/atomic_queue.h>)
#include <atomic_queue/atomic_queue.h>
#define FULMAR_PEER_ATOMIC_QUEUE 1
#endif

#include "ring_peers.h"

namespace fulmar::bench {

#ifdef FULMAR_PEER_RIGTORP
template <std::size_t kBytes>
class RigtorpSpsc {
  public:
    template <class Fill>
    std::size_t send(std::size_t /*count*/, Fill&& fill) {
        return ring_.try_emplace(&fill) ? 1 : 0;
    }
    template <class Take>
    std::size_t receive(Take&& take) {
        std::size_t count = 0;
        for (; const Slot* slot = ring_.front(); ++count) {
            take_slot(*slot, take);
            ring_.pop();
        }
        return count;
    }

  private:
    /// Its constructor fills it in place.
    struct Slot : FixedItem<kBytes> {
        template <class Fill>
        explicit Slot(Fill* fill) noexcept {
            fill_slot(*this, *fill);
        }
    };
    rigtorp::SPSCQueue<Slot> ring_{kRingBytes / kBytes};
};
#endif

#ifdef FULMAR_PEER_ATOMIC_QUEUE
template <std::size_t kBytes, bool kHasOneProducer>
class AtomicQueueOf {
  public:
    /// The push that waits for room is this queue's faster one.
    template <class Fill>
    std::size_t send(std::size_t /*count*/, Fill&& fill) {
        Slot slot;
        fill_slot(slot, fill);
        ring_.push(slot);
        return 1;
    }
    /// So is the pop that waits. The benchmarks only receive when a message is to come.
    template <class Take>
    std::size_t receive(Take&& take) {
        take_slot(ring_.pop(), take);
        return 1;
    }

  private:
    using Slot = FixedItem<kBytes>;
    atomic_queue::AtomicQueue2<Slot, kRingBytes / kBytes, !kHasOneProducer, true, false, kHasOneProducer>
        ring_;
};
template <std::size_t kBytes>
using AtomicQueueSpsc = AtomicQueueOf<kBytes, true>;
template <std::size_t kBytes>
using AtomicQueueMpsc = AtomicQueueOf<kBytes, false>;
#endif

}  // namespace fulmar::bench
