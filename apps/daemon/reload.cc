#include "apps/daemon/reload.h"

#include <algorithm>
#include <csignal>
#include <sys/signalfd.h>
#include <unistd.h>

#include "drivers/output/output.h"

namespace fulmar::daemon {

Hangups::Hangups() {
    sigset_t signals;
    ::sigemptyset(&signals);
    ::sigaddset(&signals, SIGHUP);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    fd_ = drivers::Descriptor(::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
}

bool Hangups::take(Instant now) {
    constexpr Duration kLookInterval = milliseconds(50);
    if (now < look_at_) {
        return false;
    }
    look_at_ = now + kLookInterval;
    signalfd_siginfo signal{};
    return ::read(fd_.get(), &signal, sizeof signal) > 0;
}

SettingValues values_of(const config::SettingTable& table) {
    SettingValues values;
    for (const config::SettingRow& row : table.rows()) {
        values.emplace(row.names.name, row.show());
    }
    return values;
}

void tell_restart_needs(const SettingValues& at_start, const SettingValues& now,
    std::initializer_list<std::string_view> reloaded) {
    std::string names;
    for (const auto& [name, value] : now) {
        if (at_start.at(name) != value && std::ranges::count(reloaded, name) == 0) {
            names += (names.empty() ? "" : ", ") + name;
        }
    }
    if (!names.empty()) {
        drivers::print_line("these changed settings need a restart: " + names);
    }
}

}  // namespace fulmar::daemon
