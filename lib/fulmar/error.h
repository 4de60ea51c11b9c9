/// An error has a code for programs, and one line of text for people.
/// threads: values, no sharing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace fulmar {

/// Codes a media driver answers with; the numbers are Aeron's and travel in ON_ERROR events.
/// source: control protocol, error codes.
enum class ErrorCode : std::int32_t {
    kUnknown = -1,                         ///< a code that this library does not know
    kNone = 0,                             ///< no error
    kInvalidChannel = 1,                   ///< the channel is malformed, or conflicts with another
    kUnknownSubscription = 2,              ///< no such subscription
    kUnknownPublication = 3,               ///< no such publication
    kChannelEndpoint = 4,                  ///< the channel's endpoint has failed
    kUnknownCounter = 5,                   ///< no such counter
    kUnknownCommand = 6,                   ///< the driver does not know the command
    kMalformedCommand = 7,                 ///< the command cannot be read
    kNotSupported = 8,                     ///< the feature is not available
    kUnknownHost = 9,                      ///< a host name does not resolve
    kResourceTemporarilyUnavailable = 10,  ///< another attempt may succeed
    kGeneric = 11,                         ///< no other code fits
    kStorageSpace = 12,                    ///< the file system is too full
    kImageRejected = 13,                   ///< a receiver has rejected the stream
    kPublicationRevoked = 14,              ///< the publisher has revoked the stream
};

/// Why something has failed.
struct Error {
    ErrorCode code = ErrorCode::kGeneric;  ///< for programs to branch on
    std::string message;                   ///< one line: what, why, and how to fix it
};

/// Returns the code's name, such as `INVALID_CHANNEL`.
[[nodiscard]] constexpr std::string_view to_string(ErrorCode code) {
    switch (code) {
        case ErrorCode::kUnknown: return "UNKNOWN";
        case ErrorCode::kNone: return "NONE";
        case ErrorCode::kInvalidChannel: return "INVALID_CHANNEL";
        case ErrorCode::kUnknownSubscription: return "UNKNOWN_SUBSCRIPTION";
        case ErrorCode::kUnknownPublication: return "UNKNOWN_PUBLICATION";
        case ErrorCode::kChannelEndpoint: return "CHANNEL_ENDPOINT_ERROR";
        case ErrorCode::kUnknownCounter: return "UNKNOWN_COUNTER";
        case ErrorCode::kUnknownCommand: return "UNKNOWN_COMMAND_TYPE_ID";
        case ErrorCode::kMalformedCommand: return "MALFORMED_COMMAND";
        case ErrorCode::kNotSupported: return "NOT_SUPPORTED";
        case ErrorCode::kUnknownHost: return "UNKNOWN_HOST";
        case ErrorCode::kResourceTemporarilyUnavailable: return "RESOURCE_TEMPORARILY_UNAVAILABLE";
        case ErrorCode::kGeneric: return "GENERIC_ERROR";
        case ErrorCode::kStorageSpace: return "STORAGE_SPACE";
        case ErrorCode::kImageRejected: return "IMAGE_REJECTED";
        case ErrorCode::kPublicationRevoked: return "PUBLICATION_REVOKED";
    }
    return "UNKNOWN";
}

}  // namespace fulmar
