/// Finds for each row of a service's view the trouble of the verdict that concerns it.
/// threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "health/verdict.h"

namespace fulmar::watch {

struct Problem {
    std::size_t number = 0;       ///< 0 stands for Verdict::cause, and 1 for the first of Verdict::others.
    bool is_consequence = false;  ///< The row has a trouble that this one explains.
};

/// The lists of rows, and what names a row in each.
enum class RowList : std::uint8_t {
    kCluster,           ///< an empty name
    kMembers,           ///< the member's id
    kSources,           ///< the name of an application or a gateway
    kBackups,           ///< the backup's name
    kZones,             ///< the zone's name
    kCertificates,      ///< the id of the member that has it
    kPeerCertificates,  ///< the name in the certificate
};

class Problems {
  public:
    /// viewer: the member whose view it is. A trouble of a process is its own, unless it names another.
    Problems(const health::Verdict& verdict, std::int32_t viewer);

    /// A row's own trouble comes before a consequence.  name: as base::printable() returns it.
    [[nodiscard]] std::optional<Problem> of(RowList list, const std::string& name = {}) const;
    /// Returns the names of the list's rows that have a problem.
    [[nodiscard]] std::vector<std::string> names_in(RowList list) const;

  private:
    std::map<std::pair<RowList, std::string>, Problem> by_row_;
};

}  // namespace fulmar::watch
