/// The setting `sequencer.logins`, which says which principal may run each application (lib/decisions/0123).
/// threads: plain values, with no shared state.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/result.h"

namespace fulmar::sequencer {

/// Maps an application's name to the principal that may run it.
using ApplicationLogins = std::map<std::string, std::string, std::less<>>;

/// Checks whether `principal` may use the application's name. Returns nothing if the setting lacks that name,
/// in which case the log decides.
[[nodiscard]] inline std::optional<Status> check_login(
    const ApplicationLogins& logins, std::string_view name, std::span<const std::byte> principal) {
    const auto named = logins.find(name);
    if (named == logins.end()) {
        return std::nullopt;
    }
    if (std::ranges::equal(std::as_bytes(std::span(named->second)), principal)) {
        return Status(Done{});
    }
    return Status(fail(ErrorCode::kGeneric,
        "the name belongs to another principal: log in as the one that `sequencer.logins` names, or change that "
        "setting on all members"));
}

}  // namespace fulmar::sequencer
