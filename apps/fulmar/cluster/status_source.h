/// The names that the tool's questions to a member use.
#pragma once

#include "apps/watch/service/status_source.h"
#include "apps/watch/service/zones.h"

namespace fulmar::cli {

using operator_client::CallCause;
using operator_client::CallResult;
using operator_client::MemberAnswer;
using operator_client::MemberStatus;
using sequencer::StatusTopic;
using watch::StatusSource;
using watch::Zones;
using watch::ZoneStatus;

}  // namespace fulmar::cli
