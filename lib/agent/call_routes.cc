#include "agent/call_routes.h"

#include <optional>

#include "base/bytes.h"
#include "base/digest.h"
#include "config/call_tag.h"

namespace fulmar::agent {
namespace {

/// A stream leaves a way only after this silence on it.
constexpr Duration kWaySilence = seconds(1);
/// A caller repeats its call every second.
constexpr Duration kCallLifetime = seconds(3);
/// A new endpoint tries the direct way for this long, even if its caller has answered first.
constexpr Duration kDirectTrial = milliseconds(500);
constexpr std::size_t kRecentCalls = 4096;

/// Setups and heartbeats make a receiver answer, and carry no message.
bool is_way_probe(const port::TxPacket& packet) {
    return wire::read_frame_header(packet.bytes).type == wire::FrameType::kSetup ||
           base::load_le<std::int32_t>(packet.bytes, wire::field::kFrameLength) == 0;
}

bool ends_stream(const port::TxPacket& packet) {
    const wire::FrameHeader header = wire::read_frame_header(packet.bytes);
    return header.frame_length == 0 && (header.flags & wire::flag::kEndOfStream) != 0;
}

/// Other peers can learn a tag, so a route's key also has the peer's name.
std::uint64_t route_key(std::int64_t tag, std::string_view name) {
    return base::digest(std::as_bytes(std::span(name)), static_cast<std::uint64_t>(tag));
}
std::uint64_t route_key(const SendChannelEndpoint& endpoint) {
    const std::string& peer = endpoint.link.peer.text;
    const bool has_name = !find_link_role(peer) && peer.find('*') == std::string::npos;
    return route_key(endpoint.call_tag, has_name ? peer : std::string_view());
}

std::uint64_t stream_key_in(const std::byte* frame) {
    const auto key = [](const auto& read) { return stream_key(read.session_id, read.stream_id); };
    switch (wire::read_frame_header(frame).type) {
        case wire::FrameType::kNak: return key(wire::read_nak(frame));
        case wire::FrameType::kError: return key(wire::read_error(frame));
        default: return key(wire::read_rtt_measurement(frame));
    }
}

}  // namespace

/// Stands in for the endpoint's queue from the first call on. Until then it costs a packet nothing.
class CallRoutes::Route final : public port::PacketQueue {
  public:
    Route(Instant now, SendChannelEndpoint& endpoint, CallRelay& relay)
        : endpoint_(endpoint), direct_(*endpoint.transport.queue), relay_(relay), made_at_(now) {}

    [[nodiscard]] SendChannelEndpoint& endpoint() const { return endpoint_; }
    [[nodiscard]] const CallPath& path() const { return path_; }
    void step_aside() { endpoint_.transport.queue = &direct_; }
    void on_direct(Instant now) { direct_at_ = now; }
    void confirm() { is_confirmed_ = true; }
    /// Returns false if the caller is still heard at another address, or if the stream is not for this peer.
    bool on_call(Instant now, const CallPath& path) {
        if (path.peer != nullptr && !endpoint_.link.peer.admits(*path.peer)) {
            return false;
        }
        if (path != path_) {
            if (path_.caller.valid() && now - called_at_ < kWaySilence) {
                return false;
            }
            path_ = path;
            is_confirmed_ = false;
            endpoint_.transport.queue = this;
        }
        called_at_ = now;
        return true;
    }

    std::size_t send(Instant now, std::span<const port::TxPacket> packets) override {
        if (direct_at_ && now - *direct_at_ < kWaySilence) {
            // An image that has seen both ways ends only when both say so.
            if (is_confirmed_ && now - called_at_ < kCallLifetime && !packets.empty() &&
                ends_stream(packets.back())) {
                (void)relay_.post(path_, packets.back());
            }
            return direct_.send(now, packets);
        }
        const bool is_calling = now - called_at_ < kCallLifetime;
        const bool is_relayed = is_calling && is_confirmed_;
        const bool probes_directly = !is_relayed || direct_at_ || now - made_at_ < kDirectTrial;
        std::size_t taken = 0;
        for (const port::TxPacket& packet : packets) {
            const bool is_probe = is_way_probe(packet);
            if (is_probe ? probes_directly : direct_at_ && !is_relayed) {
                (void)direct_.send(now, {&packet, 1});
            }
            if ((is_probe ? is_calling : is_relayed) && !relay_.post(path_, packet)) {
                break;
            }
            ++taken;
        }
        return taken;
    }
    void collect(Bytes bytes) override { direct_.collect(bytes); }
    void send_collected() override { direct_.send_collected(); }
    void add(port::Binding& binding) override { direct_.add(binding); }
    void remove(port::Binding& binding) override { direct_.remove(binding); }
    std::size_t receive(Instant now, std::span<port::RxPacket> out) override {
        return direct_.receive(now, out);
    }
    void release(std::span<const port::RxPacket> packets) override { direct_.release(packets); }
    [[nodiscard]] const port::QueueStats& stats() const override { return direct_.stats(); }

  private:
    SendChannelEndpoint& endpoint_;
    port::PacketQueue& direct_;
    CallRelay& relay_;
    Instant made_at_;
    std::optional<Instant> direct_at_;  ///< when the subscriber was last heard directly
    CallPath path_;
    Instant called_at_;
    bool is_confirmed_ = false;  ///< a frame that names one of the streams has come by path_
};

CallRoutes::CallRoutes(CallRelay& relay) : relay_(relay) {}
CallRoutes::~CallRoutes() = default;

CallRoutes::Route* CallRoutes::find(std::uint64_t key) {
    const auto* route = routes_.find(key);
    return route != nullptr ? route->get() : nullptr;
}

CallRoutes::Route* CallRoutes::find(const SendChannelEndpoint& endpoint) {
    Route* route = find(route_key(endpoint));
    return route != nullptr && &route->endpoint() == &endpoint ? route : nullptr;
}

CallRoutes::Route* CallRoutes::find_called(std::int64_t tag, const LinkPeer* peer) {
    Route* named = peer != nullptr ? find(route_key(tag, peer->name)) : nullptr;
    return named != nullptr ? named : find(route_key(tag, {}));
}

CallRoutes::Call& CallRoutes::recent(std::int64_t tag) {
    recent_.resize(kRecentCalls);
    return recent_[static_cast<std::uint64_t>(tag) % kRecentCalls];
}

void CallRoutes::add(Instant now, SendChannelEndpoint& endpoint) {
    const std::int64_t tag = endpoint.call_tag;
    if (tag == 0 || find(route_key(endpoint)) != nullptr) {
        return;  // A second endpoint with the same tag has the direct way only.
    }
    auto& route = routes_.at(route_key(endpoint));
    route = std::make_unique<Route>(now, endpoint, relay_);
    if (!recent_.empty() && recent(tag).tag == tag) {
        (void)route->on_call(recent(tag).heard, recent(tag).path);
    }
}

void CallRoutes::remove(SendChannelEndpoint& endpoint) {
    if (Route* route = find(endpoint)) {
        route->step_aside();
        routes_.erase(route_key(endpoint));
    }
}

void CallRoutes::add_stream(const SendChannelEndpoint& endpoint, std::uint64_t key) {
    if (endpoint.call_tag != 0) {
        tags_.at(key) = route_key(endpoint);
    }
}

void CallRoutes::remove_stream(const SendChannelEndpoint& endpoint, std::uint64_t key) {
    if (endpoint.call_tag != 0) {
        tags_.erase(key);
    }
}

bool CallRoutes::admits(
    Instant now, const SendChannelEndpoint& endpoint, const wire::StatusMessage& message) {
    Route* route = find(endpoint);
    if (route == nullptr) {
        return true;
    }
    // The random id of an older visitor may look like a call tag. That visitor shows no tag, and never calls.
    if (!message.has_group_tag || !config::is_call_tag(message.group_tag)) {
        return !route->path().caller.valid();
    }
    if (message.group_tag != endpoint.call_tag) {
        return false;
    }
    route->on_direct(now);
    return true;
}

SendChannelEndpoint* CallRoutes::on_frame(Instant now, const CallPath& path, const std::byte* frame) {
    if (wire::read_frame_header(frame).type == wire::FrameType::kStatusMessage) {
        return on_status_message(now, path, wire::read_status_message(frame));
    }
    const std::uint64_t* key = tags_.find(stream_key_in(frame));
    Route* route = key != nullptr ? find(*key) : nullptr;
    if (route == nullptr || route->path() != path) {
        return nullptr;
    }
    route->confirm();
    return &route->endpoint();
}

SendChannelEndpoint* CallRoutes::on_status_message(
    Instant now, const CallPath& path, const wire::StatusMessage& message) {
    Route* route = find_called(message.group_tag, path.peer);
    if (route != nullptr && !route->on_call(now, path)) {
        return nullptr;
    }
    recent(message.group_tag) = {message.group_tag, path, now};
    const std::uint64_t key = stream_key(message.session_id, message.stream_id);
    if (route == nullptr || route->endpoint().publications.find(key) == nullptr) {
        return nullptr;
    }
    route->confirm();
    return &route->endpoint();
}

}  // namespace fulmar::agent
