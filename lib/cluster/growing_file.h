/// A file that others may read while it is being written. Its writer keeps this up to date, and its readers
/// share it.
/// threads: one.  units: bytes
#pragma once

#include <cstdint>
#include <string>

namespace fulmar::cluster {

struct GrowingFile {
    /// It changes shortly after the whole file has been renamed, so an open may find nothing.
    std::string name;
    std::uint64_t length = 0;   ///< of the whole file
    std::uint64_t written = 0;  ///< Reads return so much. The file may not exist while it is 0.
    bool is_given_up = false;
};

}  // namespace fulmar::cluster
