/// The messages that give every member the leader's view of the service (lib/decisions/0143).
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "cluster/member_schema.h"
#include "cluster/operator_schema.h"

namespace fulmar::cluster {

// ---- between an operator's tool and a member

/// It follows an OperatorRequest with a question. A follower then returns its leader's answer, or a transient
/// OperatorAnswer if it gets none.
struct ForLeader : sbe::Message<OperatorSchema, "ForLeader", 46> {};

/// OperatorVerb::kStatus with this memberId asks for a MembersAnswer.
inline constexpr std::int32_t kAskForMembers = -3;

/// Describes the members of the membership. A text is empty, and a number 0, where it is not known.
/// address: where the other members reach it.  ports: the names of its driver's ports, with commas between.
/// release: the version of its build.  certificateExpiry: in seconds since 1970.
struct MembersAnswer
    : sbe::Message<OperatorSchema, "MembersAnswer", 47, sbe::Field<"correlationId", 1, std::int64_t>,
          sbe::Group<"members", 2, sbe::Field<"certificateExpiry", 3, std::int64_t>,
              sbe::Field<"id", 4, std::int32_t>, sbe::Data<"address", 5, sbe::VarAscii>,
              sbe::Data<"zone", 6, sbe::VarUtf8>, sbe::Data<"ports", 7, sbe::VarUtf8>,
              sbe::Data<"release", 8, sbe::VarUtf8>, sbe::Data<"certificateName", 9, sbe::VarUtf8>>,
          sbe::Data<"clusterName", 10, sbe::VarUtf8>> {};

// ---- between members

struct ViewSchema : sbe::Schema<"fulmar.cluster.view", 7179, 1,
                        sbe::Description<"The leader's view of the service, and what it is made of.">> {};

/// What only a follower knows about itself. It tells its leader regularly. The texts are those of a
/// MembersAnswer, and `troubles` is encoded as in health/trouble_list.h.
struct MemberReport
    : sbe::Message<ViewSchema, "MemberReport", 1, ClusterIdField, FromField, ToField,
          sbe::Field<"certificateExpiry", 4, std::int64_t>, sbe::Data<"ports", 5, sbe::VarUtf8>,
          sbe::Data<"release", 6, sbe::VarUtf8>, sbe::Data<"troubles", 7, sbe::VarBytes>> {};

/// The leader tells its followers regularly. `cause` is encoded as in health/cause_label.h, and is empty if
/// there is none.  units: ns
struct LeadersVerdict : sbe::Message<ViewSchema, "LeadersVerdict", 2, ClusterIdField, FromField, ToField,
                            sbe::Field<"age", 4, std::int64_t>, sbe::Data<"cause", 5, sbe::VarUtf8>> {};

/// A follower passes on an operator's question. The fields are those of the OperatorRequest.
struct RelayedQuestion
    : sbe::Message<ViewSchema, "RelayedQuestion", 3, ClusterIdField, FromField, ToField,
          sbe::Field<"correlationId", 4, std::int64_t>, sbe::Field<"memberId", 5, std::int32_t>,
          sbe::Field<"verb", 6, OperatorVerbType>> {};

/// A piece of the answer to a RelayedQuestion. The whole answer has `length` bytes.
struct AnswerPiece : sbe::Message<ViewSchema, "AnswerPiece", 4, ClusterIdField, FromField, ToField,
                         sbe::Field<"correlationId", 4, std::int64_t>, sbe::Field<"offset", 5, std::uint32_t>,
                         sbe::Field<"length", 6, std::uint32_t>, sbe::Data<"bytes", 7, sbe::VarBytes>> {};

}  // namespace fulmar::cluster
