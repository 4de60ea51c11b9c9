#include "apps/fulmar/site/machine/readiness.h"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ifaddrs.h>
#include <memory>
#include <net/if.h>
#include <netinet/in.h>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "apps/fulmar/site/machine/local_files.h"
#include "config/port_spec.h"
#include "pmd_glue/hugepages.h"
#include "pmd_glue/kernel_cpus.h"
#include "pmd_glue/pci_check.h"
#include "pmd_glue/placement.h"
#include "pmd_glue/script_path.h"

namespace fulmar::site::local {
namespace {

/// An IPv4 address that is mapped into IPv6 has its plain form.
std::string address_text(int family, const void* address) {
    constexpr std::string_view kMapped = "::ffff:";
    std::array<char, INET6_ADDRSTRLEN> buffer{};
    const std::string text = ::inet_ntop(family, address, buffer.data(), buffer.size());
    return text.starts_with(kMapped) ? text.substr(kMapped.size()) : text;
}

/// Includes those of the bonds, bridges and VLANs above the interface.
// NOLINTNEXTLINE(misc-no-recursion): it follows the stack of interfaces
Words addresses_on(const std::string& interface) {
    ifaddrs* list = nullptr;
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(
        ::getifaddrs(&list) == 0 ? list : nullptr, ::freeifaddrs);
    Words addresses;
    for (const ifaddrs* each = owner.get(); each != nullptr; each = each->ifa_next) {
        const std::string label = each->ifa_name;
        if (each->ifa_addr == nullptr || label.substr(0, label.find(':')) != interface) {
            continue;
        }
        const void* const address = each->ifa_addr;
        if (each->ifa_addr->sa_family == AF_INET) {
            addresses.push_back(address_text(AF_INET, &static_cast<const sockaddr_in*>(address)->sin_addr));
        } else if (each->ifa_addr->sa_family == AF_INET6) {
            addresses.push_back(
                address_text(AF_INET6, &static_cast<const sockaddr_in6*>(address)->sin6_addr));
        }
    }
    constexpr std::string_view kUpper = "upper_";
    for (const std::string& name : names_in("/sys/class/net/" + interface).value_or(Words())) {
        if (name.starts_with(kUpper)) {
            const Words above = addresses_on(name.substr(kUpper.size()));
            addresses.insert(addresses.end(), above.begin(), above.end());
        }
    }
    return addresses;
}

/// Returns this machine's ends of ssh connections. sudo removes the variable, so the kernel is asked too.
Words ssh_addresses() {
    const char* const variable =
        std::getenv("SSH_CONNECTION");  // NOLINT(concurrency-mt-unsafe): never set here
    std::string skipped;
    std::string own;
    std::istringstream(variable != nullptr ? variable : "") >> skipped >> skipped >> own;
    Words addresses{own.substr(0, own.find('%'))};
    // source: proc(5). An address is one or four words in the machine's byte order, and state 01 is
    // established.
    constexpr std::size_t kWordDigits = 8;
    for (const std::string& line : lines_of(read("/proc/net/tcp") + read("/proc/net/tcp6"))) {
        std::string state;
        std::istringstream(line) >> skipped >> own >> skipped >> state;
        if (state != "01" || !own.ends_with(":0016")) {
            continue;
        }
        std::array<std::uint32_t, 4> words{};
        const std::size_t count = std::min(own.find(':') / kWordDigits, words.size());
        for (std::size_t index = 0; index < count; ++index) {
            const char* const digits = own.data() + index * kWordDigits;
            std::from_chars(digits, digits + kWordDigits, words[index], 16);
        }
        addresses.push_back(address_text(count == 1 ? AF_INET : AF_INET6, words.data()));
    }
    return addresses;
}

bool carries_ssh(const std::string& interface) {
    const Words of_ssh = ssh_addresses();
    return !interface.empty() && std::ranges::any_of(addresses_on(interface),
                                     [&](const auto& each) { return contains(of_ssh, each); });
}

/// Returns none for `auto`. The trial of the settings refuses a wrong list.
std::set<int> cpus_among(const Words& lists) {
    std::set<int> cpus;
    for (const std::string& list : lists) {
        if (const auto parsed = pmd_glue::parse_cpu_list(list)) {
            cpus.insert(parsed->begin(), parsed->end());
        }
    }
    return cpus;
}

/// A running member holds its pages, so those that are not free count too.
bool has_hugepages() {
    const pmd_glue::HugepageStatus pages = pmd_glue::hugepage_status(0);
    return pages.total * pages.page_bytes >= pmd_glue::kOfAPort || pmd_glue::hugepage_status().usable;
}

class Inspection {
  public:
    Readiness of(const Service& service) && {
        for (const std::string& port : service.ports) {
            if (const auto spec = config::parse_port_spec(port)) {
                look_at_device(*spec);
                std::ranges::for_each(spec->links, [&](const auto& link) { look_at_device(link); });
            }
        }
        if (!cards_.empty() && !has_hugepages()) {
            faults_.emplace_back("too few hugepages are reserved");
        }
        const std::vector<int> shared = look_at_cpus(cpus_among(service.cpus));
        // The commands would not help, or would even take ssh away.
        if (!found_.obstacles.empty()) {
            return std::move(found_);
        }
        if (!faults_.empty()) {
            found_.obstacles.push_back(fmt::format("{}{}", fmt::join(faults_, "; "), commands()));
        } else if (!shared.empty()) {
            cards_.clear();  // They are ready.
            found_.advice.push_back(fmt::format(
                "other threads may delay {}, since {} not isolated{}, unless you have, and restart it",
                service.unit,
                fmt::format(fmt::runtime(shared.size() == 1 ? "processor {} is" : "processors {} are"),
                    fmt::join(shared, ",")),
                commands()));
        }
        return std::move(found_);
    }

  private:
    void look_at_device(const config::PortSpec& spec) {
        if (spec.kind == config::DeviceKind::kPci) {
            look_at_card(spec.device);
        } else if (spec.kind == config::DeviceKind::kAfXdp || spec.kind == config::DeviceKind::kAfPacket) {
            found_.needs_root = found_.needs_root || spec.kind == config::DeviceKind::kAfXdp;
            look_at_interface(spec.device);
        }
    }

    void refuse_for_ssh(const std::string& device) {
        found_.obstacles.push_back(
            device + " carries ssh, which would lose the machine: give `port` another card or interface");
    }

    void look_at_card(const std::string& address) {
        const std::vector<pmd_glue::PciNic> nics = pmd_glue::pci_nics();
        const auto nic = std::ranges::find(nics, address, &pmd_glue::PciNic::address);
        cards_.push_back(address);
        if (nic == nics.end()) {
            found_.obstacles.push_back(
                fmt::format("this machine has no card {}, so give `port` one that {} lists", address,
                    pmd_glue::script_path("nic")));
            return;
        }
        found_.needs_root = found_.needs_root || !nic->has_iommu;
        needs_unsafe_mode_ =
            needs_unsafe_mode_ || !(nic->has_iommu || nic->has_legacy_interrupts || nic->stays_with_kernel);
        if (carries_ssh(nic->interface)) {
            refuse_for_ssh(fmt::format("the card {} ({})", address, nic->interface));
        } else if (const std::string route = pmd_glue::default_route_trouble(address); !route.empty()) {
            found_.obstacles.push_back(fmt::format("the card {} may carry ssh, since {}", address, route));
        } else if (const std::string why = pmd_glue::pci_trouble(address, true); !why.empty()) {
            nic->stays_with_kernel ? found_.obstacles.push_back(fmt::format("the card {}: {}", address, why))
                                   : faults_.push_back("the card " + address + " is not bound for DPDK");
        }
    }

    void look_at_interface(const std::string& name) {
        Words addresses = addresses_on(name);
        std::erase_if(addresses, [](const std::string& each) { return each.starts_with("fe80:"); });
        if (::if_nametoindex(name.c_str()) == 0) {
            found_.obstacles.push_back(
                "this machine has no interface " + name + ", so give `port` one that ip link lists");
        } else if (carries_ssh(name)) {
            refuse_for_ssh("the interface " + name);
        } else if (!addresses.empty()) {
            found_.obstacles.push_back(fmt::format(
                "the kernel uses the interface {} for {}, and ssh may need that: give `port` one without an address",
                name, addresses.front()));
        }
    }

    /// Returns those that are not isolated.
    std::vector<int> look_at_cpus(const std::set<int>& wanted) {
        const auto listed = [](const std::string& name) {
            return cpus_among(lines_of(read("/sys/devices/system/cpu/" + name)));
        };
        const std::set<int> online = listed("online");
        const std::set<int> isolated = listed("isolated");
        const std::vector<int> kept = pmd_glue::cpus_kept_by_systemd();
        std::vector<int> shared;
        for (const int cpu : wanted) {
            if (!online.empty() && !online.contains(cpu)) {
                found_.obstacles.push_back(
                    fmt::format("this machine has no processor {}, so correct `cpus`", cpu));
            } else if (!isolated.contains(cpu) && std::ranges::count(kept, cpu) == 0) {
                shared.push_back(cpu);
            }
        }
        // The script replaces the former list.
        cpus_ = wanted.empty() ? wanted : isolated;
        cpus_.insert(wanted.begin(), wanted.end());
        return shared;
    }

    [[nodiscard]] std::string commands() const {
        Words all;
        const auto add = [&](const std::string& script, const std::string& arguments) {
            all.push_back(fmt::format("sudo {} {} --keep --apply", pmd_glue::script_path(script), arguments));
        };
        if (!cards_.empty()) {
            if (!has_hugepages()) {  // The script would also lower their number.
                add("hugepages", "1g");
            }
            add("nic", fmt::format("bind {}{}", fmt::join(cards_, " "),
                           needs_unsafe_mode_ ? " --unsafe-no-iommu" : ""));
        }
        if (!cpus_.empty()) {
            add("cpus", fmt::format("{}", fmt::join(cpus_, ",")));
        }
        return all.empty() ? "" : fmt::format(": prepare the machine with {}", fmt::join(all, " && "));
    }

    Readiness found_;
    Words faults_;  ///< They become one obstacle, which ends with the commands.
    Words cards_;
    bool needs_unsafe_mode_ = false;
    std::set<int> cpus_;
};

}  // namespace

Readiness readiness_for(const Service& service) {
    return Inspection().of(service);
}

}  // namespace fulmar::site::local
