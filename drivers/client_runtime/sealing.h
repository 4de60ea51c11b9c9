/// A program's settings for sealed links, and the check that its driver meets them (lib/decisions/0119).
/// threads: any.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/client.h"
#include "layout/link_counters.h"

namespace fulmar::drivers {

struct ClusterFile;

/// Takes the name of a layout::LinkMode.
[[nodiscard]] std::optional<layout::LinkMode> find_link_mode(std::string_view name);

struct Sealing {
    std::string dir{};    ///< It is empty for plain links.
    std::string round{};  ///< a value of the setting `secure`

    auto operator<=>(const Sealing&) const = default;

    /// Without a `dir`, FULMAR_SECURE_DIR and FULMAR_SECURE decide.
    [[nodiscard]] static Sealing of(const std::string& dir, const std::string& round);
    /// The same with a file's keys. The file may be null.  (drivers/cluster_file)
    [[nodiscard]] static Sealing of(const ClusterFile* file = nullptr);

    /// Adds the settings of a driver that seals so.
    void add_to(std::vector<std::string>& settings) const {
        if (!dir.empty()) {
            settings.insert(settings.end(), {"secure-dir=" + dir, "secure=" + round});
        }
    }
    /// errors: kGeneric, if the links are plain only because FULMAR_SECURE_DIR is empty.
    [[nodiscard]] Status check_variable() const;
    /// errors: those of check_variable(); kGeneric with the fix, if the client's driver would send or take more in the clear than this.
    [[nodiscard]] Status check(const Client& client) const;
};

}  // namespace fulmar::drivers
