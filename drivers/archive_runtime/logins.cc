#include "drivers/archive_runtime/logins.h"

#include <filesystem>

#include "client/hosts.h"
#include "drivers/driver_runtime/system_resolver.h"
#include "drivers/secret_file/secret_file.h"
#include "health/path_troubles.h"
#include "port/endpoint.h"

namespace fulmar::drivers {

Result<Logins> read_logins(const std::string& path) {
    FULMAR_TRY(text, read_key_file(path, Readers::kOwnerAndGroup));
    auto lines = config::parse_credential_lines(text);
    if (!lines) {
        return fail(ErrorCode::kGeneric, path + ": " + lines.error().message);
    }
    return lines;
}

Result<Logins> read_logins_again(const std::string& path) {
    FULMAR_TRY_VOID(check_rereadable(path));
    FULMAR_TRY(lines, read_logins(path));
    if (lines.empty()) {
        return fail(ErrorCode::kGeneric, path + " names no client: write a line of PRINCIPAL SECRET");
    }
    return lines;
}

Status check_rereadable(const std::string& path) {
    if (std::error_code unknown; std::filesystem::is_fifo(path, unknown)) {
        return fail(
            ErrorCode::kGeneric, path + " is a pipe, which cannot be read again: use a file, or restart");
    }
    return Done{};
}

Status check_logins_stay(bool has_logins, bool is_to_have_logins) {
    if (has_logins != is_to_have_logins) {
        return fail(ErrorCode::kGeneric, "a credentials-file can be added or removed only by a restart");
    }
    return Done{};
}

std::string resolved_endpoint(const std::string& endpoint) {
    if (port::parse_endpoint(endpoint)) {
        return endpoint;
    }
    const auto ip = SystemResolver().resolve(std::string(client::host_of(endpoint)));
    return ip ? port::to_string(port::Endpoint{*ip, 0}) : "";
}

bool is_only_local(const std::string& endpoint) {
    return client::is_loopback(resolved_endpoint(endpoint));
}

Result<std::unique_ptr<Counter>> add_reload_alarm(Client& client, const std::string& who) {
    const std::string label = "Reload failed: " + who;
    return client.add_counter({.type_id = health::kReloadFailedType, .key = {}, .label = label});
}

}  // namespace fulmar::drivers
