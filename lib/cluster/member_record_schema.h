/// The messages about adding and removing members. They need level 3 of the log. MemberSeat is a log entry,
/// which the sequencer's readers skip. The other messages are never logged.
///
/// The names in this schema are released and cannot change. What it calls a "seat" is a MemberRecord in the
/// rest of the code, and what it calls a "part" is a MemberRole.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "cluster/member_schema.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

struct SeatSchema : sbe::Schema<"fulmar.cluster.seats", 7140, 1,
                        sbe::Description<"The addresses and parts of a cluster's members.">> {};

/// The log entry that holds a member record. MemberRecord (member_record.h) explains the fields.
struct MemberSeat : sbe::Message<SeatSchema, "MemberSeat", 1, sbe::Field<"term", 1, std::int64_t>,
                        sbe::Field<"position", 2, std::int64_t>, sbe::Field<"memberId", 3, std::int32_t>,
                        sbe::Field<"part", 4, std::uint8_t>, sbe::Data<"address", 5, sbe::VarAscii>,
                        sbe::Data<"ingress", 6, sbe::VarAscii>> {};

/// Spreads the address of a member that an operator has added. Members send it to each other periodically,
/// once for each such member.
/// seat: the added member's record, as an encoded MemberSeat.
struct SeatKnown : sbe::Message<SeatSchema, "SeatKnown", 2, ClusterIdField, FromField, ToField,
                       sbe::Data<"seat", 4, sbe::VarBytes>> {};

/// Follows an OperatorRequest that adds a member, and gives the new member's addresses for peers and clients.
struct SeatWanted : sbe::Message<SeatSchema, "SeatWanted", 3, sbe::Data<"address", 1, sbe::VarAscii>,
                        sbe::Data<"ingress", 2, sbe::VarAscii>> {};

/// Tells a visitor the committed membership, whose log entry ends at `position`.
/// term: the leadership term up to which the sender has applied the log.
/// voters, learners: lists of the form `0=host:port,1=host:port`.
struct MembersNow : sbe::Message<SeatSchema, "MembersNow", 4, sbe::Field<"term", 1, std::int64_t>,
                        sbe::Field<"position", 2, std::int64_t>, sbe::Data<"voters", 3, sbe::VarAscii>,
                        sbe::Data<"learners", 4, sbe::VarAscii>> {};

}  // namespace fulmar::cluster
