/// Which keys a channel with `raw=true` may have.
/// threads: pure functions.
#pragma once

#include <string_view>

#include "config/channel_params.h"

namespace fulmar::config {

/// Returns whether the channel asks for plain UDP, whatever else is wrong with it.
[[nodiscard]] bool is_raw_channel(std::string_view channel);

/// Checks the keys of a raw channel, and reads its `source`.  errors: kInvalidChannel naming the key.
[[nodiscard]] Status interpret_raw(const ChannelUri& uri, ChannelParams& params);

}  // namespace fulmar::config
