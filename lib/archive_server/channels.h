/// What an archive makes of the channels that clients give it. Of a channel in a request only what may travel
/// on is kept, so that no client decides about the archive's buffers or files.
/// threads: pure functions.  errors: kInvalidChannel with what is wrong.
/// source: Aeron 1.53, archive control protocol.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "archive/catalog.h"
#include "archive/control_schema.h"
#include "archive_server/options.h"
#include "archive_server/rights.h"
#include "fulmar/archive/options.h"
#include "fulmar/result.h"

namespace fulmar::archive {

/// Returns a channel with this `peer=` unless it says otherwise, whatever the driver's `secure-peer` is.
/// That is for streams whose peers the archive judges itself.
[[nodiscard]] std::string admitting(std::string_view peer, const std::string& channel, bool has_links);

/// A recording subscription's channel.
struct RecordingChannel {
    std::string stripped;    ///< into the catalog
    std::string subscribed;  ///< the same, as a spy where the stream is local and on the network
    std::string key;         ///< equal for requests that would record the same streams
    bool is_local = false;   ///< its streams come through shared memory
    bool is_raw = false;
};
[[nodiscard]] Result<RecordingChannel> recording_channel(
    std::string_view channel, std::int32_t stream_id, SourceLocation source, bool has_links = false);

/// Where responses go. They reach only the peer that has asked.
/// image_correlation_id: of the request's image, for channels of control-mode=response.
[[nodiscard]] Result<std::string> response_channel(std::string_view channel,
    std::int64_t image_correlation_id, const Rights& rights, const ServerOptions& options);

/// Where a replay goes: the stream goes on as it was recorded, from `position` on. It reaches only the peer
/// that has asked, unless that is an operator.
/// errors: also kUnauthorisedAction.
[[nodiscard]] ArchiveResult<std::string> replay_channel(std::string_view channel, const Recording& recording,
    std::int64_t position, std::int64_t image_correlation_id, const Rights& rights,
    const ServerOptions& options);

}  // namespace fulmar::archive
