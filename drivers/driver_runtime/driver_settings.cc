#include "drivers/driver_runtime/driver_settings.h"

#include <algorithm>
#include <filesystem>
#include <unistd.h>

#include "config/duration.h"
#include "config/port_spec.h"
#include "config/size.h"
#include "config/text.h"
#include "drivers/driver_runtime/hardware.h"
#include "drivers/driver_runtime/version.h"
#include "drivers/memory_map/file_memory_map.h"
#include "layout/log_buffer.h"
#include "port/peer_rule.h"

namespace fulmar::drivers {
namespace {

Unexpected<Error> refuse(std::string_view name, const std::string& value, const std::string& why) {
    return fail(ErrorCode::kGeneric, std::string(name) + "=" + config::quoted(value) + ": " + why);
}

Status check_window(std::string_view name, std::int32_t window, std::int32_t term_length, std::int32_t mtu) {
    if (window != 0 && (window > term_length / 2 || window < mtu)) {
        return refuse(name, config::format_size(window),
            "must be 0 or from the MTU, " + config::format_size(mtu) + ", to half a term, " +
                config::format_size(term_length / 2));
    }
    return Done{};
}

Status check_lengths(const DriverSettings& s) {
    FULMAR_TRY_VOID(
        check_window("publication-term-window-length", s.publication_window, s.term_length, s.mtu));
    FULMAR_TRY_VOID(check_window(
        "ipc-publication-term-window-length", s.ipc_publication_window, s.ipc_term_length, s.ipc_mtu));
    if (s.initial_window != 0 && s.initial_window < s.mtu) {
        return refuse("initial-window-length", config::format_size(s.initial_window),
            "must be 0 or at least mtu-length=" + config::format_size(s.mtu));
    }
    if (s.so_sndbuf != 0 && s.so_sndbuf < s.mtu) {
        return refuse("so-sndbuf", config::format_size(s.so_sndbuf),
            "must be 0 or at least mtu-length=" + config::format_size(s.mtu));
    }
    const layout::CncLengths& cnc = s.cnc_lengths;
    const std::int64_t cnc_length = std::int64_t{cnc.to_driver} + cnc.to_clients + cnc.error_log +
                                    std::int64_t{cnc.counter_values} * (1 + layout::kCounterMetadataRatio);
    if (cnc_length > INT32_MAX - 64 * 1024) {
        return refuse("counters-buffer-length", config::format_size(cnc.counter_values),
            "the buffers of the CnC file add up to " + std::to_string(cnc_length) +
                " bytes, at most 2g are possible");
    }
    return Done{};
}

Status check_rest(const DriverSettings& s) {
    if (s.publication_unblock_timeout <= s.client_liveness_timeout) {
        return refuse("publication-unblock-timeout", config::format_duration(s.publication_unblock_timeout),
            "must be longer than client-liveness-timeout=" +
                config::format_duration(s.client_liveness_timeout));
    }
    if (s.reserved_session_low > s.reserved_session_high) {
        return refuse("reserved-session-id-low", std::to_string(s.reserved_session_low),
            "must not exceed reserved-session-id-high=" + std::to_string(s.reserved_session_high));
    }
    return Done{};
}

Status check_links(const DriverSettings& s) {
    if (s.link_mode && s.secure_dir.empty()) {
        return refuse("secure", std::string(link_mode_name(*s.link_mode)),
            "needs a secure-dir, the folder with this driver's certificate");
    }
    if (!s.link_peer.empty() && !port::PeerRule::is_valid(s.link_peer)) {
        return refuse("secure-peer", s.link_peer,
            "must be reader, gateway, operator, member, tenant or a name in lower case");
    }
    return Done{};
}

Status check_needs_no_dpdk(const DriverSettings& s) {
    const std::string why =
        "needs DPDK, and this program's driver has only kernel sockets; use port=udp, run fulmard, or link fulmar-driver";
    if (!s.bypass.address.empty()) {
        return refuse("dpdk-address", s.bypass.address, why);
    }
    for (const std::string& port : s.ports) {
        FULMAR_TRY(spec, config::parse_port_spec(port));
        if (!spec.has_kernel_stack()) {
            return refuse("port", port, why);
        }
    }
    return Done{};
}

void choose_port(DriverSettings& s) {
    if (s.ports != DriverSettings().ports) {
        s.notes.push_back("unused setting: dpdk-address=" + s.bypass.address + ": port=" + s.ports.front() +
                          " takes precedence");
        return;
    }
    const BypassChoice choice = choose_bypass_port(s.bypass, hardware()->cards());
    if (choice.port.empty()) {
        s.notes.push_back(choice.note);
    } else {
        s.ports = {choice.port};
    }
}

}  // namespace

Status check(const DriverSettings& s) {
    FULMAR_TRY_VOID(check_lengths(s));
    FULMAR_TRY_VOID(check_links(s));
    if (hardware() == nullptr) {
        FULMAR_TRY_VOID(check_needs_no_dpdk(s));
    }
    return check_rest(s);
}

void complete(DriverSettings& s) {
    if (!s.bypass.address.empty()) {
        choose_port(s);
    }
    // Clients open logs by the paths that the driver tells them, and run elsewhere.
    for (std::string* dir : {&s.dir, &s.log_dir, &s.secure_dir}) {
        if (!dir->empty()) {
            *dir = std::filesystem::absolute(*dir).lexically_normal().string();
        }
    }
    s.pid = ::getpid();
    s.version = version_text();
    s.version_number = version_number();
    s.cnc_lengths.counter_metadata = s.cnc_lengths.counter_values * layout::kCounterMetadataRatio;
    s.nak_retry = s.nak_delay * s.nak_retry_ratio;
    const auto log_pages =
        static_cast<std::int32_t>(FileMemoryMap::page_size(s.log_dir.empty() ? s.dir : s.log_dir));
    s.log_page_size = std::max(s.page_size, log_pages);
    // Huge pages are reserved as a whole in any case, and a file on them must not lack one later.
    s.sparse_terms = s.sparse_terms && log_pages <= layout::kPageSizeMin;
}

}  // namespace fulmar::drivers
