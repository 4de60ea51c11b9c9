/// Known faults of a deployment, which the simulator puts back as lib/base/plant.h describes.
#pragma once

#include "base/plant.h"

#ifdef FULMAR_PLANT
namespace fulmar::site {

enum class Plant : int {
    kCopiesPort = static_cast<int>(base::Plant::kCount),  ///< a new host gets another host's DPDK address
    kLiveBackupMoved,    ///< a backup is moved aside although its history goes on
    kDeadHostHoldsUp,    ///< a machine that does not answer ends the deploy
    kLastDeployWins,     ///< an older copy of the folder overwrites a newer one
    kDenialDropped,      ///< a file `roles` is replaced without the machine's own denials
    kGatewaysShareUser,  ///< all gateways' secrets belong to one group
    kRestoredLogOpen,    ///< a restored log is not given to the member's user
    kDamageUnseen,       ///< a secure-dir that exists counts as sound if its certificate is
    kRestoreNeedsAll,    ///< a restore waits for a host that is gone
    kRestartForgotten,   ///< a setting counts as in force once its file is there
    kPutUnsynced,        ///< a file is renamed before it is synced
    kRestartsAtOnce,     ///< a restart does not wait for the cluster
    kSecondCopy,         ///< the restored logs stay in the folder after the members have started
    kOldQuorumLeft,      ///< a restore goes on although the old members that are away have a quorum
};

}  // namespace fulmar::site

#define FULMAR_SITE_PLANTED(name) \
    (static_cast<int>(::fulmar::base::planted_bug) == static_cast<int>(::fulmar::site::Plant::name))
#else
#define FULMAR_SITE_PLANTED(name) false
#endif
