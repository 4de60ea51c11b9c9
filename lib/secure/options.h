/// How a driver's sealed links behave.
/// threads: values.
#pragma once

#include <cstdint>

#include "fulmar/time.h"
#include "layout/link_counters.h"

namespace fulmar::secure {

using layout::LinkMode;

struct LinkOptions {
    static constexpr std::uint32_t kKeyPacketsMax = std::uint32_t{1} << 28;
    static constexpr std::uint64_t kKeyBytesMax = std::uint64_t{1} << 38;

    LinkMode mode = LinkMode::kRequire;  ///< not kOff
    Duration key_lifetime = seconds(3600);
    /// A key seals no more. New keys are asked for at half of either. Tests lower them.
    std::uint32_t key_packets_max = kKeyPacketsMax;
    std::uint64_t key_bytes_max = kKeyBytesMax;
};

}  // namespace fulmar::secure
