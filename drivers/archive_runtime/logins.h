/// Reads the `credentials-file` of an archive or a member, at the start and for a reload.
/// threads: any; blocks on the file.
#pragma once

#include <string>
#include <vector>

#include "config/credential_lines.h"
#include "fulmar/client.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

using Logins = std::vector<config::CredentialLine>;

/// errors: kGeneric, one line with the path.
[[nodiscard]] Result<Logins> read_logins(const std::string& path);
/// It also refuses a file without a login, which may be half written, and would end all sessions.
[[nodiscard]] Result<Logins> read_logins_again(const std::string& path);
/// Refuses a pipe, which can be read only once, and for which a second reader might wait for ever.
[[nodiscard]] Status check_rereadable(const std::string& path);
/// Refuses a reload that would switch logins on or off.
[[nodiscard]] Status check_logins_stay(bool has_logins, bool is_to_have_logins);

/// Adds the counter that raises the trouble of a failed reload while it is 1. `who` names the process.
[[nodiscard]] Result<std::unique_ptr<Counter>> add_reload_alarm(Client& client, const std::string& who);

/// Returns the endpoint with its host's address, or an empty text if that is unknown. It may wait for a name
/// server.
[[nodiscard]] std::string resolved_endpoint(const std::string& endpoint);
/// Whether only this machine reaches `host:port`.
[[nodiscard]] bool is_only_local(const std::string& endpoint);

}  // namespace fulmar::drivers
