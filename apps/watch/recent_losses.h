/// Shows the streams that have lost data for good within the last ten minutes, also those that have ended.
/// threads: any.
#pragma once

#include "apps/watch/overview.h"
#include "metrics/look.h"

namespace fulmar::watch {

/// Reads the driver's loss report. Fulmar's own streams are left out, because their readers fetch what they
/// lack.
void add_recent_losses(Overview& overview, const metrics::Look& look);

}  // namespace fulmar::watch
