/// Finds the process that has bound a port, so that an error can name it.
/// threads: any that may block, since it reads `/proc`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace fulmar::drivers {

/// Returns a text such as `process 4711 (fulmard)`, or `a process of user id 33` if that user's processes are
/// hidden from this one. Returns an empty text if nobody is found. `protocol` is `udp` or `tcp`.
[[nodiscard]] std::string port_owner(std::string_view protocol, std::uint16_t port);

}  // namespace fulmar::drivers
