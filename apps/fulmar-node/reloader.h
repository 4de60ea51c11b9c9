/// Reloads a member on SIGHUP. Another thread reads the files, since a slow disk must not cost an election.
/// threads: the member's.
#pragma once

#include <future>

#include "apps/daemon/reload.h"
#include "drivers/node_runtime/secrets.h"

namespace fulmar::noded {

class Reloader {
  public:
    /// Make it before other threads start.
    Reloader(int argc, char** argv) : argc_(argc), argv_(argv) {}

    void set_values_at_start(daemon::SettingValues values) { at_start_ = std::move(values); }
    void poll(drivers::Node& node, Instant now);

  private:
    struct Read {
        Result<drivers::NodeReload> reload;
        daemon::SettingValues values{};
    };

    [[nodiscard]] static Read read(int argc, char** argv);

    const int argc_;
    char** const argv_;
    daemon::Hangups hangups_;
    daemon::SettingValues at_start_;
    std::future<Read> reading_;
};

}  // namespace fulmar::noded
