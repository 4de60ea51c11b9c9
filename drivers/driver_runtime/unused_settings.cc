#include "drivers/driver_runtime/unused_settings.h"

#include <algorithm>
#include <initializer_list>
#include <string>

#include "config/text.h"

namespace fulmar::drivers {

void note_unused_settings(const config::SettingsLoader& loader, DriverSettings& settings) {
    const auto note_if = [&](bool is_unused, std::initializer_list<const char*> names, const char* why) {
        for (const char* name : names) {
            if (const config::SettingOrigin& origin = loader.origin(name);
                is_unused && origin.layer > config::SettingLayer::kEnvironment) {
                settings.notes.push_back(
                    "unused setting: " + std::string(name) + " (" + origin.where + "): " + why);
            }
        }
    };
    const bool is_inline = settings.threading_mode == config::ThreadingMode::kInvoker;
    const auto is_udp = [](const std::string& port) { return port.starts_with("udp"); };
    const bool has_sockets = settings.bypass.address.empty() && std::ranges::any_of(settings.ports, is_udp);
    const bool has_devices = !settings.bypass.address.empty() || !std::ranges::all_of(settings.ports, is_udp);

    note_if(is_inline, {"conductor-cpu-affinity", "sender-cpu-affinity", "receiver-cpu-affinity"},
        "the program's own thread polls this driver, and `cpu` pins that");
    note_if(is_inline,
        {"conductor-idle-strategy", "sender-idle-strategy", "receiver-idle-strategy",
            "shared-network-idle-strategy", "shared-idle-strategy"},
        "the program's own thread polls this driver, and `idle` says how that waits");
    note_if(!is_inline || !has_devices, {"fast-path"}, "only an inline driver on a DPDK port has one");
    note_if(true, {"print-config"}, "only fulmard prints its settings");
    note_if(!has_sockets, {"so-rcvbuf", "so-sndbuf", "driver-connect"}, "no port has kernel sockets");
    note_if(settings.secure_dir.empty(),
        {"secure-cipher", "secure-peer", "secure-plain-channels", "secure-key-lifetime"},
        "the driver has no secure-dir");
    note_if(settings.bypass.address.empty(), {"dpdk-gateway", "dpdk-port-id", "dpdk-mtu"},
        "the driver has no dpdk-address");
    note_if(!settings.has_name_table, {"name-table"}, "name-resolver is not csv-table");
    note_if(settings.loss.incoming.empty(), {"loss-args", "fixed-loss-args", "multi-gap-loss-args"},
        "incoming-interceptors is empty");
    note_if(settings.names.interface.empty(),
        {"resolver-name", "resolver-bootstrap-neighbor", "resolver-neighbor-timeout",
            "resolver-self-resolution-interval", "resolver-neighbor-resolution-interval",
            "resolver-bootstrap-neighbor-resolution-interval"},
        "the driver has no resolver-interface");
}

std::vector<std::string> settle_daemon_settings(const std::string& cpu, std::vector<std::string>& settings) {
    std::vector<std::string> lines;
    for (const std::string& setting : settings) {
        const std::string_view name = config::trimmed(std::string_view(setting).substr(0, setting.find('=')));
        const char* why = name == "cpus" && !cpu.empty() ? "`cpu` pins the thread that polls"
                          : name == "fast-path"          ? "it serves only the handlers of a program's own"
                          : name == "termination-validator" || name == "aeron.driver.termination.validator"
                              ? "no client can end this process"
                              : nullptr;
        if (why != nullptr) {
            lines.push_back("unused setting: " + setting + ": " + why);
        }
    }
    if (!cpu.empty()) {
        settings.push_back("cpus=" + cpu);
    }
    return lines;
}

}  // namespace fulmar::drivers
