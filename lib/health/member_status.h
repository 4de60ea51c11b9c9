/// Writes a member's health into its status message, and reads it back.
/// threads: pure functions.
#pragma once

#include "cluster/operator_schema.h"
#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"
#include "health/member_health.h"

namespace fulmar::cluster {

/// Writes the facts that have a field in the message, the group `peers`, and the two texts after it.
/// is_apart: the member differs from a quorum.
void encode_health(sbe::Encoder<StatusAnswer>& answer, const MemberHealth& health, bool is_apart);

/// Rebuilds the health as far as the member's version reports it.
[[nodiscard]] MemberHealth decode_health(const sbe::Decoder<StatusAnswer>& status);

}  // namespace fulmar::cluster
