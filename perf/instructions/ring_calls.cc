// Records of 32 bytes through each in-process ring: written one by one, and read in bursts.
#include <array>
#include <span>
#include <stdexcept>

#include "perf/instructions/calls.h"
#include "ring/mpsc_byte_ring.h"
#include "ring/slot_ring.h"
#include "ring/spsc_byte_ring.h"

namespace fulmar::instructions {
namespace {

using RingRecord = std::array<std::uint64_t, 4>;
constexpr std::size_t kRingSlots = 1024;
constexpr std::uint64_t kRingBurst = 32;
constexpr std::uint64_t kRingRecords = 1000 * kRingBurst;

/// Returns the sum of the records' numbers, as they came out.
template <class Ring>
std::uint64_t pass_records(Ring& ring) {
    std::uint64_t sum = 0;
    for (std::uint64_t number = 1; number <= kRingRecords; ++number) {
        const RingRecord record{number};
        const bool ends_burst = number % kRingBurst == 0;
        if constexpr (requires { ring.try_push(record); }) {
            if (ring.try_push(record) && ends_burst) {
                ring.pop_in_place(kRingBurst, [&sum](const RingRecord& each) { sum += each[0]; });
            }
        } else if (ring.try_write(std::as_bytes(std::span(record))) && ends_burst) {
            ring.poll([&sum](std::int32_t, std::span<const std::byte> each) {
                sum += base::load_le<std::uint64_t>(each.data(), 0);
            });
        }
    }
    return sum;
}

}  // namespace

[[gnu::noinline]] std::uint64_t measured_spsc_bytes(ring::SpscByteRing& ring) {
    return pass_records(ring);
}
[[gnu::noinline]] std::uint64_t measured_mpsc_bytes(ring::MpscByteRing& ring) {
    return pass_records(ring);
}
[[gnu::noinline]] std::uint64_t measured_spsc_fixed(ring::SpscSlotRing<RingRecord>& ring) {
    return pass_records(ring);
}
[[gnu::noinline]] std::uint64_t measured_mpsc_fixed(ring::MpscSlotRing<RingRecord>& ring) {
    return pass_records(ring);
}

std::int64_t pass_rings() {
    ring::SpscByteRing spsc_bytes(kRingSlots * sizeof(RingRecord));
    ring::MpscByteRing mpsc_bytes(kRingSlots * sizeof(RingRecord));
    ring::SpscSlotRing<RingRecord> spsc_fixed(kRingSlots);
    ring::MpscSlotRing<RingRecord> mpsc_fixed(kRingSlots);
    for (const std::uint64_t sum : {measured_spsc_bytes(spsc_bytes), measured_mpsc_bytes(mpsc_bytes),
             measured_spsc_fixed(spsc_fixed), measured_mpsc_fixed(mpsc_fixed)}) {
        if (sum != kRingRecords * (kRingRecords + 1) / 2) {
            throw std::runtime_error("a ring has lost or changed records");
        }
    }
    return kRingRecords;
}

}  // namespace fulmar::instructions
