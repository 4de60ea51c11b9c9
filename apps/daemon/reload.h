/// Helpers for the daemons that reload their configuration on SIGHUP (lib/decisions/0101).
/// threads: one.
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>

#include "config/setting_table.h"
#include "drivers/files/descriptor.h"
#include "fulmar/time.h"

namespace fulmar::daemon {

/// Keeps SIGHUP from ending the process. Make it before other threads start, since they inherit that.
class Hangups {
  public:
    Hangups();

    /// Returns whether the signal has come since it last returned true. Most calls make no system call.
    [[nodiscard]] bool take(Instant now);

  private:
    drivers::Descriptor fd_;
    Instant look_at_;
};

/// Each setting's value as text, by its name.
using SettingValues = std::map<std::string, std::string>;
[[nodiscard]] SettingValues values_of(const config::SettingTable& table);

/// Prints a line with the settings that differ from those at the start and that are not `reloaded`, if any.
void tell_restart_needs(const SettingValues& at_start, const SettingValues& now,
    std::initializer_list<std::string_view> reloaded);

}  // namespace fulmar::daemon
