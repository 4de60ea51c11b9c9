/// The messages about adding and removing members. They exist from Level::kFast on. Only MemberSeat is a log
/// entry, and the sequencer's readers skip it.
///
/// The names on the wire cannot change, so they differ from those in the rest of the code: a "seat" is a
/// MemberRecord, and its "part" is a MemberRole.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "cluster/member_schema.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

struct SeatSchema : sbe::Schema<"fulmar.cluster.seats", 7140, 1,
                        sbe::Description<"The addresses and parts of a cluster's members.">> {
    static constexpr ProtocolVersion kProtocol = ProtocolVersion::kFast;
};

/// The log entry that holds a MemberRecord (member_record.h), with the same fields.
struct MemberSeat : sbe::Message<SeatSchema, "MemberSeat", 1, sbe::Field<"term", 1, std::int64_t>,
                        sbe::Field<"position", 2, std::int64_t>, sbe::Field<"memberId", 3, std::int32_t>,
                        sbe::Field<"part", 4, std::uint8_t>, sbe::Data<"address", 5, sbe::VarAscii>,
                        sbe::Data<"ingress", 6, sbe::VarAscii>> {};

/// Spreads the address of a member that an operator has added. Members send it to each other periodically,
/// once for each such member.
/// seat: the added member's record, as an encoded MemberSeat.
struct SeatKnown : sbe::Message<SeatSchema, "SeatKnown", 2, ClusterIdField, FromField, ToField,
                       sbe::Data<"seat", 4, sbe::VarBytes>> {};

/// The addresses of a new member. This message follows an OperatorRequest whose verb is ADD.
struct SeatWanted : sbe::Message<SeatSchema, "SeatWanted", 3, sbe::Data<"address", 1, sbe::VarAscii>,
                        sbe::Data<"ingress", 2, sbe::VarAscii>> {};

/// Tells a visitor the committed membership, whose log entry ends at `position`.
/// term: the leadership term up to which the sender has applied the log.
/// voters, learners: lists of the form `0=host:port,1=host:port`.
struct MembersNow : sbe::Message<SeatSchema, "MembersNow", 4, sbe::Field<"term", 1, std::int64_t>,
                        sbe::Field<"position", 2, std::int64_t>, sbe::Data<"voters", 3, sbe::VarAscii>,
                        sbe::Data<"learners", 4, sbe::VarAscii>> {};

}  // namespace fulmar::cluster
