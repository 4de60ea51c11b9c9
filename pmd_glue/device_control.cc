// The control calls of a running device, and what other threads read of their answers.
#include <array>
#include <fmt/format.h>
#include <rte_ethdev.h>

#include "base/statistic.h"
#include "pmd_glue/device.h"
#include "pmd_glue/port_lock.h"

namespace fulmar::pmd_glue {
namespace {

/// For the link, flow rules and the kernel's frames.
constexpr Duration kQuickInterval = milliseconds(10);
/// For statistics, and for what the device has refused.
constexpr Duration kSlowInterval = milliseconds(500);

constexpr std::array kStatsFields{&DeviceStats::rx_packets, &DeviceStats::rx_bytes, &DeviceStats::tx_packets,
    &DeviceStats::tx_bytes, &DeviceStats::rx_missed, &DeviceStats::rx_errors, &DeviceStats::tx_errors,
    &DeviceStats::rx_no_buffer};

std::optional<DeviceStats> ask_stats(std::uint16_t port_id) {
    rte_eth_stats raw{};
    if (::rte_eth_stats_get(port_id, &raw) != 0) {
        return std::nullopt;
    }
    return DeviceStats{.rx_packets = raw.ipackets,
        .rx_bytes = raw.ibytes,
        .tx_packets = raw.opackets,
        .tx_bytes = raw.obytes,
        .rx_missed = raw.imissed,
        .rx_errors = raw.ierrors,
        .tx_errors = raw.oerrors,
        .rx_no_buffer = raw.rx_nombuf};
}

}  // namespace

DeviceStats& DeviceStats::operator+=(const DeviceStats& other) {
    for (const auto field : kStatsFields) {
        this->*field += other.*field;
    }
    return *this;
}

/// The first round is made here, while the process still has the rights that it started with.
void Device::start_control() {
    extended_ = std::make_unique<ExtendedStats>(port_id_);
    control_round();
    const bool is_quick = may_have_firmware() || steering_ != nullptr;
    control_thread_ = std::make_unique<ControlThread>(
        is_quick ? kQuickInterval : kSlowInterval, [this] { control_round(); });
}

void Device::control_round() {
    check_presence();
    const std::shared_lock lock(port_lock(port_id_), std::try_to_lock);
    if (!lock.owns_lock() || is_being_reset() || is_gone()) {
        seen_up_.store(false, std::memory_order_relaxed);  // relaxed: see link_up()
        return;
    }
    if (may_have_firmware()) {
        seen_up_.store(ask_link(), std::memory_order_relaxed);
    }
    if (steering_ != nullptr) {
        steering_->apply();
    }
    if (group_filter_ != nullptr) {
        group_filter_->apply();
    }
    if (isolation_ != nullptr) {
        isolation_->kernel_frames().collect();
    }
    if (const auto now = std::chrono::steady_clock::now(); now >= next_slow_round_) {
        next_slow_round_ = now + std::chrono::nanoseconds(kSlowInterval.ns);
        slow_round();
    }
}

void Device::slow_round() {
    if (::rte_eth_dev_is_removed(port_id_) != 0) {
        is_gone_ = true;
        return;
    }
    if (clock_ != nullptr) {
        clock_->compare();
    }
    if (refuses_groups()) {
        group_filter_->set_again();
    }
    if (may_have_firmware()) {
        update_stats();
    }
    extended_->read();
}

/// The caller holds the port's lock.
void Device::update_stats() const {
    const std::unique_lock lock(stats_mutex_, std::try_to_lock);
    if (const auto raw = lock.owns_lock() ? ask_stats(port_id_) : std::nullopt) {
        for (const auto field : kStatsFields) {
            const std::uint64_t value = (*raw).*field;
            base::count(seen_stats_.*field, value >= raw_stats_.*field ? value - raw_stats_.*field : value);
        }
        raw_stats_ = *raw;
        base::count(seen_stats_.rx_missed, sockets_ ? sockets_->take_missed() : 0);
    }
}

DeviceStats Device::stats() const {
    if (!may_have_firmware()) {
        const std::shared_lock lock(port_lock(port_id_), std::try_to_lock);
        if (lock.owns_lock()) {
            update_stats();
        }
    }
    DeviceStats stats;
    for (const auto field : kStatsFields) {
        stats.*field = base::read_count(seen_stats_.*field);
    }
    return stats;
}

void Device::set_groups(std::span<const std::uint32_t> groups) {
    if (group_filter_ != nullptr) {
        group_filter_->set(groups);
        control_thread_->wake();
    }
}

std::string Device::trouble() const {
    if (const std::string failed = is_being_reset() ? reset_->trouble() : std::string(); !failed.empty()) {
        return failed + "; the driver keeps trying";
    }
    if (is_gone()) {
        return explain_absence();
    }
    if (refusals_ > 1) {  // A server that is just starting refuses once.
        return info_.name +
               ": its server runs, but does not accept this client: a memif has only one, so stop the other client or use another socket";
    }
    const std::string reason = refuses_groups() ? group_filter_->trouble() : std::string();
    if (reason.empty()) {
        return {};
    }
    return fmt::format("{}: the device does not let all multicast groups in: {}; {}", info_.name, reason,
        isolation_ != nullptr ? "its flow rules need CAP_NET_RAW"
                              : "join fewer groups, or let the host trust a virtual function: ip link set "
                                "INTERFACE vf NUMBER trust on");
}

}  // namespace fulmar::pmd_glue
