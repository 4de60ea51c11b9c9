/// A machine's units and their processes.
/// threads: one.  errors: kGeneric, why a unit does not start.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "apps/fulmar/site/deploy/machine.h"
#include "tests/sim/site/program.h"
#include "tests/sim/site/run.h"

namespace fulmar::site::model {

struct Process {
    int id = 0;
    Reading read;
    int ready_at = 0;  ///< a moment
    bool is_outdated = false;
};

class Systemd {
  public:
    struct Unit {
        bool is_enabled = false;
        bool is_wanted = false;  ///< systemd starts it again if it fails.
        std::optional<Process> process;
    };

    Systemd(Run& run, Disk& disk) : run_(run), disk_(disk) {}

    [[nodiscard]] Status control(Control what, const std::string& unit);
    /// Returns null unless it runs.
    [[nodiscard]] Process* process_of(const std::string& unit);
    [[nodiscard]] UnitState state_of(const std::string& unit);
    [[nodiscard]] std::map<std::string, Unit>& units() { return units_; }

    void halt();
    void boot();
    void start_failed_units();

  private:
    [[nodiscard]] Status start(const std::string& unit);
    [[nodiscard]] Status open_log(const std::string& user);
    void stop(const std::string& unit);

    Run& run_;
    Disk& disk_;
    Disk loaded_;  // the unit files as it has last read them
    std::map<std::string, Unit> units_;
};

}  // namespace fulmar::site::model
