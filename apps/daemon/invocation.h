/// What fulmard, fulmar-archive and fulmar-node have in common at start: command line, environment and files
/// are gathered into the program's options by its table of settings.
/// threads: start-up.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/settings_loader.h"
#include "fulmar/result.h"

namespace fulmar::daemon {

struct Program {
    std::string name;
    std::string description;
    std::string footer;  ///< of --help
};

struct Invocation {
    std::optional<int> exit_code;  ///< help or version was printed; leave with it
    bool prints_config = false;    ///< --print-config was given: print, and do not start
    std::string config_file{};     ///< the value of --config
};

/// Adds `timestamps`. The daemon passes its value to drivers::stamp_lines().
void add_timestamps(config::SettingTable& table, bool& is_wanted);

/// Applies all sources to the loader and stores them. Words without dashes are properties files.
/// errors: kGeneric, one line, for exit code 2.
[[nodiscard]] Result<Invocation> read_invocation(const Program& program, int argc, const char* const* argv,
    const char* const* environment, config::SettingsLoader& loader);

/// Prints `PROGRAM: warning: TEXT` on standard error for each.
void print_warnings(std::string_view program, const std::vector<std::string>& warnings);

/// Returns the unused names, then every setting with its value and origin.
[[nodiscard]] std::vector<std::string> config_lines(const config::SettingsLoader& loader);
/// Prints those lines for --print-config. It waits for the reader, as a command does.
void print_config(const config::SettingsLoader& loader);

}  // namespace fulmar::daemon
