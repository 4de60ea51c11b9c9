/// A member's settings from all their sources, as it reads them at its start and for each reload.
/// threads: one; blocks on files.
#pragma once

#include <unistd.h>

#include "apps/daemon/invocation.h"
#include "apps/fulmar-node/settings.h"
#include "apps/watch/status_pages.h"

namespace fulmar::noded {

struct Configuration {
    Configuration() {
        watch::add_settings(table, http);
        daemon::add_timestamps(table, has_timestamps);
        table.add_switch({"check-log"}, checks_log,
            "Let --print-config also check that the settings fit the log in `dir`.");
    }
    Configuration(const Configuration&) = delete;  // The table refers to the options.
    Configuration& operator=(const Configuration&) = delete;

    [[nodiscard]] Result<daemon::Invocation> read(int argc, char** argv) {
        auto invocation = daemon::read_invocation(
            {"fulmar-node",
                "One member of a cluster: media driver, log, consensus and services in one process.",
                "Each option is also a key of the configuration file, where members and ingress are tables.\n"
                "Command line > file > environment (FULMAR_NODE_...).\n"
                "SIGHUP reads the keys, the logins, their roles and the sequencer's applications again."},
            argc, argv, environ, loader);
        follow_services(loader, options);
        return invocation;
    }

    drivers::NodeOptions options = [] {
        drivers::NodeOptions defaults;
        defaults.services = {"echo"};
        defaults.driver.use_environment = true;
        return defaults;
    }();
    watch::HttpOptions http;
    bool has_timestamps = false;
    bool checks_log = false;
    config::SettingTable table = setting_table(options);
    config::SettingsLoader loader{table, setting_scope()};
};

}  // namespace fulmar::noded
