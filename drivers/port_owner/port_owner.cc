#include "drivers/port_owner/port_owner.h"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

namespace fulmar::drivers {
namespace {

namespace fs = std::filesystem;

/// Maps the sockets on a port, named as the links in `/proc/PID/fd` name them, to their users' ids.
using Sockets = std::map<std::string, std::string>;

Sockets sockets_on(std::string_view protocol, std::uint16_t port) {
    constexpr std::size_t kLocal = 1;
    constexpr std::size_t kUser = 7;
    constexpr std::size_t kInode = 9;
    Sockets sockets;
    for (const char* version : {"", "6"}) {
        std::ifstream table("/proc/net/" + std::string(protocol) + version);
        for (std::string line; std::getline(table, line);) {
            std::istringstream words(line);
            std::array<std::string, kInode + 1> columns;
            for (std::string& column : columns) {
                words >> column;
            }
            const std::size_t colon = columns[kLocal].find(':');
            if (colon != std::string::npos && columns[kInode] != "0" &&
                std::strtoul(columns[kLocal].c_str() + colon + 1, nullptr, 16) == port) {
                sockets["socket:[" + columns[kInode] + "]"] = columns[kUser];
            }
        }
    }
    return sockets;
}

bool holds_one_of(const fs::path& process, const Sockets& sockets) {
    std::error_code error;
    for (fs::directory_iterator file(process / "fd", error), end; !error && file != end;
         file.increment(error)) {
        std::error_code closed;
        if (sockets.contains(fs::read_symlink(file->path(), closed))) {
            return true;
        }
    }
    return false;
}

}  // namespace

std::string port_owner(std::string_view protocol, std::uint16_t port) {
    const Sockets sockets = sockets_on(protocol, port);
    if (sockets.empty()) {
        return "";
    }
    std::error_code error;
    for (fs::directory_iterator process("/proc", error), end; !error && process != end;
         process.increment(error)) {
        const std::string pid = process->path().filename();
        if (pid.find_first_not_of("0123456789") == std::string::npos &&
            holds_one_of(process->path(), sockets)) {
            std::string name;
            std::getline(std::ifstream(process->path() / "comm"), name);
            return std::string("process ").append(pid).append(" (").append(name).append(")");
        }
    }
    return "a process of user id " + sockets.begin()->second;
}

}  // namespace fulmar::drivers
