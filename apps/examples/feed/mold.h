// MoldUDP64, and the choice between its two lines. Nothing here does I/O or reads a clock.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <fulmar/time.h>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace mold {

using Bytes = std::span<const std::byte>;
using Session = std::array<std::byte, 10>;
// A header has the session, a sequence number of 8 bytes and a count of 2. A request is only a header.
using Header = std::array<std::byte, 20>;
inline constexpr std::uint16_t kHeartbeat = 0, kEndOfSession = 0xFFFF;  // These counts have no messages.

inline std::uint64_t read_big_endian(Bytes bytes) {
    std::uint64_t number = 0;
    for (const std::byte byte : bytes) {
        number = number << 8 | std::to_integer<std::uint64_t>(byte);
    }
    return number;
}

inline Header make_header(const Session& session, std::uint64_t sequence, std::uint64_t count) {
    Header header{};
    std::ranges::copy(session, header.begin());
    for (std::size_t at = 0; at < 10; ++at) {
        header[19 - at] = static_cast<std::byte>(at < 2 ? count >> 8 * at : sequence >> 8 * (at - 2));
    }
    return header;
}

// Removes the first message, which follows its length of 2 bytes. Returns nothing if it is cut off.
inline std::optional<Bytes> take_message(Bytes& blocks) {
    if (blocks.size() < 2 || read_big_endian(blocks.first(2)) > blocks.size() - 2) {
        return std::nullopt;
    }
    const Bytes message = blocks.subspan(2, read_big_endian(blocks.first(2)));
    blocks = blocks.subspan(2 + message.size());
    return message;
}

struct Packet {
    Session session{};
    std::uint64_t first = 0, end = 0;  // It has the messages from `first` up to, but without, `end`.
    bool ends_session = false;
    Bytes blocks{};
};

// Returns nothing unless the datagram is exactly one well-formed packet.
inline std::optional<Packet> parse(Bytes datagram) {
    if (datagram.size() < sizeof(Header)) {
        return std::nullopt;
    }
    Packet packet{.first = read_big_endian(datagram.subspan(10, 8)), .blocks = datagram.subspan(20)};
    std::ranges::copy(datagram.first<10>(), packet.session.begin());
    const std::uint64_t count = read_big_endian(datagram.subspan(18, 2));
    packet.ends_session = count == kEndOfSession;
    const std::uint64_t wanted = packet.first + (packet.ends_session ? 0 : count);
    Bytes rest = packet.blocks;
    for (packet.end = packet.first; packet.end < wanted && take_message(rest);) {
        ++packet.end;
    }
    return packet.end == wanted && rest.empty() ? std::optional(packet) : std::nullopt;
}

enum Source : std::uint8_t { kLineA, kLineB, kAnswer };

// Passes on each message of one session once and in order, from number 1. `deliver(Bytes)` returns false if
// it has no room, and gets that message again later.
template <class Deliver>
class Arbiter {
  public:
    static constexpr fulmar::Duration kLineWait = fulmar::milliseconds(1);  // for the slower line
    static constexpr fulmar::Duration kAnswerWait = fulmar::milliseconds(20);
    static constexpr std::size_t kHeldMax = 16384;  // Further packets are dropped, and asked for later.

    explicit Arbiter(Deliver deliver) : deliver_(std::move(deliver)) {}

    void on_datagram(Source source, Bytes datagram) {
        const auto packet = parse(datagram);
        if (!packet || packet->session != session_.value_or(packet->session)) {
            ++ignored;
            return;
        }
        session_ = packet->session;
        reached_[source] = std::max(reached_[source], packet->end);
        last_ = packet->ends_session ? packet->end : last_;
        if (!pass_on(*packet, source) && packet->first < packet->end && held_.size() < kHeldMax) {
            held_.try_emplace(packet->first, source, std::vector(datagram.begin(), datagram.end()));
        }
        release();
    }

    // Call it in each round. It returns a request for the first gap, when one is due.
    std::optional<Header> poll(fulmar::Instant now) {
        release();
        const std::uint64_t gap_end = held_.empty() ? std::ranges::max(reached_) : held_.begin()->first;
        if (!session_ || gap_end <= next_) {
            return std::nullopt;
        }
        if (gap_ != next_) {
            gap_ = next_;
            due_ = now + kLineWait;
            has_asked_ = false;
        }
        // Both lines are past it, or an answer had room for only a part of the last request.
        const bool is_lost = std::min(reached_[kLineA], reached_[kLineB]) > next_ || asked_end_ > next_;
        if (now < due_ && (has_asked_ || !is_lost)) {
            return std::nullopt;
        }
        asked_end_ = next_ + std::min<std::uint64_t>(gap_end - next_, kEndOfSession - 1);
        due_ = now + kAnswerWait;
        has_asked_ = true;
        ++requests;
        return make_header(*session_, next_, asked_end_ - next_);
    }

    [[nodiscard]] bool is_complete() const { return last_ == next_; }

    std::array<std::uint64_t, 3> taken{};  // how many messages each Source brought first
    std::uint64_t requests = 0;
    std::uint64_t ignored = 0;  // datagrams that are malformed, or of another session

  private:
    // Returns whether nothing of the packet is needed any more.
    bool pass_on(Packet packet, Source source) {
        for (std::uint64_t number = packet.first; number <= next_ && next_ < packet.end; ++number) {
            const Bytes message = take_message(packet.blocks).value_or(Bytes{});
            if (number == next_) {
                if (!deliver_(message)) {
                    return false;
                }
                ++next_;
                ++taken[source];
            }
        }
        return packet.end <= next_;
    }

    void release() {
        for (auto held = held_.begin(); held != held_.end() && held->first <= next_;
             held = held_.erase(held)) {
            const auto& [source, datagram] = held->second;
            if (!pass_on(parse(datagram).value_or(Packet{}), source)) {
                return;
            }
        }
    }

    Deliver deliver_;
    std::optional<Session> session_;  // that of the first packet
    std::uint64_t next_ = 1, gap_ = 0, asked_end_ = 0;
    std::optional<std::uint64_t> last_;       // the session's end
    std::array<std::uint64_t, 3> reached_{};  // the highest end from each Source
    std::map<std::uint64_t, std::pair<Source, std::vector<std::byte>>> held_;
    fulmar::Instant due_;
    bool has_asked_ = false;
};

}  // namespace mold
