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
    /// Writes these lines of public_settings() for `fulmar report`, and keeps them current.
    void record(const drivers::Node& node, std::vector<std::string> settings);
    void poll(drivers::Node& node, Instant now);

  private:
    struct Read {
        Result<drivers::NodeReload> reload;
        daemon::SettingValues values{};
        std::vector<std::string> settings{};
    };

    [[nodiscard]] static Read read(int argc, char** argv);

    const int argc_;
    char** const argv_;
    daemon::Hangups hangups_;
    daemon::SettingValues at_start_;
    std::vector<std::string> recorded_;
    std::future<Read> reading_;
};

}  // namespace fulmar::noded
