/// Root opens devices; what runs afterwards needs no such power.
/// threads: start-up. The change holds for all threads of the process.
#pragma once

#include <string>

#include "fulmar/result.h"

namespace fulmar::drivers {

/// Whom a process becomes: names or numbers; empty: as it is.
struct Identity {
    std::string user;
    std::string group;  ///< its members may attach; empty: the user's own

    [[nodiscard]] bool empty() const { return user.empty() && group.empty(); }
    bool operator==(const Identity&) const = default;
};

/// Becomes this user for good. New files belong to the group, and with one that was named its members may
/// write them, and nobody else reads them.
/// errors: kGeneric: nobody has that name, or this process may not become him.
[[nodiscard]] Status become(const Identity& identity);

/// Raises the soft limit of open files to the hard one. A driver takes a descriptor for each socket and each
/// sparse log, and the usual limit of 1,024 only protects programs that call select().
void raise_file_limit();

}  // namespace fulmar::drivers
