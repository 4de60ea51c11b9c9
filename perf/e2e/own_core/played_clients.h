/// Clients that give the subject the work of real ones, and do as little as possible themselves.
/// threads: the thread of the second core.
#pragma once

#include "perf/e2e/own_core/core.h"
#include "perf/e2e/own_core/machines.h"

namespace fulmar::perf::own_core {

// Each adds its party to the core, and returns when that party is ready.

/// The gateways count the receipts and the answers in their inboxes.
Status add_played_gateways(Run& run, Core& core, Link& link);
/// The application finds the requests in a played member's log, and answers each with as many bytes.
Status add_played_application(Run& run, Core& core, Link& link, LogWrites& log);
/// The reader takes this member's feed, as a replica would.
Status add_played_reader(Run& run, Core& core, Link& link, int member);

}  // namespace fulmar::perf::own_core
