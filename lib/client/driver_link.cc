#include "client/driver_link.h"

#include "client/driver_advice.h"

namespace fulmar::client {

namespace {

constexpr std::int64_t kHeartbeatOfDriverThatLeft = -1;
/// A driver that shows a sign of life beats more often, so one that lives costs no system call.
constexpr std::int64_t kHeartbeatOverdueMs = 250;
constexpr const char* kHasShutDown = "the media driver has shut down";

Unexpected<Error> not_yet(port::MemoryMap& memory, const std::string& dir, const std::string& why) {
    return fail(ErrorCode::kResourceTemporarilyUnavailable,
        "no media driver in " + dir + ": " + why + "; " + how_to_start_driver(memory, dir));
}

/// One attempt has no time to wait for a change, so a recent heartbeat is believed; if its driver is dead,
/// the link's own watch finds out.
Status check_first_sight(std::int64_t heartbeat_ms, FirstSight& sight) {
    if (heartbeat_ms == kHeartbeatOfDriverThatLeft) {
        return fail(ErrorCode::kGeneric, kHasShutDown);
    }
    (void)sight.watch.look(sight.clock->now(), heartbeat_ms);
    const std::int64_t age_ms = sight.clock->epoch_ms() - heartbeat_ms;
    const std::int64_t timeout_ms = sight.driver_timeout.ns / 1'000'000;
    if (sight.watch.has_changed() || (age_ms <= timeout_ms && age_ms >= -timeout_ms)) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric, "the heartbeat of the last one does not change");
}

}  // namespace

Result<DriverLink> DriverLink::open(const std::string& dir, port::MemoryMap& memory_map, FirstSight& sight) {
    const std::string path = dir + "/" + std::string(layout::kCncFileName);
    if (!memory_map.exists(path)) {
        return not_yet(memory_map, dir, "there is no " + std::string(layout::kCncFileName));
    }
    auto opened = memory_map.open(path, true);
    if (!opened) {
        // A driver that is starting has an empty file for a moment; one without permission stays so.
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "cannot attach to the media driver in " + dir + ": " + opened.error().message +
                "; be its user, or join the group that owns its files");
    }
    DriverLink link;
    link.mapping_ = std::move(opened).value();
    FULMAR_TRY(cnc, layout::CncFile::open(link.mapping_->bytes()));
    FULMAR_TRY(ring, ring::ShmMpscRing::attach(cnc.to_driver()));
    FULMAR_TRY(events, ring::BroadcastReceiver::attach(cnc.to_clients()));
    link.cnc_ = cnc;
    link.ring_ = ring;
    link.events_ = std::move(events);
    link.counters_ = CountersReader(cnc.counter_metadata(), cnc.counter_values());
    if (const auto alive = check_first_sight(ring.consumer_heartbeat_ms(), sight); !alive) {
        return not_yet(memory_map, dir, alive.error().message);
    }
    link.life_signs_ = cnc.has_life_sign() ? memory_map.life_signs(path) : nullptr;
    if (link.has_driver_died()) {
        return not_yet(memory_map, dir, "the last one has died");
    }
    link.watch_ = sight.watch;
    if (cnc.has_bells() && memory_map.wakeups() != nullptr) {
        // A client without bells works as a stock one does, and the driver takes it for one.
        if (auto bells = wake::Bells::open(memory_map, dir)) {
            link.bells_ = std::move(bells).value();
        }
    }
    return link;
}

Status DriverLink::check_driver(Instant now, std::int64_t epoch_ms, Duration driver_timeout) {
    const std::int64_t heartbeat = ring_.consumer_heartbeat_ms();
    if (heartbeat == kHeartbeatOfDriverThatLeft) {
        return fail(ErrorCode::kGeneric, kHasShutDown);
    }
    const Duration silence = watch_.look(now, heartbeat);
    if ((silence > Duration{} || heartbeat < epoch_ms - kHeartbeatOverdueMs) && has_driver_died()) {
        return fail(ErrorCode::kGeneric, "the media driver has died: start it, and connect again");
    }
    if (silence > driver_timeout) {
        return fail(ErrorCode::kGeneric,
            "the media driver shows no life: its heartbeat has not changed for " +
                std::to_string(silence.ns / 1'000'000) + " ms, longer than the time-out of " +
                std::to_string(driver_timeout.ns / 1'000'000) + " ms");
    }
    return Done{};
}

observe::Counter DriverLink::counter(std::int32_t id) const {
    if (id < 0 || id >= counters_.capacity()) {
        return {};
    }
    return {id, cnc_.counter_values().data() + static_cast<std::size_t>(id) * layout::kCounterValueLength};
}

Status DriverLink::refused(ring::ShmWriteResult result, std::size_t length) {
    switch (result) {
        case ring::ShmWriteResult::kFull:
            return fail(ErrorCode::kResourceTemporarilyUnavailable,
                "the driver's command ring is full; try again when it has caught up");
        case ring::ShmWriteResult::kInvalid:
            return fail(ErrorCode::kMalformedCommand,
                "a command of " + std::to_string(length) + " bytes does not fit the driver's command ring");
        case ring::ShmWriteResult::kCorrupt:
            return fail(ErrorCode::kGeneric, "the driver's command ring is damaged; restart the driver");
        case ring::ShmWriteResult::kWritten: break;
    }
    return Done{};
}

}  // namespace fulmar::client
