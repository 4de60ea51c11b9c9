/// All that a media driver can be told: the struct that it is started from, and the table of settings that
/// fills it.
/// threads: start-up.  units: lengths in bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/driver_options.h"
#include "config/setting_table.h"
#include "config/settings.h"
#include "drivers/driver_runtime/bypass_port.h"
#include "drivers/driver_runtime/loss_interceptors.h"
#include "drivers/driver_runtime/privileges.h"
#include "drivers/secure_dir/crypto_choice.h"
#include "fulmar/result.h"
#include "layout/link_counters.h"
#include "pmd_glue/eal.h"

namespace fulmar::drivers {

/// For drivers that tell each other their names (name_service.h).
struct NameSettings {
    std::string name;
    std::string interface;   ///< empty: they do not
    std::string neighbours;  ///< HOST:PORT,HOST:PORT
    Duration timeout = seconds(10);
    Duration own_interval = seconds(1);
    Duration others_interval = seconds(2);
    Duration look_up_interval = seconds(10);

    bool operator==(const NameSettings&) const = default;
};

/// What the agents are built from, and beside it what starts them.
struct DriverSettings : agent::DriverOptions {
    bool dir_warn_if_exists = false;
    std::vector<std::string> ports{"udp"};  ///< port specs, see config/port_spec.h
    BypassPort bypass;                      ///< takes the place of the usual port, if its address is given
    std::string eal;                        ///< raw arguments of the device library
    pmd_glue::EalOptions::Hugepages hugepages = pmd_glue::EalOptions::Hugepages::kAuto;

    Identity identity;  ///< once ports are open

    std::string secure_dir;                     ///< empty: no sealed links
    std::optional<layout::LinkMode> link_mode;  ///< see link_mode_of
    Duration key_lifetime = seconds(3600);
    CipherWish cipher = CipherWish::kAuto;

    config::ThreadingMode threading_mode = config::ThreadingMode::kAuto;
    bool fast_path = true;  ///< of an inline driver, see agent/fast_path.h
    std::string cpus;       ///< list such as 2,4-6; empty: chosen by topology
    std::int32_t conductor_cpu = -1;
    std::int32_t sender_cpu = -1;
    std::int32_t receiver_cpu = -1;
    config::IdleStrategy conductor_idle = config::IdleStrategy::kAuto;
    config::IdleStrategy sender_idle = config::IdleStrategy::kAuto;
    config::IdleStrategy receiver_idle = config::IdleStrategy::kAuto;
    config::IdleStrategy shared_network_idle = config::IdleStrategy::kAuto;
    config::IdleStrategy shared_idle = config::IdleStrategy::kAuto;

    std::int64_t nak_retry_ratio = 100;  ///< nak_retry in multiples of nak_delay
    bool print_configuration = false;
    std::string name_table;  ///< rows of a TableResolver; used when has_name_table
    bool has_name_table = false;
    NameSettings names;
    LossInterceptors loss;  ///< of all ports that have no fault of their own

    /// What was asked for and is not done, a line each: told at start, and in the error log.
    std::vector<std::string> notes;

    bool operator==(const DriverSettings&) const = default;
};

/// One row per setting, bound to `settings`.
[[nodiscard]] config::SettingTable driver_setting_table(DriverSettings& settings);

[[nodiscard]] inline layout::LinkMode link_mode_of(const DriverSettings& settings) {
    return settings.secure_dir.empty() ? layout::LinkMode::kOff
                                       : settings.link_mode.value_or(layout::LinkMode::kRequire);
}

/// What several settings must satisfy together. errors: kGeneric, one line naming the setting.
[[nodiscard]] Status check(const DriverSettings& settings);
/// Fills in what follows from others, and from this process.
void complete(DriverSettings& settings);

[[nodiscard]] std::string_view to_string(config::ThreadingMode mode);
/// As Aeron writes it: SHARED_NETWORK.
[[nodiscard]] std::string_view aeron_name(config::ThreadingMode mode);

}  // namespace fulmar::drivers
