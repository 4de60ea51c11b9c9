/// Names the streams that members, archives, gateways and replicas use among themselves, so that an operator
/// can tell them from the streams of applications.
/// threads: pure functions.
/// bounds: a stream is recognized by its clients and its default stream id. One with another id counts as a
/// user's, unless a member uses it.
#pragma once

#include <vector>

#include "metrics/look.h"
#include "metrics/stream_watch.h"

namespace fulmar::metrics {

/// Sets the `purpose` of each row whose clients are all parts of Fulmar.
void name_own_streams(std::vector<StreamRow>& rows, const Look& look);

}  // namespace fulmar::metrics
