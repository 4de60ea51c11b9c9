/// Plays the drivers of network cards that are not at hand. A virtual device takes a driver's name, and the
/// test program replaces DPDK's control calls by ones that behave as that driver's source does (22.11.11).
/// threads: any.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "drivers/packet_dpdk/dpdk_port.h"
#include "tests/dpdk/echo.h"

namespace fulmar::test {

inline constexpr auto kCardIp = port::IpAddress::v4(10, 77, 0, 9);
inline constexpr const char* kCardName = "net_null7";

struct CardModel {
    std::string driver;
    std::uint64_t tx_offloads = 0;
    unsigned interface = 0;  ///< the kernel's, where it keeps one
    std::uint64_t rx_offloads = 0;
    std::uint16_t kernel_vlan = 0;  ///< in which the kernel has an interface on `left`
    bool has_link_interrupt = false;
};

/// A packet that arrives at the card.
struct Arrival {
    port::IpAddress ip = kCardIp;
    std::uint16_t udp_port = 0;  ///< 0: it is TCP
};

struct Card {
    static constexpr int kKernel = -1;
    static constexpr int kNobody = -2;

    struct Rule;

    /// The queue that gets it, kKernel or kNobody.
    [[nodiscard]] int destination_of(const Arrival& packet);
    [[nodiscard]] bool was_called_by(std::thread::id thread);
    void forget_callers();

    CardModel model;
    std::atomic<bool> has_link{true};
    std::atomic<bool> is_removed{false};
    std::atomic<bool> is_configured{false};
    std::atomic<bool> stamps_frames{false};
    std::atomic<bool> has_net_raw{true};  ///< the process has CAP_NET_RAW
    std::atomic<bool> is_trusted{true};   ///< a virtual function may receive all groups
    std::atomic<int> extended_reads{0};
    std::atomic<int> timeouts{0};  ///< of commands that wait for an interrupt
    std::atomic<int> mtu_changes{0};
    std::atomic<bool> interrupts_for_link{false};
    std::atomic<int> link_commands{0};  ///< questions that have reached the firmware or the kernel

    std::mutex mutex;
    wire::MacAddress mac;
    bool is_started = false;
    bool is_isolated = false;
    bool is_deaf = false;
    bool takes_all_groups = false;
    std::set<wire::MacAddress> groups;
    std::vector<std::shared_ptr<Rule>> rules;
    std::set<std::thread::id> callers;
};

/// What the clock of a card reads now.
std::uint64_t card_ticks();

/// The one that was opened last.
Card& card();

/// Starts DPDK, which logs `probe_log` as if it came from probing PCI devices.
void start_dpdk(const std::vector<std::string>& pci_devices = {},
    const std::vector<std::string>& extra_args = {}, const std::string& probe_log = "");

/// A PCI port at kCardIp. The one before must be closed.
Result<std::unique_ptr<drivers::DpdkPort>> open_card(CardModel model, drivers::DpdkPortOptions options = {});

/// Polls once, and drops what arrives.
void poll(port::PacketQueue& queue, Instant now = monotonic_now());

/// Polls the port until the condition holds. False: it does not within a time that no machine needs.
template <class Condition>
[[nodiscard]] bool eventually(drivers::DpdkPort& port, Condition holds) {
    const auto deadline = monotonic_now() + seconds(30);
    while (!holds()) {
        if (monotonic_now() > deadline) {
            return false;
        }
        poll(port.queue(port::PacketPort::Role::kSender));
        poll(port.queue(port::PacketPort::Role::kReceiver));
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return true;
}

}  // namespace fulmar::test
