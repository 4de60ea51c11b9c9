#include "drivers/packet_dpdk/frame_capture.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <fcntl.h>
#include <fmt/format.h>
#include <rte_ethdev.h>
#include <rte_malloc.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace fulmar::drivers {
namespace {

constexpr std::size_t kCaptureRingBytes = std::size_t{8} << 20;
constexpr std::size_t kCaptureBatchFrames = 256;

// source: pcap-savefile(5). Both are in the writer's byte order.
struct PcapFileHeader {
    std::uint32_t magic = 0xA1B23C4D;  // for times in nanoseconds
    std::uint16_t major = 2;
    std::uint16_t minor = 4;
    std::uint64_t reserved = 0;
    std::uint32_t frame_length_max = 1 << 18;
    std::uint32_t link_type = 1;  // Ethernet
};
struct PcapFrameHeader {
    std::uint32_t seconds;
    std::uint32_t nanoseconds;
    std::uint32_t stored_length;
    std::uint32_t length;
};

std::uint16_t capture_sent(
    std::uint16_t /*port*/, std::uint16_t /*queue*/, rte_mbuf** frames, std::uint16_t count, void* capture) {
    for (const rte_mbuf* frame : std::span(frames, FrameCapture::is_repeat ? 0 : count)) {
        static_cast<FrameCapture*>(capture)->add(*frame);
    }
    return count;
}

std::uint16_t capture_received(std::uint16_t port, std::uint16_t queue, rte_mbuf** frames,
    std::uint16_t count, std::uint16_t /*room*/, void* capture) {
    return capture_sent(port, queue, frames, count, capture);
}

}  // namespace

FrameCapture::FrameCapture(std::string path)
    : path_(std::move(path)),
      memory_((kCaptureRingBytes + ring::kShmRingTrailerBytes) / sizeof(Line)),
      ring_(ring::ShmMpscRing::attach(std::as_writable_bytes(std::span(memory_))).value()) {}

Result<std::unique_ptr<FrameCapture>> FrameCapture::open(
    const std::string& path, std::span<const std::unique_ptr<pmd_glue::Device>> devices) {
    std::unique_ptr<FrameCapture> capture(new FrameCapture(path));
    FULMAR_TRY_VOID(capture->begin_file());
    for (const auto& device : devices) {
        for (std::uint16_t queue = 0; queue < device->info().queue_pairs; ++queue) {
            FULMAR_TRY_VOID(capture->tap(device->port_id(), queue));
        }
    }
    capture->writer_.emplace(milliseconds(2), [own = capture.get()] { own->write_frames(); });
    return capture;
}

FrameCapture::~FrameCapture() {
    for (const Tap& each : taps_) {
        // DPDK leaves it to us to free them.
        if (::rte_eth_remove_rx_callback(each.port, each.queue, each.received) == 0) {
            ::rte_free(const_cast<rte_eth_rxtx_callback*>(each.received));
        }
        if (::rte_eth_remove_tx_callback(each.port, each.queue, each.sent) == 0) {
            ::rte_free(const_cast<rte_eth_rxtx_callback*>(each.sent));
        }
    }
    writer_.reset();
    if (file_ >= 0) {
        write_frames();
        (void)::close(file_);
    }
}

Status FrameCapture::begin_file() {
    const auto refuse = [this](const std::string& why) {
        return fail(ErrorCode::kGeneric, fmt::format("capture={}: {}: name another file", path_, why));
    };
    file_ =
        ::open(path_.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, S_IRUSR | S_IWUSR);
    struct stat found {};
    if (file_ < 0 || ::fstat(file_, &found) != 0) {
        return refuse(errno == ELOOP || errno == ENXIO ? "it is a link, a pipe or a socket"
                                                       : std::generic_category().message(errno));
    }
    if (!S_ISREG(found.st_mode) || found.st_uid != ::geteuid()) {
        return refuse("it is not a plain file of this user");
    }
    if (::flock(file_, LOCK_EX | LOCK_NB) != 0) {
        return refuse("another port writes to it");
    }
    if (::fchmod(file_, S_IRUSR | S_IWUSR) != 0 || ::ftruncate(file_, 0) != 0) {
        return refuse(std::generic_category().message(errno));
    }
    const PcapFileHeader header;
    (void)append(std::as_bytes(std::span(&header, 1)));  // A full disk ends only the capture.
    return Done{};
}

Status FrameCapture::tap(std::uint16_t port, std::uint16_t queue) {
    taps_.push_back({port, queue, ::rte_eth_add_rx_callback(port, queue, capture_received, this),
        ::rte_eth_add_tx_callback(port, queue, capture_sent, this)});
    if (taps_.back().received == nullptr || taps_.back().sent == nullptr) {
        return fail(ErrorCode::kGeneric, "this DPDK has no callbacks for its queues: leave capture= out");
    }
    return Done{};
}

void FrameCapture::add(const rte_mbuf& frame) {
    const auto claim = error_.load(std::memory_order_relaxed) == 0  // relaxed: it tells of nothing else
                           ? ring_.try_claim(1, sizeof(PcapFrameHeader) + frame.pkt_len)
                           : ring::ShmMpscRing::Claim{};
    if (!claim.valid()) {
        dropped_.fetch_add(1, std::memory_order_relaxed);  // relaxed: a count alone
        return;
    }
    timespec now{};
    (void)::clock_gettime(CLOCK_REALTIME, &now);
    const PcapFrameHeader header{static_cast<std::uint32_t>(now.tv_sec),
        static_cast<std::uint32_t>(now.tv_nsec), frame.pkt_len, frame.pkt_len};
    std::memcpy(claim.body().data(), &header, sizeof header);
    std::byte* const to = claim.body().data() + sizeof header;
    // DPDK copies only a frame that has several pieces.
    if (const void* whole = ::rte_pktmbuf_read(&frame, 0, frame.pkt_len, to);
        whole != nullptr && whole != to) {
        std::memcpy(to, whole, frame.pkt_len);
    }
    ring::ShmMpscRing::commit(claim);
}

void FrameCapture::write_frames() {
    const auto take = [this](std::int32_t /*type*/, std::span<const std::byte> frame) {
        batch_.insert(batch_.end(), frame.begin(), frame.end());
    };
    for (std::int64_t before = -1; before != ring_.consumer_position(); batch_.clear()) {
        before = ring_.consumer_position();
        if (const std::size_t frames = ring_.read(take, kCaptureBatchFrames); !append(batch_)) {
            dropped_.fetch_add(frames, std::memory_order_relaxed);  // relaxed: a count alone
        }
    }
}

/// The file ends with a whole frame also after a failure.
bool FrameCapture::append(std::span<const std::byte> bytes) {
    if (error_ == 0 && length_ + bytes.size() > kFileBytesMax) {
        error_ = EFBIG;
    }
    for (auto rest = bytes; error_ == 0 && !rest.empty();) {
        if (const ssize_t written = ::write(file_, rest.data(), rest.size()); written >= 0) {
            rest = rest.subspan(static_cast<std::size_t>(written));
        } else if (const int error = errno; error != EINTR) {
            error_ = ::ftruncate(file_, static_cast<off_t>(length_)) == 0 ? error : errno;
        }
    }
    length_ += bytes.size();
    return error_ == 0;
}

std::string FrameCapture::trouble() const {
    const int error = error_;
    return error == 0
               ? ""
               : fmt::format(
                     "the capture {} has ended ({}), and the port goes on: a restart begins a new one", path_,
                     error == EFBIG ? "it has its greatest size" : std::generic_category().message(error));
}

}  // namespace fulmar::drivers
