/// A member's answer to an operator's question about the zones.
/// threads: values.
#pragma once

#include <cstdint>

#include "cluster/operator_schema.h"

namespace fulmar::cluster {

/// OperatorVerb::kStatus with this memberId asks for the zones.
inline constexpr std::int32_t kAskForZones = -2;

/// Only a leader lists zones. The fields are those of ZoneHealth, with -1 for what is not known. `lack` is
/// empty if the zone could take over.  units: ns
struct ZonesAnswer
    : sbe::Message<OperatorSchema, "ZonesAnswer", 45, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Field<"electionTimeout", 2, std::int64_t>,
          sbe::Group<"zones", 3, sbe::Field<"indexesBehind", 4, std::int64_t>,
              sbe::Field<"timeBehind", 5, std::int64_t>, sbe::Field<"roundTrip", 6, std::int64_t>,
              sbe::Field<"isBehind", 7, std::uint8_t>,
              sbe::Group<"members", 8, sbe::Field<"id", 9, std::int32_t>,
                  sbe::Field<"isVoter", 10, std::uint8_t>>,
              sbe::Group<"standbys", 11, sbe::Data<"application", 12, sbe::VarUtf8>,
                  sbe::Data<"replica", 13, sbe::VarUtf8>>,
              sbe::Data<"name", 14, sbe::VarUtf8>, sbe::Data<"lack", 15, sbe::VarUtf8>>,
          sbe::Group<"gone", 16, sbe::Since<11>, sbe::Field<"member", 17, std::int32_t>,
              sbe::Data<"application", 18, sbe::VarUtf8>, sbe::Data<"replica", 19, sbe::VarUtf8>>> {};

}  // namespace fulmar::cluster
