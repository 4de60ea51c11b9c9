#include "drivers/client_runtime/sealing.h"

#include <cstdlib>

#include "base/printable.h"
#include "client/link_state.h"
#include "config/advice.h"
#include "drivers/memory_map/user_path.h"

namespace fulmar::drivers {

using layout::LinkMode;

std::optional<LinkMode> find_link_mode(std::string_view name) {
    for (const LinkMode mode : {LinkMode::kOff, LinkMode::kAccept, LinkMode::kSend, LinkMode::kRequire}) {
        if (layout::link_mode_name(mode) == name) {
            return mode;
        }
    }
    return std::nullopt;
}

Sealing Sealing::of(const std::string& dir, const std::string& round) {
    const auto from_environment = [](const char* name) -> std::string {
        const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets the environment
        return value == nullptr ? "" : value;
    };
    const Sealing told =
        !dir.empty() ? Sealing{dir, round}
                     : Sealing{from_environment("FULMAR_SECURE_DIR"), from_environment("FULMAR_SECURE")};
    return told.dir.empty() ? Sealing{} : Sealing{told.dir, told.round.empty() ? "require" : told.round};
}

Status Sealing::check_variable() const {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets the environment
    if (const char* value = std::getenv("FULMAR_SECURE_DIR");
        dir.empty() && value != nullptr && *value == 0) {
        return refuse_empty_path("FULMAR_SECURE_DIR is empty, which would mean that no link is sealed");
    }
    return Done{};
}

Status Sealing::check(const Client& client) const {
    FULMAR_TRY_VOID(check_variable());
    const LinkMode wanted = dir.empty() ? LinkMode::kOff : find_link_mode(round).value_or(LinkMode::kRequire);
    // The round `accept` begins in the clear too.
    if (wanted <= LinkMode::kAccept) {
        return Done{};
    }
    const LinkMode mode = client::link_mode(client.counters());
    if (mode >= wanted) {
        return Done{};
    }
    const std::string state = mode == LinkMode::kOff
                                  ? "has no secure-dir"
                                  : "has secure = " + std::string(layout::link_mode_name(mode));
    return fail(ErrorCode::kGeneric,
        base::printable("this program is to use sealed links, but the driver in " + client.dir() + " " +
                        state + ": restart that driver with --secure-dir " + config::shell_word(dir) +
                        " --secure " + round + ", or name another one"));
}

}  // namespace fulmar::drivers
