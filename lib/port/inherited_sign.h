/// A sign of life for a party that a forked child can take over (decisions/0151).
#pragma once

#include <cstdint>

namespace fulmar::port {

/// Add it to the number for LifeSigns::show(). If the process then ends while a forked child lives,
/// LifeSigns::is_shown() cannot tell, until the child ends or calls exec.
inline constexpr std::int64_t kInheritedSign = std::int64_t{1} << 62;

}  // namespace fulmar::port
