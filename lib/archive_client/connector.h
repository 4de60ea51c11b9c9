/// Opens a session with an archive.
#pragma once

#include "archive_client/handshake.h"
#include "connecting/connector.h"

namespace fulmar::archive_client {

using Connector = connecting::Connector<Handshake>;

}  // namespace fulmar::archive_client
