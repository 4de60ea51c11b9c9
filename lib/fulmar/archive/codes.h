/// The codes of an archive's control protocol, and its errors.
/// threads: values, no sharing.  source: Aeron 1.53, schema 101; the numbers are Aeron's.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "fulmar/result.h"

namespace fulmar {

/// Where the stream to be recorded is published, seen from the archive's media driver.
enum class SourceLocation : std::int32_t {
    kLocal = 0,   ///< on the same driver: a UDP stream is recorded from the publication's log by a spy
    kRemote = 1,  ///< anywhere: an ordinary subscription
};

/// What happened to a recording.
enum class RecordingSignal : std::int32_t {
    kStart = 0,         ///< a recording has begun
    kStop = 1,          ///< a recording has stopped
    kExtend = 2,        ///< a stopped recording continues
    kReplicate = 3,     ///< a replication made a catalog entry from the source's
    kMerge = 4,         ///< a replication joined the live stream
    kSync = 5,          ///< a replication has all that the source has
    kDelete = 6,        ///< files were deleted, or there were none to delete
    kReplicateEnd = 7,  ///< a replication has ended, however; its recording's kStop follows
};

/// Why an archive has refused a request. A negative code comes from the client, and says why there is no
/// answer.
enum class ArchiveErrorCode : std::int32_t {
    kClient = -4,                        ///< of this client or its media driver; `Error::code` says more
    kBadResponse = -3,                   ///< the archive broke the protocol
    kNotConnected = -2,                  ///< there is no session with the archive (any more)
    kTimeout = -1,                       ///< no answer in time; the archive may have done it all the same
    kGeneric = 0,                        ///< no other code fits
    kActiveListing = 1,                  ///< the session has a listing in progress
    kActiveRecording = 2,                ///< the recording is still active
    kActiveSubscription = 3,             ///< the channel and stream are already recorded
    kUnknownSubscription = 4,            ///< no such subscription
    kUnknownRecording = 5,               ///< no such recording
    kUnknownReplay = 6,                  ///< no such replay
    kMaxReplays = 7,                     ///< the limit of replays is reached
    kMaxRecordings = 8,                  ///< the limit of recordings is reached
    kInvalidExtension = 9,               ///< the stream does not continue the recording
    kAuthenticationRejected = 10,        ///< the credentials are wrong
    kStorageSpace = 11,                  ///< the archive's disk is too full
    kUnknownReplication = 12,            ///< no such replication
    kUnauthorisedAction = 13,            ///< the login does not permit the request
    kReplicationConnectionFailure = 14,  ///< the source archive cannot be reached
    kEmptyRecording = 15,                ///< the recording has no data
    kInvalidPosition = 16,               ///< the position is not valid in the recording
};

/// Returns the location's name.
[[nodiscard]] std::string_view to_string(SourceLocation location);
/// Returns the signal's name.
[[nodiscard]] std::string_view to_string(RecordingSignal signal);
/// Returns the code's name, such as `UNKNOWN_RECORDING`, or `UNKNOWN` for a later archive's code.
[[nodiscard]] std::string_view to_string(ArchiveErrorCode code);

/// An Error with the archive's own code. That code is lost if a function passes the error on in a plain
/// Result.
struct ArchiveError : Error {
    ArchiveErrorCode archive_code = ArchiveErrorCode::kClient;  ///< the cause, for programs to branch on
    std::int64_t correlation_id = -1;                           ///< of the request; -1 where there was none

    ArchiveError() = default;
    /// Wraps an error of the client or its media driver.
    ArchiveError(Error error) : Error(std::move(error)) {}
    /// Makes an error with an archive's code.
    ArchiveError(ArchiveErrorCode archive_error, std::string text, std::int64_t correlation = -1)
        : Error{archive_error == ArchiveErrorCode::kStorageSpace ? ErrorCode::kStorageSpace
                                                                 : ErrorCode::kGeneric,
              std::move(text)},
          archive_code(archive_error),
          correlation_id(correlation) {}
};

/// A value, or an ArchiveError.
template <class T>
using ArchiveResult = Result<T, ArchiveError>;
/// Success, or an ArchiveError.
using ArchiveStatus = ArchiveResult<Done>;

/// Builds the error side of an ArchiveResult.
[[nodiscard]] inline Unexpected<ArchiveError> fail(
    ArchiveErrorCode code, std::string message, std::int64_t correlation_id = -1) {
    return {ArchiveError(code, std::move(message), correlation_id)};
}

}  // namespace fulmar
