/// Names the streams by which members, archives, gateways and replicas talk to each other, so that an
/// operator can tell them from the streams of applications.
/// threads: pure functions.
/// bounds: a stream is known by its clients and its default id. One with another id counts as a user's, unless
/// a member has it.
#pragma once

#include <vector>

#include "metrics/look.h"
#include "metrics/stream_watch.h"

namespace fulmar::metrics {

/// Sets the `purpose` of each row whose clients are all parts of Fulmar.
void name_own_streams(std::vector<StreamRow>& rows, const Look& look);

}  // namespace fulmar::metrics
