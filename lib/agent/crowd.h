/// Serves many active streams in one duty cycle, and reads packets in between. Such a cycle sends thousands
/// of packets. With one burst read per cycle, the queues would drop most answers, and the repairs would add
/// to the load (lib/decisions/0073).
/// threads: one agent.  Bounds: memory is taken in reserve(), and none in a duty cycle.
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
    explicit Crowd(const CrowdOptions& options) : options_(options) {}

    void reserve(std::size_t streams) { round_.reserve(std::bit_ceil(streams)); }

    [[nodiscard]] bool is_formed_by(const std::vector<Stream*>& active) const {
        return active.size() >= options_.streams_min;
    }

    /// Calls turn(stream) for each active stream, beginning with another one each time, and read() in
    /// between. Both return packets, and so does this. Both may wake streams, and a turn may put its own to
    /// rest.
    template <class Turn, class Read>
    int serve(const std::vector<Stream*>& active, Turn&& turn, Read&& read) {
        first_ = first_ + 1 < std::ssize(active) ? first_ + 1 : 0;
        round_.resize(active.size());
        std::ranges::rotate_copy(active, active.begin() + first_, round_.begin());
        int work = 0;
        int sent = 0;
        for (Stream* stream : round_) {
            sent += turn(*stream);
            if (sent >= options_.packets_between_reads) {
                work += std::exchange(sent, 0) + read();
            }
        }
        return work + sent;
    }

  private:
    CrowdOptions options_;
    std::ptrdiff_t first_ = 0;
    std::vector<Stream*> round_;  ///< a copy, because waking and resting reorder the active streams
};

}  // namespace fulmar::agent
