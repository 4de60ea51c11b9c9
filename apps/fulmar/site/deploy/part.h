/// A subfolder of a site as the services that it installs.
/// threads: one; blocks on files.  errors: kGeneric, one line.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/fulmar/site/deploy/survey.h"

namespace fulmar::site {

struct Part {
    enum class State : std::uint8_t { kSound, kDenied, kUnusable };

    std::string name;
    std::string cluster;
    /// A host has its member first, and then its replicas.
    std::vector<Service> services{};
    State state = State::kSound;
    std::string fault{};  ///< why it is unusable
    Denials denials{};
    Words addresses{};  ///< of the members that it lists
    // Only a host has these.
    std::optional<int> member{};
    std::string address{};
    std::string ingress{};
    std::int64_t log_mtu = 0;  ///< 0: the default
    // The description has these.
    Words machines{};
    bool is_learner = false;
    std::string zone{};
    bool was_deployed = false;  ///< Otherwise only its own `install` may have put it somewhere.
};

/// `prefix` is the subfolder's name and a slash, or empty if the folder is the subfolder itself.
[[nodiscard]] Result<Part> read_part(Folder& folder, const std::string& prefix);

/// Returns the service with the unit files that this machine needs.
[[nodiscard]] Service fitted_to(const Survey& machine, Service service);

}  // namespace fulmar::site
