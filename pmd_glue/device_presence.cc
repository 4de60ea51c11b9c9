// Cards that are removed, and interfaces that are deleted and made again.
#include <cerrno>
#include <filesystem>
#include <fmt/format.h>
#include <mutex>
#include <rte_bus_vdev.h>
#include <rte_ethdev.h>
#include <unistd.h>

#include "pmd_glue/device.h"
#include "pmd_glue/experimental.h"
#include "pmd_glue/log_capture.h"
#include "pmd_glue/port_lock.h"

namespace fulmar::pmd_glue {

/// Few of DPDK's drivers report a removal. The kernel takes this link away first, also where it then waits
/// for the process to close the card.
void Device::watch_card(const std::string& address) {
    const std::string link = "/sys/bus/pci/devices/" + address + "/driver";
    std::error_code error;
    const std::string driver = std::filesystem::read_symlink(link, error).filename();
    if (!error) {
        driver_link_ = link;
    }
    if (driver.find("uio") != std::string::npos) {
        survive_removed_cards();
    }
}

void Device::check_presence() {
    if (!driver_link_.empty() && ::access(driver_link_.c_str(), F_OK) != 0 && errno == ENOENT) {
        is_gone_ = true;
    }
    if (carrier_.active() && !is_being_reset()) {
        const bool is_deleted = carrier_.is_gone();
        if (is_deleted) {
            may_make_again_ = reset_ != nullptr && may_use_raw_packets();
        }
        is_gone_ = is_deleted;
        if (is_deleted && may_make_again_ && carrier_.current_index() != 0) {
            reset_->ask();
        }
    }
}

/// DPDK's af_xdp does not give the buffers of a closed device back, so it is not opened again. An af_packet
/// device needs CAP_NET_RAW, which the process gives up with `--user`.
std::string Device::explain_absence() const {
    if (!carrier_.active()) {
        return info_.name + ": the card was removed: put it back, and restart the driver";
    }
    return info_.name + ": the interface was deleted: make it again" +
           (may_make_again_ ? "" : ", and restart the driver");
}

/// An af_packet device stays bound to the interface that it was made for.
Status Device::make_again() {
    const int index = carrier_.current_index();
    FULMAR_TRY(interface, check_tap_interface(tapped_interface_));
    if (interface.mtu < info_.mtu) {
        return fail(
            ErrorCode::kGeneric, fmt::format("{}: the new interface has a smaller MTU: ip link set {} mtu {}",
                                     info_.name, tapped_interface_, info_.mtu));
    }
    // A new port gets the lowest free number, which has to be the one that is given up here.
    static std::mutex numbers;
    const std::scoped_lock lock(numbers, port_lock(port_id_));
    ::rte_vdev_uninit(vdev_name_.c_str());
    clear_log_lines();
    if (const int result = probe(); result != 0) {
        return failure("create it again", result);
    }
    if (std::uint16_t found = 0;
        ::rte_eth_dev_get_port_by_name(vdev_name_.c_str(), &found) != 0 || found != port_id_) {
        return fail(
            ErrorCode::kGeneric, info_.name + ": DPDK has given it another number: restart the driver");
    }
    carrier_.follow(index);
    group_filter_->move_to(tapped_interface_);
    if (!is_link_) {
        set_mac(ask_mac());
    }
    return Done{};
}

}  // namespace fulmar::pmd_glue
