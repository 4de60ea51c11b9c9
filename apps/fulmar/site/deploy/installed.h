/// Reads what a machine has of one cluster.
/// threads: one; blocks.
#pragma once

#include <string>

#include "apps/fulmar/site/deploy/machine.h"

namespace fulmar::site {

class Installed {
  public:
    Installed(Machine& machine, const std::string& cluster) : machine_(machine), places_{cluster} {}

    [[nodiscard]] const Places& places() const { return places_; }
    /// A machine that only a released `install` has reached has just its first one.
    [[nodiscard]] Generations generations() const;
    [[nodiscard]] Words units() const;
    /// Returns the files `roles` of all secure-dirs.
    [[nodiscard]] Words roles_files() const;
    [[nodiscard]] Settings settings_of(const std::string& unit) const;
    /// Returns the directory that a member's unit names in place of the settings' one, or an empty text.
    [[nodiscard]] std::string moved_dir_of(const std::string& unit) const;
    /// Returns the service with the files that the machine has for its items.
    [[nodiscard]] Service as_installed(Service outline) const;
    /// Returns the file that holds a unit's Pin.
    [[nodiscard]] static std::string pin_file(const std::string& unit) { return "/run/fulmar-site/" + unit; }

  private:
    void add_files(Item& item, const std::string& below) const;

    Machine& machine_;
    Places places_;
};

}  // namespace fulmar::site
