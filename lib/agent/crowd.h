/// Serves many active streams in one duty cycle, and reads packets in between. Such a cycle sends thousands
/// of packets. With one burst read per cycle, the queues would drop most answers, and the repairs would add
/// to the load (lib/decisions/0073).
///
/// Streams with priority come first in each cycle. Beside such streams the others send only a
/// fixed number of packets, and the next cycle goes on where that one has stopped (lib/decisions/0147).
/// threads: one agent.  Bounds: memory is taken in add(), and none in a duty cycle.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <utility>
#include <vector>

namespace fulmar::agent {

struct CrowdOptions {
    std::size_t streams_min = 8;  ///< fewer active streams are no crowd
    int packets_between_reads = 32;

    bool operator==(const CrowdOptions&) const = default;
};

/// Calls read_burst() until it returns 0, and returns the sum. A flood cannot keep the agent here.
template <class ReadBurst>
int read_bursts(ReadBurst&& read_burst) {
    constexpr int kBurstsMax = 8;
    int total = 0;
    for (int i = 0; i < kBurstsMax; ++i) {
        const int packets = read_burst();
        if (packets == 0) {
            break;
        }
        total += packets;
    }
    return total;
}

template <class Stream>
class Crowd {
  public:
    /// packets_max: what the streams without priority may send in one cycle. The last turn may exceed it.
    Crowd(const CrowdOptions& options, int packets_max) : options_(options), packets_max_(packets_max) {}

    /// streams: how many there are with this one.
    void add(Stream& stream, std::size_t streams) {
        round_.reserve(std::bit_ceil(streams));
        if (stream.options().has_priority) {
            prior_.push_back(&stream);
        }
    }
    void remove(Stream& stream) {
        std::erase(round_, &stream);
        std::erase(prior_, &stream);
    }

    [[nodiscard]] bool is_formed_by(const std::vector<Stream*>& active) const {
        return active.size() >= options_.streams_min;
    }

    [[nodiscard]] bool is_limited() const { return !prior_.empty(); }
    /// All calls of serve() from here to the next call share one limit.
    void begin_cycle() { left_ = packets_max_; }

    /// Calls turn(stream) for the active streams, and read() in between. Both return packets, and so does
    /// this. Both may wake streams, and a turn may put its own to rest.
    template <class Turn, class Read>
    int serve(const std::vector<Stream*>& active, Turn&& turn, Read&& read) {
        int sent = 0;
        for (Stream* stream : prior_) {
            sent += stream->turn.is_resting ? 0 : turn(*stream);
        }
        if (round_.empty() && !active.empty()) {
            first_ = first_ + 1 < std::ssize(active) ? first_ + 1 : 0;
            round_.resize(active.size());
            std::ranges::rotate_copy(active, active.begin() + first_, round_.rbegin());
        }
        int work = 0;
        while (!round_.empty() && (left_ > 0 || !is_limited())) {
            Stream& stream = *round_.back();
            round_.pop_back();
            const int packets = stream.turn.is_resting || stream.options().has_priority ? 0 : turn(stream);
            left_ -= packets;
            sent += packets;
            if (sent >= options_.packets_between_reads) {
                work += std::exchange(sent, 0);
                work += is_limited() && work > 2 * packets_max_ ? 0 : read();  // The next cycle comes soon.
            }
        }
        return work + sent;
    }

  private:
    CrowdOptions options_;
    int packets_max_;
    int left_ = 0;
    std::ptrdiff_t first_ = 0;  ///< Each round begins with another stream.
    /// The streams that await their turn, the next one last. Waking and resting reorder the active ones.
    std::vector<Stream*> round_;
    std::vector<Stream*> prior_;
};

}  // namespace fulmar::agent
