#include "drivers/driver_runtime/option_settings.h"

#include <string_view>
#include <unistd.h>
#include <utility>

#include "config/port_spec.h"
#include "config/settings_loader.h"
#include "config/text.h"
#include "drivers/driver_runtime/inline_directory.h"
#include "drivers/driver_runtime/small_memory.h"
#include "drivers/driver_runtime/unused_settings.h"
#include "drivers/memory_map/user_path.h"
#include "drivers/secure_dir/secure_folder.h"
#include "fulmar/client.h"
#include "net/fault_spec.h"

namespace fulmar::drivers {
namespace {

using config::ThreadingMode;

ThreadingMode mode_of(MediaDriverOptions::Threading threading) {
    switch (threading) {
        case MediaDriverOptions::Threading::kInline: return ThreadingMode::kInvoker;
        case MediaDriverOptions::Threading::kAuto: return ThreadingMode::kAuto;
        case MediaDriverOptions::Threading::kDedicated: return ThreadingMode::kDedicated;
        case MediaDriverOptions::Threading::kSharedNetwork: return ThreadingMode::kSharedNetwork;
        case MediaDriverOptions::Threading::kShared: return ThreadingMode::kShared;
    }
    return ThreadingMode::kInvoker;
}

Status apply_setting(config::SettingsLoader& loader, const std::string& setting) {
    const auto equals = setting.find('=');
    if (equals == std::string::npos) {
        return fail(ErrorCode::kGeneric, "driver setting " + config::quoted(setting) + ": write NAME=VALUE");
    }
    return loader.apply_option(setting.substr(0, equals), std::string_view(setting).substr(equals + 1));
}

/// The options say where the driver runs and who polls it; settings decide what they leave open.
void apply_options(
    const MediaDriverOptions& options, const config::SettingsLoader& loader, DriverSettings& settings) {
    const bool is_inline = options.threading == MediaDriverOptions::Threading::kInline;
    const bool names_dir = loader.origin("dir").layer > config::SettingLayer::kEnvironment;
    const auto note_replaced = [&](const std::string& name, const std::string& by) {
        if (loader.origin(name).layer > config::SettingLayer::kEnvironment) {
            settings.notes.push_back("unused setting: " + name + " (" + loader.origin(name).where +
                                     "): the program that holds this driver has chosen " + by);
        }
    };
    if (!options.dir.empty()) {
        if (settings.dir != options.dir) {
            note_replaced("dir", options.dir);
        }
        settings.dir = options.dir;
    } else if (is_inline && !names_dir) {
        settings.dir = new_inline_directory(settings.log_dir);
        settings.dir_delete_on_shutdown = true;
    } else if (settings.dir.empty()) {
        settings.dir = default_directory();
    }
    if (!options.ports.empty()) {
        if (settings.ports != options.ports) {
            note_replaced("port", options.ports.front());
        }
        settings.ports = options.ports;
    }
    const ThreadingMode given = settings.threading_mode;
    const bool is_open =
        options.threading == MediaDriverOptions::Threading::kAuto && given != ThreadingMode::kInvoker;
    settings.threading_mode = is_open ? given : mode_of(options.threading);
    if (given != ThreadingMode::kAuto && given != settings.threading_mode) {
        settings.notes.push_back("unused setting: threading=" + std::string(to_string(given)) + " (" +
                                 loader.origin("threading").where +
                                 "): the program that holds this driver runs it " +
                                 std::string(to_string(settings.threading_mode)));
    }
}

}  // namespace

std::vector<const char*> variables_of(const MediaDriverOptions& options) {
    std::vector<const char*> found;
    for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
        if (options.use_environment || std::string_view(*entry).starts_with("FULMAR_SECURE")) {
            found.push_back(*entry);
        }
    }
    found.push_back(nullptr);
    return found;
}

Result<DriverSettings> load_settings(MediaDriverOptions& options) {
    DriverSettings settings;
    config::SettingTable table = driver_setting_table(settings);
    config::SettingsLoader loader(table, {.environment_is_strict = false});
    FULMAR_TRY_VOID(loader.apply_environment(variables_of(options).data()));
    for (const std::string& setting : options.settings) {
        FULMAR_TRY_VOID(apply_setting(loader, setting));
    }
    FULMAR_TRY_VOID(loader.finish());
    for (const std::string& name : loader.unused()) {
        settings.notes.push_back("unused setting: " + name);
    }
    for (const std::string& warning : loader.warnings()) {
        settings.notes.push_back("warning: " + warning);
    }
    FULMAR_TRY(dir, expand_home(options.dir));
    options.dir = std::move(dir);
    apply_options(options, loader, settings);
    note_unused_settings(loader, settings);
    fit_terms(settings, loader);
    return settings;
}

Status check_driver(const DriverSettings& settings) {
    FULMAR_TRY_VOID(check(settings));
    for (const std::string& port : settings.ports) {
        FULMAR_TRY(spec, config::parse_port_spec(port));
        if (const auto fault = net::parse_fault_spec(spec.fault); !spec.fault.empty() && !fault) {
            return Unexpected{fault.error()};
        }
    }
    if (!settings.secure_dir.empty()) {
        FULMAR_TRY_VOID(read_secure_folder(settings.secure_dir));
    }
    return Done{};
}

Result<DriverSettings> settings_of(MediaDriverOptions options) {
    if (options.dir.empty()) {
        options.dir = default_directory();  // Choosing an inline driver's directory removes stale ones.
    }
    return load_settings(options);
}

Status check_driver(MediaDriverOptions options) {
    FULMAR_TRY(settings, settings_of(std::move(options)));
    return check_driver(settings);
}

Identity identity_of(MediaDriverOptions options) {
    const auto settings = settings_of(std::move(options));
    return settings ? settings->identity : Identity{};
}

}  // namespace fulmar::drivers
