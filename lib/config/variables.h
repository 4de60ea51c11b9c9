/// Tells a user's environment variables from those that Kubernetes adds, and names them in errors.
/// threads: pure functions.
#pragma once

#include <string>
#include <string_view>

namespace fulmar::config {

/// Kubernetes gives each pod such variables for every Service of its namespace: NAME_SERVICE_HOST,
/// NAME_SERVICE_PORT[_PORTNAME], NAME_PORT=tcp://..., and NAME_PORT_9464_TCP[_PROTO, _PORT or _ADDR].
[[nodiscard]] bool is_service_link(std::string_view name, std::string_view value);

/// Appends the names of our and Aeron's variables whose values the line quotes, unless it names them already.
/// It is for errors that come after the settings were loaded, and so know no source.
/// environment: a null-terminated array of NAME=value.
[[nodiscard]] std::string with_variables(std::string line, const char* const* environment);

}  // namespace fulmar::config
