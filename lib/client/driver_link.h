/// The driver's CnC file as a client uses it: command ring, event broadcast, counters, signs of life.
/// threads: commands may be sent by any thread; events are received by one.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/heartbeat_watch.h"
#include "fulmar/counters_reader.h"
#include "fulmar/result.h"
#include "fulmar/time.h"
#include "layout/cnc.h"
#include "layout/commands.h"
#include "port/clock.h"
#include "port/memory_map.h"
#include "ring/shm_broadcast.h"
#include "ring/shm_mpsc_ring.h"
#include "wake/bells.h"

namespace fulmar::client {

/// How a driver is judged that we do not know yet; the same one for all attempts, so that a heartbeat counts
/// that changes meanwhile, however old it seems by a clock that was set.
struct FirstSight {
    port::Clock* clock = nullptr;
    Duration driver_timeout;
    base::HeartbeatWatch watch;
};

class DriverLink {
  public:
    DriverLink() = default;

    /// One attempt. errors: kResourceTemporarilyUnavailable while there may yet be a live driver there,
    /// else kGeneric; one line with the directory.
    static Result<DriverLink> open(const std::string& dir, port::MemoryMap& memory_map, FirstSight& sight);

    /// errors: kResourceTemporarilyUnavailable when the ring is full, kMalformedCommand when the command is
    /// longer than a record may be, kGeneric when the ring is damaged.
    template <class Command>
    [[nodiscard]] Status send(layout::CommandType type, const Command& command) {
        const auto claim = ring_.try_claim(static_cast<std::int32_t>(type), command.encoded_length());
        if (!claim.valid()) {
            return refused(claim.result, command.encoded_length());
        }
        const bool encoded = command.encode(claim.body()) != 0;
        if (!encoded) {
            ring::ShmMpscRing::abort(claim);
            return refused(ring::ShmWriteResult::kInvalid, command.encoded_length());
        }
        if (bells_ != nullptr) {
            bells_->file().show_ringing(command.client_id);
        }
        ring::ShmMpscRing::commit(claim);
        if (bells_ != nullptr) {
            bells_->tell(layout::Topic::kConductor);
        }
        return Done{};
    }

    [[nodiscard]] std::int64_t next_correlation_id() { return ring_.next_correlation_id(); }
    [[nodiscard]] ring::BroadcastMessage receive_next() { return events_.receive_next(); }

    [[nodiscard]] const CountersReader& counters() const { return counters_; }
    /// A counter as its owner writes it; with id kNullCounterId when the id is out of range.
    [[nodiscard]] observe::Counter counter(std::int32_t id) const;
    [[nodiscard]] layout::Arrivals arrivals() const { return cnc_.arrivals(); }
    [[nodiscard]] layout::Bell bell() const { return cnc_.bell(); }
    [[nodiscard]] bool has_raw() const { return cnc_.has_raw(); }
    /// Null: the driver has none, or this process cannot use them.
    [[nodiscard]] const std::shared_ptr<wake::Bells>& bells() const { return bells_; }
    [[nodiscard]] std::span<std::byte> counter_metadata() const { return cnc_.counter_metadata(); }
    [[nodiscard]] Duration client_liveness_timeout() const { return {cnc_.client_liveness_timeout_ns()}; }

    /// errors: kGeneric, why the driver counts as gone.
    [[nodiscard]] Status check_driver(Instant now, std::int64_t epoch_ms, Duration driver_timeout);
    /// Lets the driver notice at once when this process dies. Call it before the first command.
    void show_life(std::int64_t client_id) {
        if (life_signs_ != nullptr) {
            (void)life_signs_->show(client_id);
        }
    }
    /// Such a driver can tell a stopped client from a dead one, and may keep it.
    [[nodiscard]] bool has_life_signs() const { return life_signs_ != nullptr; }
    /// This process has stood still, and a driver inside it has too.
    void forgive_driver(Instant now) { watch_.forgive(now); }

  private:
    [[nodiscard]] bool has_driver_died() const {
        return life_signs_ != nullptr && life_signs_->is_shown(layout::kDriversLifeSign) == false;
    }
    [[nodiscard]] static Status refused(ring::ShmWriteResult result, std::size_t length);

    std::unique_ptr<port::Mapping> mapping_;
    layout::CncFile cnc_;
    std::unique_ptr<port::LifeSigns> life_signs_;  // null if the driver shows none
    std::shared_ptr<wake::Bells> bells_;
    ring::ShmMpscRing ring_;
    ring::BroadcastReceiver events_;
    CountersReader counters_;
    base::HeartbeatWatch watch_;
};

}  // namespace fulmar::client
