/// The requests and replies of a cluster's key-value service. A client sends them as commands and questions.
///
///     std::vector<std::byte> buffer;
///     const kv::Request put{.operation = kv::Operation::kPut, .key = "a", .value = "1"};
///     if (const auto answer = client.call(kv::encode(put, buffer))) {
///         const auto reply = kv::decode_reply(answer->bytes);
///         if (reply && reply->status == kv::Status::kOk) { use(reply->value); }
///     }
///
/// Keys and values are any bytes.
/// threads: values; what is decoded points into the bytes.
/// errors: bytes that are no such message decode to nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "fulmar/sbe/decoder.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::kv {

/// The longest key, in bytes.
inline constexpr std::size_t kKeyMax = 4096;
/// The longest value, in bytes.
inline constexpr std::size_t kValueMax = std::size_t{512} << 10;

/// What a request does.
enum class Operation : std::uint8_t {
    kGet = 0,            ///< reads a value; only this may be sent as a question
    kPut = 1,            ///< sets a value
    kCompareAndSet = 2,  ///< sets `value` if the key has the value `expected`
    kAdd = 3,            ///< adds `amount` to a decimal number of 64 bits; no value counts as 0
    kDelete = 4,         ///< removes a key
};

/// How a request has ended.
enum class Status : std::uint8_t {
    kOk = 0,        ///< done; kGet and kAdd return the value
    kMissing = 1,   ///< the key has no value
    kMismatch = 2,  ///< the value is not the expected one, and is returned
    kNoNumber = 3,  ///< the value or the sum is no valid number; the value is returned
    kInvalid = 4,   ///< the request cannot be read, is too long, or asks a read to change something
};

/// A request to the service.
struct Request {
    Operation operation = Operation::kGet;  ///< what to do
    std::string_view key{};                 ///< any bytes, up to kKeyMax
    std::string_view value{};               ///< for kPut and kCompareAndSet
    /// For kCompareAndSet. If it is empty, the key must have no value.
    std::optional<std::string_view> expected{};
    std::int64_t amount = 0;  ///< for kAdd

    bool operator==(const Request&) const = default;
};

/// The service's reply.
struct Reply {
    Status status = Status::kOk;  ///< how the request has ended
    std::string_view value{};     ///< as the status says

    bool operator==(const Reply&) const = default;
};

/// The SBE schema of the service's messages.
struct Schema : sbe::Schema<"fulmar.cluster.kv", 7103, 1,
                    sbe::Description<"Requests to the key-value service of a cluster, and replies.">> {};

/// Describes Operation for SBE.
struct OperationType
    : sbe::Enum<"Operation", Operation, sbe::Value<"GET", Operation::kGet>,
          sbe::Value<"PUT", Operation::kPut>, sbe::Value<"COMPARE_AND_SET", Operation::kCompareAndSet>,
          sbe::Value<"ADD", Operation::kAdd>, sbe::Value<"DELETE", Operation::kDelete>> {};
/// Describes Status for SBE.
struct StatusType : sbe::Enum<"Status", Status, sbe::Value<"OK", Status::kOk>,
                        sbe::Value<"MISSING", Status::kMissing>, sbe::Value<"MISMATCH", Status::kMismatch>,
                        sbe::Value<"NO_NUMBER", Status::kNoNumber>, sbe::Value<"INVALID", Status::kInvalid>> {
};
/// Whether a request expects a value.
enum class Presence : std::uint8_t {
    kAbsent = 0,  ///< the key must have no value
    kPresent = 1  ///< the key must have the expected value
};
/// Describes Presence for SBE.
struct PresenceType : sbe::Enum<"Presence", Presence, sbe::Value<"ABSENT", Presence::kAbsent>,
                          sbe::Value<"PRESENT", Presence::kPresent>> {};

/// Describes a Request for SBE. The field `expects` says whether `expected` holds a value.
struct RequestMessage : sbe::Message<Schema, "Request", 1, sbe::Field<"operation", 1, OperationType>,
                            sbe::Field<"expects", 2, PresenceType>, sbe::Field<"amount", 3, std::int64_t>,
                            sbe::Data<"key", 4, sbe::VarUtf8>, sbe::Data<"value", 5, sbe::VarUtf8>,
                            sbe::Data<"expected", 6, sbe::VarUtf8>> {};
/// Describes a Reply for SBE.
struct ReplyMessage : sbe::Message<Schema, "Reply", 2, sbe::Field<"status", 1, StatusType>,
                          sbe::Data<"value", 2, sbe::VarUtf8>> {};

/// Writes a request to the start of `buffer`, which grows as needed, and returns those bytes.
inline std::span<const std::byte> encode(const Request& request, std::vector<std::byte>& buffer) {
    const std::string_view expected = request.expected.value_or("");
    buffer.resize(
        sbe::encoded_length<RequestMessage> + request.key.size() + request.value.size() + expected.size());
    sbe::Encoder<RequestMessage> message(buffer);
    message.set<"operation">(request.operation)
        .set<"expects">(request.expected ? Presence::kPresent : Presence::kAbsent)
        .set<"amount">(request.amount)
        .data<"key">(request.key)
        .data<"value">(request.value)
        .data<"expected">(expected);
    return message.finish().value();
}
/// Writes a reply in the same way.
inline std::span<const std::byte> encode(const Reply& reply, std::vector<std::byte>& buffer) {
    buffer.resize(sbe::encoded_length<ReplyMessage> + reply.value.size());
    sbe::Encoder<ReplyMessage> message(buffer);
    message.set<"status">(reply.status).data<"value">(reply.value);
    return message.finish().value();
}

/// Reads a request, or returns nothing if the bytes are not one.
[[nodiscard]] inline std::optional<Request> decode_request(std::span<const std::byte> bytes) {
    const auto message = sbe::Decoder<RequestMessage>::decode(bytes);
    if (!message || !sbe::known<OperationType>(message->get<"operation">())) {
        return std::nullopt;
    }
    Request request{.operation = message->get<"operation">(),
        .key = message->data<"key">(),
        .value = message->data<"value">(),
        .amount = message->get<"amount">()};
    if (message->get<"expects">() == Presence::kPresent) {
        request.expected = message->data<"expected">();
    }
    return request;
}
/// Reads a reply, or returns nothing if the bytes are not one.
[[nodiscard]] inline std::optional<Reply> decode_reply(std::span<const std::byte> bytes) {
    const auto message = sbe::Decoder<ReplyMessage>::decode(bytes);
    if (!message || !sbe::known<StatusType>(message->get<"status">())) {
        return std::nullopt;
    }
    return Reply{.status = message->get<"status">(), .value = message->data<"value">()};
}

}  // namespace fulmar::kv
