/// Opens a session with an archive.
#pragma once

#include "archive_client/handshake.h"
#include "connecting/connector.h"
#include "fulmar/archive_client.h"

namespace fulmar::archive_client {

using Connector = connecting::Connector<Handshake>;

/// As ArchiveClient::connect, but it takes control_response_channel as it is and so needs nothing of the
/// system.
[[nodiscard]] ArchiveResult<std::unique_ptr<ArchiveClient>> connect(
    Client& client, ArchiveClientOptions options);
/// The same for ArchiveClient::async_connect, unless it is given a search.
[[nodiscard]] ArchiveResult<std::unique_ptr<AsyncArchiveConnect>> async_connect(Client& client,
    ArchiveClientOptions options, std::unique_ptr<connecting::EndpointSearch> search = nullptr);

}  // namespace fulmar::archive_client
