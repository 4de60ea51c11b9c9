/// Tells a client which history a member has, and which other members have the same (lib/decisions/0076).
/// threads: values.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

struct NoticeSchema : sbe::Schema<"fulmar.cluster.notices", 7176, 1,
                          sbe::Description<"What a member tells its clients about its history.">> {};

/// It follows the SessionEvent that opens a session, where other clients do not look. A visitor gets it as
/// VisitStep::kHistory.
/// histories: the last one is the present one, and the oldest may be left out. alike: `0=host:port,...` of
/// the members that are known to have the same one.
struct HistoryNotice
    : sbe::Message<NoticeSchema, "HistoryNotice", 1, sbe::Field<"hasLeader", 1, std::uint8_t>,
          sbe::Field<"isSuperseded", 2, std::uint8_t>,
          sbe::Group<"histories", 3, sbe::Field<"high", 4, std::uint64_t>,
              sbe::Field<"low", 5, std::uint64_t>, sbe::Field<"isRestored", 7, std::uint8_t>>,
          sbe::Data<"alike", 6, sbe::VarAscii>> {};

}  // namespace fulmar::cluster
