// The floor under a sequencer's leader: the copies and the checksum that it needs for a message of 288 B.
//   bare_leader MTU SECONDS
// Each frame goes from a packet into the ingress's term, from there into the log's, and from the log into two
// followers' packets and into the feed's term. The result is one line of JSON, as fulmar-perf writes it.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <span>
#include <vector>

#include "archive/checksum.h"

namespace fulmar::bench {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kMessage = 288;
constexpr std::size_t kHeaders = 96;  ///< of a frame and of its batch
constexpr std::size_t kMtuMax = 65'504;
// These are the defaults. A log has three terms.
constexpr std::size_t kLog = 3 * (std::size_t{16} << 20);
constexpr std::size_t kIngress = 3 * (std::size_t{1} << 20);
constexpr std::size_t kPackets = std::size_t{256} << 10;

/// Memory that is used frame after frame, and then again from its start.
class Cycle {
  public:
    explicit Cycle(std::size_t length) : bytes_(length, std::byte{1}) {}

    std::span<std::byte> next(std::size_t length) {
        end_ = (end_ + length > bytes_.size() ? 0 : end_) + length;
        return std::span(bytes_).subspan(end_ - length, length);
    }
    std::span<const std::byte> append(std::span<const std::byte> frame) {
        const std::span<std::byte> place = next(frame.size());
        std::memcpy(place.data(), frame.data(), frame.size());
        return place;
    }

  private:
    std::vector<std::byte> bytes_;
    std::size_t end_ = 0;
};

void measure(std::size_t mtu, double seconds) {
    constexpr int kFramesInRound = 1000;
    const std::size_t messages = (mtu - kHeaders) / kMessage;
    Cycle arrived(kPackets);
    Cycle ingress(kIngress);
    Cycle log(kLog);
    Cycle leaving(kPackets);
    Cycle feed(kLog);
    std::uint32_t checksum = 0;
    double ordered = 0;
    const auto begin = Clock::now();
    std::chrono::duration<double> took{};
    for (; took.count() < seconds; took = Clock::now() - begin) {
        for (int i = 0; i < kFramesInRound; ++i) {
            const auto frame = log.append(ingress.append(arrived.next(kHeaders + messages * kMessage)));
            checksum = archive::crc32c(frame, checksum);
            leaving.append(frame);
            leaving.append(frame);
            feed.append(frame);
        }
        ordered += static_cast<double>(kFramesInRound * messages);
    }
    std::printf(R"({"test":"bare_leader","rate_target":"max","rate_msgs_per_s":%.0f,)"
                R"("leader_ns_per_message":%.0f,"checksum":%u})"
                "\n",
        ordered / 2 / took.count(), took.count() * 1e9 / ordered, checksum);
}

}  // namespace
}  // namespace fulmar::bench

int main(int argc, char** argv) {
    using namespace fulmar::bench;
    const std::size_t mtu = argc == 3 ? std::strtoul(argv[1], nullptr, 10) : 0;
    const double seconds = argc == 3 ? std::strtod(argv[2], nullptr) : 0;
    if (mtu < kHeaders + kMessage || mtu > kMtuMax || !(seconds > 0)) {
        (void)std::fputs("usage: bare_leader MTU(384-65504) SECONDS\n", stderr);
        return 2;
    }
    measure(mtu, seconds);
    return 0;
}
