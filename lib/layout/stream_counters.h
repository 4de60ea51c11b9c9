/// Which stream a counter belongs to, as tools show it.
/// threads: pure functions.  source: Aeron counters, stream position keys.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/bytes.h"
#include "layout/counters.h"
#include "layout/path_counters.h"

namespace fulmar::layout {

struct StreamCounter {
    std::string_view name;  ///< such as `snd-pos`
    bool is_receiving = false;
    std::int32_t session_id = 0;
    std::int32_t stream_id = 0;
    std::string_view channel;  ///< as much of it as the key holds
};

/// Channel text inside a counter's key; lengths are foreign.
[[nodiscard]] inline std::string_view channel_in_key(std::span<const std::byte> key, std::size_t length_at) {
    if (key.size() < length_at + 4) {
        return "";
    }
    const auto length = base::load_le<std::int32_t>(key.data(), length_at);
    const std::size_t room = key.size() - length_at - 4;
    if (length < 0) {
        return "";
    }
    const auto* text = reinterpret_cast<const char*>(key.data()) + length_at + 4;
    return {text, std::min(room, static_cast<std::size_t>(length))};
}

[[nodiscard]] inline std::string_view stream_counter_name(std::int32_t type) {
    namespace types = counter_type;
    switch (type) {
        case types::kPublisherLimit: return "pub-lmt";
        case types::kPublisherPosition: return "pub-pos";
        case types::kSenderPosition: return "snd-pos";
        case types::kSenderLimit: return "snd-lmt";
        case types::kSenderBackPressure: return "snd-bpe";
        case types::kSenderNaksReceived: return "naks-received";
        case types::kReceiverHwm: return "rcv-hwm";
        case types::kReceiverPosition: return "rcv-pos";
        case types::kReceiverNaksSent: return "naks-sent";
        case types::kImageRoundTrip: return "rcv-rtt";
        case types::kImageWindow: return "rcv-wnd";
        case types::kSubscriberPosition: return "sub-pos";
        default: return "";
    }
}

/// None: the counter is about something else.
[[nodiscard]] inline std::optional<StreamCounter> stream_of_counter(
    std::int32_t type, std::span<const std::byte> key) {
    constexpr std::size_t kSessionAt = 8;
    constexpr std::size_t kStreamAt = 12;
    constexpr std::size_t kChannelAt = 16;
    namespace types = counter_type;
    const std::string_view name = stream_counter_name(type);
    if (name.empty() || key.size() < kChannelAt + 4) {
        return std::nullopt;
    }
    const bool is_receiving = type == types::kReceiverHwm || type == types::kReceiverPosition ||
                              type == types::kReceiverNaksSent || type == types::kSubscriberPosition ||
                              type == types::kImageRoundTrip || type == types::kImageWindow;
    return StreamCounter{name, is_receiving, base::load_le<std::int32_t>(key.data(), kSessionAt),
        base::load_le<std::int32_t>(key.data(), kStreamAt), channel_in_key(key, kChannelAt)};
}

}  // namespace fulmar::layout
