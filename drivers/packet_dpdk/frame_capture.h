/// Writes a port's frames of both directions into a pcap file (lib/decisions/0157). DPDK's callbacks copy
/// them into a ring, which a thread of this class empties.
/// threads: made and destroyed while no queue is polled; the rest by any.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "pmd_glue/control_thread.h"
#include "pmd_glue/device.h"
#include "ring/shm_mpsc_ring.h"

struct rte_eth_rxtx_callback;
struct rte_mbuf;

namespace fulmar::drivers {

class FrameCapture {
  public:
    static constexpr std::size_t kFileBytesMax = std::size_t{256} << 20;

    /// It replaces the file's content. The devices outlive the capture.
    [[nodiscard]] static Result<std::unique_ptr<FrameCapture>> open(
        const std::string& path, std::span<const std::unique_ptr<pmd_glue::Device>> devices);
    ~FrameCapture();

    /// For a frame that passes no burst.
    void add(const rte_mbuf& frame);
    /// A queue sets this while it offers frames that its device has refused before.
    static inline thread_local bool is_repeat = false;

    /// Frames that found no room in the ring or in the file.  relaxed: it tells of nothing else
    [[nodiscard]] std::uint64_t dropped() const { return dropped_.load(std::memory_order_relaxed); }
    /// One line once the file takes no more.
    [[nodiscard]] std::string trouble() const;

  private:
    struct alignas(128) Line {
        std::array<std::byte, 128> bytes;
    };
    struct Tap {
        std::uint16_t port;
        std::uint16_t queue;
        const rte_eth_rxtx_callback* received;
        const rte_eth_rxtx_callback* sent;
    };

    explicit FrameCapture(std::string path);
    Status begin_file();
    Status tap(std::uint16_t port, std::uint16_t queue);
    void write_frames();
    bool append(std::span<const std::byte> bytes);

    const std::string path_;
    int file_ = -1;
    std::size_t length_ = 0;
    std::vector<std::byte> batch_;
    std::vector<Tap> taps_;
    std::atomic<std::uint64_t> dropped_{0};
    std::atomic<int> error_{0};  // the errno that has ended it
    std::vector<Line> memory_;
    ring::ShmMpscRing ring_;
    std::optional<pmd_glue::ControlThread> writer_;
};

}  // namespace fulmar::drivers
