#include "cluster_bridge/container_watch.h"

#include <algorithm>
#include <utility>

#include "cluster/state_machine.h"
#include "cluster_member/options.h"
#include "layout/stream_counters.h"

namespace fulmar::bridge {
namespace {

using cluster::ContainerState;

/// A longer time between two looks shows that the member itself was paused.
constexpr Duration kContainerLookMax = milliseconds(500);
constexpr Duration kSearchInterval = seconds(1);
/// Aeron's client tells its driver twice a second that it lives.
constexpr Duration kContainerHeartbeat = milliseconds(500);
constexpr Duration kContainerSilenceMax = seconds(2);
/// Clients' requests wait when the container has made no progress for so long, or has missed a heartbeat.
constexpr Duration kContainerStandstill = milliseconds(100);

// source: Aeron 1.53, AeronCounters and RecoveryState.
constexpr std::int32_t kRecoveryCounter = 204;
constexpr std::int32_t kContainerErrorsCounter = 215;
struct RecoveryKey {
    std::int64_t term = 0;  // -1 without a snapshot
    std::int64_t position = 0;
    std::int64_t time = 0;
    std::int32_t cluster_id = 0;
    std::int32_t services = 1;
    std::int64_t recording_id = 0;
};

}  // namespace

std::vector<Reader> readers_of(const ExclusivePublication& stream, const CountersReader& counters) {
    std::vector<Reader> readers;
    counters.for_each([&](const auto& counter) {
        if (counter.type_id == layout::counter_type::kSubscriberPosition &&
            counter.reference_id == stream.registration_id()) {
            readers.push_back({counter.owner_id, counter.registration_id, counter.id});
        }
    });
    return readers;
}

std::string channel_of(const ExclusivePublication& stream) {
    return "aeron:ipc?session-id=" + std::to_string(stream.session_id());
}

void report(const cluster::LayerPorts& member, std::string line) {
    if (member.options.on_error) {
        member.options.on_error({ErrorCode::kGeneric, std::move(line)});
    }
}

void report_malformed(const cluster::LayerPorts& member, std::int32_t stream_id) {
    report(member, "dropped a malformed or unexpected message on IPC stream " + std::to_string(stream_id) +
                       ": only one ClusteredServiceContainer of Aeron may write there");
}

ContainerWatch::ContainerWatch(const cluster::LayerPorts& member)
    : member_(member), counters_(member.client.counters()) {}

/// A container subscribes before it looks for the counter. One that comes later finds none, and only waits.
Result<bool> ContainerWatch::await_start(const ExclusivePublication& orders) {
    if (!recovery_.is_asked()) {
        const cluster::StateMachine& state = member_.state;
        const RecoveryKey key{state.position() > 0 ? state.term() : -1, state.position(),
            in_unit(member_.options.time_unit, state.time_ns()), member_.options.cluster_id};
        recovery_ = {
            member_.client, {kRecoveryCounter, std::as_bytes(std::span(&key, 1)), "Cluster recovery"}};
    }
    if (recovery_.poll() && recovery_.get() == nullptr) {
        return fail(ErrorCode::kGeneric, recovery_.error());
    }
    const std::vector<Reader> readers =
        started_.empty() ? std::vector<Reader>() : readers_of(orders, counters_);
    std::erase_if(
        started_, [&](std::int64_t id) { return std::ranges::count(readers, id, &Reader::client_id) == 0; });
    state_ = started_.empty()     ? ContainerState::kAbsent
             : readers.size() > 1 ? ContainerState::kDoubled
                                  : ContainerState::kFine;
    if (state_ != ContainerState::kFine) {
        return false;
    }
    of_orders_ = readers.front();
    heartbeat_ =
        counters_.find(layout::counter_type::kClientHeartbeat, of_orders_.client_id).value_or(kNullCounterId);
    recovery_ = {};
    return true;
}

void ContainerWatch::on_started(const sbe::Decoder<ServiceAck>& ack) {
    const std::int64_t client_id = ack.get<"relevantId">();
    if (ack.get<"serviceId">() != 0) {
        report(member_,
            "a Java container has a serviceId, but a member runs only one service: start it with serviceId 0");
    } else if (client_id < 0) {
        report(member_,
            "the Java service has failed to start, and the member waits for another: see the container's output");
    } else if (std::ranges::count(started_, client_id) == 0) {
        started_.push_back(client_id);
    }
}

void ContainerWatch::on_joined(
    const ExclusivePublication& orders, const ExclusivePublication& log, Instant now) {
    search(orders, now);
    threw_at_.reset();
    const std::vector<Reader> readers = readers_of(log, counters_);
    const auto own = std::ranges::find(readers, of_orders_.client_id, &Reader::client_id);
    of_log_ = own != readers.end() ? *own : Reader{};
}

Status ContainerWatch::poll(
    const ExclusivePublication& orders, std::optional<Duration> patience, Instant now) {
    const Duration least = member_.options.election_timeout;
    // A supervisor starts the next container before the driver gives a killed one up.
    if ((silent_ >= kContainerSilenceMax && has_second_) ||
        !counters_.is_allocated(of_orders_.position_counter) ||
        counters_.registration_id(of_orders_.position_counter) != of_orders_.registration_id) {
        return fail(ErrorCode::kGeneric,
            "the Java container has ended, or was silent for too long: see its output, "
            "and start the member and the container again");
    }
    const Duration passed = std::min(now - std::exchange(looked_at_, now), kContainerLookMax);
    const std::int64_t before = std::exchange(seen_position_, position());
    waited_ = patience && seen_position_ == before ? waited_ + passed : Duration{};
    const std::int64_t last_heartbeat = std::exchange(seen_heartbeat_, counters_.value(heartbeat_));
    silent_ = seen_heartbeat_ == last_heartbeat ? silent_ + passed : Duration{};
    const bool hangs = silent_ >= std::max(kContainerSilenceMax, least + kContainerHeartbeat) ||
                       (patience && waited_ >= std::max(*patience, least));
    state_ = hangs ? ContainerState::kHangs : ContainerState::kFine;
    if (now >= search_at_) {
        search(orders, now);
    }
    if (has_second_ && seen_heartbeat_ != last_heartbeat) {
        report(member_,
            "a second Java container is attached, and gets no log: stop it, or restart it with the member");
    }
    return Done{};
}

bool ContainerWatch::is_silent() const {
    return waited_ >= kContainerStandstill || silent_ >= kContainerHeartbeat * 2;
}

/// The container's position passes an entry even if that has ended it.
bool ContainerWatch::has_accepted(const ExclusivePublication& orders, std::int64_t end, Instant now) {
    if (position() < end) {
        return false;
    }
    search(orders, now);
    return !threw_at_ || (now - *threw_at_ >= kContainerSilenceMax && !is_silent());
}

void ContainerWatch::search(const ExclusivePublication& orders, Instant now) {
    search_at_ = now + kSearchInterval;
    has_second_ = false;
    counters_.for_each([&](const auto& counter) {
        if (counter.type_id == layout::counter_type::kSubscriberPosition &&
            counter.reference_id == orders.registration_id() && counter.id != of_orders_.position_counter) {
            has_second_ = true;
        } else if (counter.type_id == kContainerErrorsCounter && counter.owner_id == of_orders_.client_id &&
                   std::exchange(seen_errors_, counter.value) < counter.value) {
            threw_at_ = now;
            report(member_, "the Java container has caught an exception: see its output or its errorHandler");
        }
    });
}

}  // namespace fulmar::bridge
