/// Lets the frames of multicast groups into a device, which by itself takes none: by its list of addresses,
/// or all groups where it has no list or not enough room, or every frame where it cannot tell groups apart.
/// Where the kernel has an interface on the device, that interface is told, and it forgets the groups when we
/// are gone.
///
/// threads: set(), is_refused() and trouble() by any; they never call the device. The rest by the thread that
/// makes the device's control calls.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "fulmar/result.h"
#include "wire/ethernet.h"

namespace fulmar::pmd_glue {

class Isolation;

class GroupFilter {
  public:
    /// `interface` is the kernel's on the device, else empty. `isolation` may be null, and outlives this.
    GroupFilter(
        std::uint16_t port_id, std::size_t list_max, const std::string& interface, Isolation* isolation);
    ~GroupFilter();
    GroupFilter(const GroupFilter&) = delete;
    GroupFilter& operator=(const GroupFilter&) = delete;

    /// These groups, in host byte order, and no others from the next apply() on.
    void set(std::span<const std::uint32_t> groups);
    /// Lets this address in besides the groups. Only an interface takes one that is no group's.
    void keep(const wire::MacAddress& address) { kept_.push_back(address); }
    /// The interface was made again.
    void move_to(const std::string& interface);
    /// Tells the device what has changed.
    void apply();
    /// The next apply() tells the device all groups again.
    void set_again();

    /// The device has not taken the last change. relaxed: a state to look at.
    [[nodiscard]] bool is_refused() const { return is_refused_.load(std::memory_order_relaxed); }
    /// The reason for that; empty: there is none.
    [[nodiscard]] std::string trouble() const;

  private:
    using Addresses = std::vector<wire::MacAddress>;

    [[nodiscard]] Status tell(std::span<const std::uint32_t> groups);
    [[nodiscard]] Status tell_device(const Addresses& addresses) const;
    [[nodiscard]] Status tell_interface(const Addresses& addresses);
    /// Returns an errno, or 0.
    int change_membership(int option, const wire::MacAddress& address) const;

    const std::uint16_t port_id_;
    const std::size_t list_max_;
    unsigned interface_;  ///< 0: none
    Isolation* const isolation_;
    /// Holds the interface's memberships. It is opened at the start, since the process may give up root.
    int fd_ = -1;
    Addresses kept_;
    Addresses joined_;  ///< by fd_

    std::atomic<bool> is_refused_{false};
    mutable std::mutex mutex_;
    std::vector<std::uint32_t> wanted_;
    bool has_changed_ = true;
    std::string trouble_;
};

}  // namespace fulmar::pmd_glue
