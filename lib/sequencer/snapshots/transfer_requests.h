/// Answers the visits that upload or download applications' snapshots (order/transfer_schema.h). The class
/// Uploads handles the uploads, and downloads are served from the member's files.
/// threads: the member's thread.
/// errors: they are sent to the visitor.
#pragma once

#include "cluster_member/requests/chunk_server.h"
#include "cluster_member/requests/visit.h"
#include "sequencer/snapshots/kept_files.h"
#include "sequencer/snapshots/uploads.h"

namespace fulmar::sequencer {

struct TransferContext {
    Uploads& uploads;
    KeptFiles& files;
    cluster::ChunkServer& chunks;
    bool leads = false;
    bool keeps_snapshots = false;  ///< The cluster's level supports keeping snapshots.
    Instant now{};
};

void answer_transfer(cluster::Visit& visit, const TransferContext& context);

}  // namespace fulmar::sequencer
