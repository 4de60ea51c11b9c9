#include "agent/raw_traffic.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "fulmar/raw_address.h"
#include "wake/seat.h"

namespace fulmar::agent {
namespace {

/// A DPDK port keeps only a few datagrams while it asks for a neighbour. So the first message waits for the
/// answer, and so does the first after the port held back. After this time they are sent all the same.
constexpr Duration kNeighbourWait = seconds(1);
constexpr Instant kWaitNotBegun = Instant::never();
/// A publisher's limit moves when an eighth of its window, which is half a term, has been sent.
constexpr std::int32_t kLimitStepsPerTerm = 16;
/// A receiver that is awake looks so often for losses that no datagram has revealed.
constexpr Duration kLossLookInterval = milliseconds(2);

}  // namespace

void RawTraffic::add(Instant now, RawStream& stream) {
    if (stream.image) {
        take_drops(*stream.transport);  // They are from before its time.
        stream.losses = stream.transport->binding->losses();
        stream.transport->raw_streams.push_back(&stream);
        images_.push_back(&stream);
        owing_.reserve(images_.size());
    } else {
        outlets_.push_back(&stream);
        stream.waits_until = kWaitNotBegun;
        if (const port::Endpoint& to = stream.outlet->destination(); to.valid()) {
            (void)stream.transport->queue->resolve(now, to);
        }
        wake::listen(stream.outlet->log().frame_listeners(), seats_);
        ++additions_;
    }
    // SYNC(raw.phase): release; each later datagram reaches the stream.
    stream.phase.store(RawStream::Phase::kServed, std::memory_order_release);
}

void RawTraffic::remove(RawStream& stream) {
    std::erase(stream.transport->raw_streams, &stream);
    std::erase(images_, &stream);
    std::erase(owing_, &stream);
    std::erase(outlets_, &stream);
    is_held_up_ = is_held_up_ && !outlets_.empty();
    // SYNC(raw.phase): release; the conductor may free it from here on.
    stream.phase.store(RawStream::Phase::kReleased, std::memory_order_release);
}

[[gnu::noinline]] std::uint64_t RawTraffic::on_datagram(
    const ReceiveTransport& transport, const port::RxPacket& packet) {
    if (transport.binding->dropped != 0) [[unlikely]] {
        take_drops(transport);
    }
    std::uint64_t listeners = 0;
    for (RawStream* stream : transport.raw_streams) {
        if (stream->source != 0 && stream->source != packet.source.ip.to_v4() &&
            !FULMAR_PLANTED(kRawAnySource)) {
            continue;
        }
        transport::RawImage& image = *stream->image;
        image.on_datagram({packet.bytes, packet.length}, reserved_value(*stream, packet));
        if (image.owes_mark() && !std::exchange(stream->is_owing, true)) [[unlikely]] {
            owing_.push_back(stream);
        }
        if (FULMAR_PLANTED(kRawLossShared) && image.owes_mark()) {
            break;
        }
        if (image.log().is_heeded()) [[unlikely]] {
            listeners |= note_arrival(*stream);
        }
    }
    return listeners;
}

/// A socket does not say whose datagrams it has dropped.
void RawTraffic::take_drops(const ReceiveTransport& transport) {
    const std::int64_t dropped = std::exchange(transport.binding->dropped, 0);
    for (RawStream* stream : transport.raw_streams) {
        note_loss(*stream, stream->source == 0 ? wire::Loss::kSocket : wire::Loss::kPort, dropped);
    }
}

void RawTraffic::look_for_losses(RawStream& stream) {
    const auto rise = [](std::uint64_t from, std::uint64_t to) {
        return static_cast<std::int64_t>(to >= from ? to - from : to);
    };
    take_drops(*stream.transport);
    const port::Binding::Losses former = std::exchange(stream.losses, stream.transport->binding->losses());
    note_loss(stream, wire::Loss::kPort,
        rise(former.missed, stream.losses.missed) + rise(former.too_long, stream.losses.too_long));
    if (stream.losses.outages != former.outages) {
        note_loss(stream, wire::Loss::kLink, 0);
    }
}

void RawTraffic::note_loss(RawStream& stream, wire::Loss loss, std::int64_t datagrams) {
    if (datagrams > 0 || loss == wire::Loss::kLink) {
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a subscription has one
        stream.image->on_loss(loss, datagrams);
        if (!std::exchange(stream.is_owing, true)) {
            owing_.push_back(&stream);
        }
    }
}

/// The driver's own time stands in where the port does not say when the medium had a packet.
std::int64_t RawTraffic::reserved_value(const RawStream& stream, const port::RxPacket& packet) const {
    if (stream.stamp == RawStream::Stamp::kSender) [[likely]] {
        return RawAddress{packet.source.ip.to_v4(), packet.source.port}.reserved_value();
    }
    const std::int64_t media_ns =
        stream.stamp == RawStream::Stamp::kMediaTime ? stream.transport->queue->received_at(packet) : 0;
    return media_ns != 0 ? media_ns : clock_->epoch_ns();
}

std::uint64_t RawTraffic::note_arrival(const RawStream& stream) const {
    const layout::LogBuffer& log = stream.image->log();
    if (log.is_resting()) {
        log.set_resting(false);
        arrivals_.post(stream.log_id);
    }
    return layout::Audience(log.frame_listeners(), bells_).listeners();
}

[[gnu::noinline]] int RawTraffic::poll(Instant now) {
    is_held_up_ = false;
    if (now >= next_look_) [[unlikely]] {
        next_look_ = now + kLossLookInterval;
        for (RawStream* stream : images_) {
            look_for_losses(*stream);
        }
    }
    int work = owing_.empty() || FULMAR_PLANTED(kRawMarkWaits) ? 0 : mark_overruns();
    for (RawStream* stream : outlets_) {
        work += send(now, *stream);
    }
    return work;
}

int RawTraffic::mark_overruns() {
    return static_cast<int>(std::erase_if(owing_, [this](RawStream* stream) {
        transport::RawImage& image = *stream->image;
        const std::int64_t before = image.position();
        if (image.owes_mark()) {
            image.mark_overrun();
        }
        if (const std::uint64_t seats = image.position() != before ? note_arrival(*stream) : 0; seats != 0) {
            bells_->ring(seats);
        }
        stream->is_owing = image.owes_mark();
        return !stream->is_owing;
    }));
}

int RawTraffic::send(Instant now, RawStream& stream) {
    transport::RawOutlet& outlet = *stream.outlet;
    port::PacketQueue& queue = *stream.transport->queue;
    const std::int64_t before = outlet.position();
    const std::size_t count = outlet.gather(packets_);
    if (count != 0 && now < stream.waits_until) [[unlikely]] {
        if (!queue.resolve(now, packets_[0].destination)) {
            stream.waits_until = std::min(stream.waits_until, now + kNeighbourWait);
            is_held_up_ = true;
            return 0;
        }
        stream.waits_until = {};
    }
    const std::size_t taken = count == 0 ? 0 : queue.send(now, std::span(packets_).first(count));
    outlet.on_sent(FULMAR_PLANTED(kRawUnsentForgotten) ? count : taken);
    if (std::uint64_t& unsent = stream.transport->binding->unsent; unsent != 0) [[unlikely]] {
        outlet.counters().dropped.increment_relaxed(static_cast<std::int64_t>(std::exchange(unsent, 0)));
    }
    if (taken < count) [[unlikely]] {
        is_held_up_ = true;
        stream.waits_until = kWaitNotBegun;
    }
    if (outlet.position() > stream.tell_at && bells_ != nullptr) [[unlikely]] {
        stream.tell_at = outlet.position() + outlet.log().term_length() / kLimitStepsPerTerm;
        bells_->tell(layout::Topic::kConductor);
    }
    return std::max(static_cast<int>(taken), outlet.position() != before ? 1 : 0);
}

void RawTraffic::listen(std::uint64_t seat) {
    seats_ |= seat;
    for (const RawStream* stream : outlets_) {
        wake::listen(stream->outlet->log().frame_listeners(), seat);
    }
}

void RawTraffic::stop_listening(std::uint64_t seat) {
    seats_ &= ~seat;
    for (const RawStream* stream : outlets_) {
        wake::stop_listening(stream->outlet->log().frame_listeners(), seat);
    }
}

/// A port that had no room says nothing when it has some again.
void RawTraffic::plan_sleep(bool has_silent_client, wake::Nap& nap) const {
    nap.must_look |= is_held_up_ || (has_silent_client && !(outlets_.empty() && owing_.empty()));
}

}  // namespace fulmar::agent
