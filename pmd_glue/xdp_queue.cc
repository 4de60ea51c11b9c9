#include "pmd_glue/xdp_queue.h"

#include <cerrno>
#include <chrono>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/if_xdp.h>
#include <net/if.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace fulmar::pmd_glue {
namespace {

// No event tells that the kernel has taken a queue back, and no table has the queues that are taken: only who
// asks for one learns it.
constexpr std::chrono::milliseconds kQueuePause{2};
constexpr std::chrono::seconds kQueueTimeout{1};
constexpr int kSealTries = 10;

/// One page that the kernel holds for as long as a socket that was given it has its queue.
class HeldPage {
  public:
    HeldPage() : bytes_(static_cast<std::size_t>(::sysconf(_SC_PAGESIZE))) {
        file_ = ::memfd_create("fulmar-af_xdp", MFD_CLOEXEC | MFD_ALLOW_SEALING);
        if (file_ >= 0 && ::ftruncate(file_, static_cast<off_t>(bytes_)) == 0) {
            page_ = ::mmap(nullptr, bytes_, PROT_READ | PROT_WRITE, MAP_SHARED, file_, 0);
        }
    }
    /// Returns when the kernel holds the page no longer.
    ~HeldPage() {
        if (page_ != MAP_FAILED) {
            ::munmap(page_, bytes_);
            // The kernel seals no page that it may yet write to. It waits up to 150 ms for an end of that.
            for (int tries = 0; tries < kSealTries; ++tries) {
                if (::fcntl(file_, F_ADD_SEALS, F_SEAL_WRITE) == 0 || errno != EBUSY) {
                    break;
                }
            }
        }
        if (file_ >= 0) {
            ::close(file_);
        }
    }
    HeldPage(const HeldPage&) = delete;
    HeldPage& operator=(const HeldPage&) = delete;

    [[nodiscard]] xdp_umem_reg registration() const {
        xdp_umem_reg all{};
        all.addr = reinterpret_cast<std::uintptr_t>(page_);
        all.len = bytes_;
        all.chunk_size = static_cast<std::uint32_t>(bytes_);
        return all;
    }

  private:
    std::size_t bytes_;
    int file_ = -1;
    void* page_ = MAP_FAILED;
};

/// Takes the queue and gives it back. Its packets go where they went before.
/// Returns false when another socket has it. Whatever else is wrong, who opens the queue finds it again.
bool is_free(unsigned interface, std::uint16_t queue) {
    const HeldPage page;
    const int socket = ::socket(AF_XDP, SOCK_RAW | SOCK_CLOEXEC, 0);
    if (socket < 0) {
        return true;
    }
    const auto all = page.registration();
    ::setsockopt(socket, SOL_XDP, XDP_UMEM_REG, &all, sizeof all);
    const int entries = 1;
    for (const int ring : {XDP_UMEM_FILL_RING, XDP_UMEM_COMPLETION_RING, XDP_RX_RING}) {
        ::setsockopt(socket, SOL_XDP, ring, &entries, sizeof entries);
    }
    sockaddr_xdp address{};
    address.sxdp_family = AF_XDP;
    address.sxdp_flags = XDP_COPY;  // the device itself hears nothing of it
    address.sxdp_ifindex = interface;
    address.sxdp_queue_id = queue;
    const int result = ::bind(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    const bool is_taken = result != 0 && errno == EBUSY;
    ::close(socket);
    return !is_taken;
}

}  // namespace

Status await_xdp_queue(const std::string& interface_name, std::uint16_t queue) {
    const auto interface = ::if_nametoindex(interface_name.c_str());
    const auto end = std::chrono::steady_clock::now() + kQueueTimeout;
    while (!is_free(interface, queue)) {
        if (std::chrono::steady_clock::now() > end) {
            return fail(ErrorCode::kGeneric,
                fmt::format("af_xdp:{}: another program reads this interface: stop it, or choose another one",
                    interface_name));
        }
        std::this_thread::sleep_for(kQueuePause);
    }
    return Done{};
}

}  // namespace fulmar::pmd_glue
