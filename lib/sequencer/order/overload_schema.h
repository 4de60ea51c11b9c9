/// A requester reports its refusals to the leader with this message (lib/decisions/0146). It is not logged.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

/// A longer form of RecipientAndState, which only a leader that has reported an overload gets.
/// refused: the requests that the gateway has given up since its last report.
/// sharesName: 1 if the gateway's name is a shared one with a number.
struct RecipientAndRefusals
    : sbe::Message<SequencerSchema, "RecipientAndRefusals", Recipient::kId, SessionField, SourceField,
          sbe::Field<"application", 7, std::uint16_t>, sbe::Field<"mayReopen", 8, std::uint8_t>,
          sbe::Field<"lacksFrom", 9, std::uint64_t>, sbe::Field<"placement", 10, std::int32_t>,
          sbe::Field<"refused", 11, std::uint32_t>, sbe::Field<"sharesName", 12, std::uint8_t>> {};

}  // namespace fulmar::sequencer
