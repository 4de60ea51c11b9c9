/// Visits: the requests of programs without a session, and the answers of members (lib/decisions/0117).
///
/// A request is an SBE message of any schema, and follows its envelope. Requests travel on a stream of their
/// own to the address where clients reach a member. Each one is idempotent, so the visitor may repeat it.
/// threads: plain values, with no shared state.
/// units: lengths in bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "base/assert.h"
#include "fulmar/sbe/description.h"
#include "fulmar/sbe/encoder.h"
#include "fulmar/sbe/value.h"

namespace fulmar::cluster {

inline constexpr std::int32_t kVisitRequestStream = 7113;

/// The most bytes of a file or of the log that one request or answer of a bulk visitor carries.
inline constexpr std::int32_t kVisitChunkMax = 64 * 1024;
/// The longest request or answer of a normal visitor.
inline constexpr std::size_t kVisitMessageMax = std::size_t{24} * 1024;
/// The longest request or answer of a bulk visitor.
inline constexpr std::size_t kVisitBulkMessageMax = std::size_t{96} * 1024;
inline constexpr std::size_t kVisitTicketMax = 512;
/// The most bytes of a login's credentials, and of an authenticator's challenge.
inline constexpr std::size_t kVisitCredentialsMax = 2048;

/// The parameters of the streams between a visitor and a member.
struct VisitStreams {
    std::int32_t answer_stream_id;
    std::int32_t term_length;
    std::size_t message_max;
};
[[nodiscard]] constexpr VisitStreams visit_streams(bool is_bulk) {
    return is_bulk ? VisitStreams{7115, 1024 * 1024, kVisitBulkMessageMax}
                   : VisitStreams{7114, 256 * 1024, kVisitMessageMax};
}

/// Why a request has failed.
enum class VisitFault : std::uint8_t {
    kNone = 0,
    kAgain = 1,         ///< The member cannot answer yet.
    kNotLeader = 2,     ///< Only the leader answers this request.
    kNotLoggedIn = 3,   ///< The request needs credentials that the member accepts.
    kUnknown = 4,       ///< The member does not know this request.
    kGone = 5,          ///< The member does not have what was asked for.
    kOtherHistory = 6,  ///< The request names a history that is not the member's.
    kRefused = 7,       ///< The request is wrong or not allowed, and repeating it will not help.
    kUnreachable = 8,   ///< Set by the visitor itself: no member has answered in time.
};

/// Encodes a request or an answer with `fill(encoder)`. The message must fit into `capacity` bytes.
template <class M, class Fill>
[[nodiscard]] std::vector<std::byte> encode_visit(Fill&& fill, std::size_t capacity = kVisitMessageMax) {
    std::vector<std::byte> bytes(capacity);
    sbe::Encoder<M> encoder(bytes);
    fill(encoder);
    const auto encoded = encoder.finish();
    FULMAR_ASSERT(encoded.has_value(), "the message fits");
    bytes.resize(encoded->size());
    return bytes;
}

struct VisitSchema : sbe::Schema<"fulmar.cluster.visit", 7113, 1,
                         sbe::Description<"Requests of programs without a session, and their answers.">> {};

// The next messages are the envelopes of requests and answers. In each, visitorId is a random number that
// identifies the visitor, and endpoint is the `host:port` at which the visitor listens.

/// The envelope of a request. `ticket` is the proof of a login, and is empty until the member has issued one.
struct VisitRequest : sbe::Message<VisitSchema, "VisitRequest", 1, sbe::Field<"visitorId", 1, std::uint64_t>,
                          sbe::Field<"requestId", 2, std::int64_t>, sbe::Field<"isBulk", 3, std::uint8_t>,
                          sbe::Data<"endpoint", 4, sbe::VarAscii>, sbe::Data<"ticket", 5, sbe::VarBytes>,
                          sbe::Data<"request", 6, sbe::VarBytes>> {};

/// The kind of a VisitAnswer, which says what its `bytes` hold.
enum class VisitStep : std::uint8_t {
    kAnswer = 0,       ///< The bytes are the answer to the request, or the text of the fault.
    kWorking = 1,      ///< The request is a repetition, and the member is still working on it.
    kLoginNeeded = 2,  ///< The request's ticket is missing, or is not valid any more.
    kChallenge = 3,    ///< Answers a VisitLogin with the authenticator's challenge.
    kTicket = 4,       ///< Answers a VisitLogin with the ticket.
    kRejected = 5,     ///< Answers a VisitLogin with the reason for its rejection, as text.
    /// The bytes are the present membership, as a MembersNow (member_record_schema.h). If the membership has
    /// changed, the member sends this step first, and the answer afterwards.
    kMembers = 6,
    kHistory = 7,  ///< A HistoryNotice. It precedes the first answer, and the answer to each VisitHello.
};

/// The envelope of an answer. It repeats the request's visitorId and requestId.
/// step: what `bytes` hold (a VisitStep).
/// fault: why the request has failed (a VisitFault).
/// leaderId: the leader's member id, or -1 if the member knows no leader.
/// leader: the leader's `host:port` for clients. It is set only with VisitFault::kNotLeader.
struct VisitAnswer : sbe::Message<VisitSchema, "VisitAnswer", 2, sbe::Field<"visitorId", 1, std::uint64_t>,
                         sbe::Field<"requestId", 2, std::int64_t>, sbe::Field<"leaderId", 3, std::int32_t>,
                         sbe::Field<"step", 4, std::uint8_t>, sbe::Field<"fault", 5, std::uint8_t>,
                         sbe::Data<"leader", 6, sbe::VarAscii>, sbe::Data<"bytes", 7, sbe::VarBytes>> {};

/// Logs a visitor in with its `credentials`, and asks for a ticket that proves the login in later requests.
/// isResponse: 1 if the credentials answer the challenge to an earlier VisitLogin with the same requestId.
struct VisitLogin : sbe::Message<VisitSchema, "VisitLogin", 3, sbe::Field<"visitorId", 1, std::uint64_t>,
                        sbe::Field<"requestId", 2, std::int64_t>, sbe::Field<"isBulk", 3, std::uint8_t>,
                        sbe::Field<"isResponse", 4, std::uint8_t>, sbe::Data<"endpoint", 5, sbe::VarAscii>,
                        sbe::Data<"credentials", 6, sbe::VarBytes>> {};

// The following requests belong to the cluster itself, and not to a layer. All but VisitHello need a login,
// and are answered only by a member that is configured to serve backups.

/// An empty request. A visitor sends it to learn the present membership and history, or to find out whether
/// it must log in. If it must, the member answers kLoginNeeded, and the visitor then sends a VisitLogin.
struct VisitHello : sbe::Message<VisitSchema, "VisitHello", 4> {};

/// Asks for a description of the cluster. The answer is a Described (cluster/visit_description.h).
struct Describe : sbe::Message<VisitSchema, "Describe", 5> {};

/// The answer to a Describe. The fields are those of ClusterDescription (cluster/visit_description.h).
struct Described
    : sbe::Message<VisitSchema, "Described", 6, sbe::Field<"clusterId", 1, std::int32_t>,
          sbe::Field<"memberId", 2, std::int32_t>, sbe::Field<"beginPosition", 3, std::int64_t>,
          sbe::Field<"commitPosition", 4, std::int64_t>, sbe::Field<"timeNs", 5, std::int64_t>,
          sbe::Field<"streamId", 6, std::int32_t>, sbe::Field<"termLength", 7, std::int32_t>,
          sbe::Field<"mtu", 8, std::int32_t>, sbe::Field<"segmentLength", 9, std::int32_t>,
          sbe::Field<"level", 10, std::uint16_t>, sbe::Field<"isSequencer", 11, std::uint8_t>,
          sbe::Group<"branches", 12, sbe::Field<"historyHigh", 13, std::uint64_t>,
              sbe::Field<"historyLow", 14, std::uint64_t>, sbe::Field<"position", 15, std::int64_t>,
              sbe::Field<"timeNs", 16, std::int64_t>, sbe::Field<"cause", 17, std::uint8_t>>,
          sbe::Group<"snapshots", 18, sbe::Field<"position", 19, std::int64_t>,
              sbe::Field<"length", 20, std::int64_t>>,
          sbe::Data<"services", 21, sbe::VarUtf8>> {};

/// Asks for up to `max` bytes of the committed log from `position` on. The answer is a LogChunk.
/// cluster_client::LogDownload sends these requests.
/// framePosition: the start of a frame at or shortly before `position`, where the member begins to read.
/// historyHigh, historyLow: the expected history, or 0 for any. If the member's history differs, it refuses.
struct ReadLog
    : sbe::Message<VisitSchema, "ReadLog", 7, sbe::Field<"position", 1, std::int64_t>,
          sbe::Field<"framePosition", 2, std::int64_t>, sbe::Field<"historyHigh", 3, std::uint64_t>,
          sbe::Field<"historyLow", 4, std::uint64_t>, sbe::Field<"max", 5, std::int32_t>> {};

/// The answer to a ReadLog. It is shorter than requested only if the committed log ends (commitPosition).
/// bytes: the log's stream from `position` on, including the frames' headers. The body of a padding frame is
/// filled with zeros.
/// timeNs: the member's clock.
struct LogChunk : sbe::Message<VisitSchema, "LogChunk", 8, sbe::Field<"position", 1, std::int64_t>,
                      sbe::Field<"commitPosition", 2, std::int64_t>, sbe::Field<"timeNs", 3, std::int64_t>,
                      sbe::Data<"bytes", 4, sbe::VarBytes>> {};

/// Asks for a FileChunk of a snapshot: up to `max` bytes from `offset` on. `position` selects the snapshot.
struct ReadSnapshot : sbe::Message<VisitSchema, "ReadSnapshot", 9, sbe::Field<"position", 1, std::int64_t>,
                          sbe::Field<"offset", 2, std::int64_t>, sbe::Field<"max", 3, std::int32_t>> {};

/// A part of a file. It is shorter than requested only if it ends at fileLength.
struct FileChunk : sbe::Message<VisitSchema, "FileChunk", 10, sbe::Field<"offset", 1, std::int64_t>,
                       sbe::Field<"fileLength", 2, std::int64_t>, sbe::Data<"bytes", 3, sbe::VarBytes>> {};

}  // namespace fulmar::cluster
