/// Members tell each other the settings that must agree.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "cluster/member_schema.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

struct SettingsSchema : sbe::Schema<"fulmar.cluster.settings", 7141, 4,
                            sbe::Description<"The settings that a cluster's members share.">> {};

/// The sender's settings, such as the log's term length and MTU. The recipient compares them with its own.
/// durability: when an entry counts as stored (a raft::Durability).
/// ingress: the address at which the sender serves clients. Two values are special: empty means the sender's
/// address in the configuration's [members], and `*` means that it has several addresses.
/// isOutside: 1 tells the recipient that it is not in the committed membership. Only a leader sets it.
/// writers: a digest of the settings that say which applications may write, and with which logins
/// (LayerOptions::writers_digest).
/// zone: the sender's setting, which may differ from the recipient's. It is empty if the sender has none.
/// loginNames, loginSecrets: see MemberOptions::LoginDigests. The second is 0 unless all links are sealed.
/// usableUntil, isPartial: the sender's UsableCopy.
struct OwnSettings
    : sbe::Message<SettingsSchema, "OwnSettings", 1, ClusterIdField, FromField, ToField,
          sbe::Field<"logTermLength", 4, std::int32_t>, sbe::Field<"logMtu", 5, std::int32_t>,
          sbe::Field<"durability", 6, std::uint8_t>, sbe::Field<"isOutside", 7, std::uint8_t>,
          sbe::Field<"writers", 9, std::uint64_t, sbe::Since<2>>,
          sbe::Field<"loginNames", 11, std::uint64_t, sbe::Since<4>>,
          sbe::Field<"loginSecrets", 12, std::uint64_t, sbe::Since<4>>,
          sbe::Field<"usableUntil", 13, std::int64_t, sbe::Since<4>>,
          sbe::Field<"isPartial", 14, std::uint8_t, sbe::Since<4>>, sbe::Data<"ingress", 8, sbe::VarUtf8>,
          sbe::Data<"zone", 10, sbe::VarUtf8, sbe::Since<3>>> {};

}  // namespace fulmar::cluster
