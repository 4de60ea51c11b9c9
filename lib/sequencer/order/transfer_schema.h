/// The requests by which replicas give applications' snapshots to the members, and by which replicas and
/// backups read them. They are visits, and all of them need a login.
///
/// A replica sends SnapshotOffer, the SnapshotParts and SnapshotFinish to the leader. Each is answered by
/// SnapshotProgress, and each may be repeated. A VisitFault in the answer means:
/// - kAgain: repeat the request a little later.
/// - kGone: the leader does not know this upload, because the leader is new or has dropped it. Offer the
///   snapshot again.
/// - kRefused: this snapshot will not be kept, and the text says why.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"
#include "sequencer/order/encoded.h"
#include "sequencer/order/kept_snapshot_fields.h"

namespace fulmar::sequencer {

struct TransferSchema : sbe::Schema<"fulmar.sequencer.transfers", 7117, 1,
                            sbe::Description<"Applications' snapshots, to and from members.">> {};

/// The most bytes of SnapshotParts that a sender may have in flight. The leader may refuse parts beyond that.
inline constexpr std::uint64_t kUploadWindow = 1024 * 1024;

using TransferApplicationField = sbe::Field<"application", 1, std::uint32_t>;
using TransferVersionField = sbe::Field<"version", 2, std::uint32_t>;
using TransferIndexField = sbe::Field<"atIndex", 3, std::uint64_t>;

template <class... Fields>
using SnapshotOfferWith =
    sbe::Message<TransferSchema, "SnapshotOffer", 1, Fields..., sbe::Data<"replica", 1, sbe::VarAscii>>;
/// Begins an upload, or asks how many bytes of it the leader has received.
struct SnapshotOffer : WithSnapshotFields<SnapshotOfferWith> {};

/// A part of the snapshot's file. The leader ignores a part whose offset is not the end of the bytes received
/// so far. The answer is a SnapshotProgress, which the leader delays while its disk lags behind.
struct SnapshotPart
    : sbe::Message<TransferSchema, "SnapshotPart", 2, TransferApplicationField, TransferVersionField,
          TransferIndexField, sbe::Field<"offset", 4, std::uint64_t>, sbe::Data<"bytes", 5, sbe::VarBytes>> {
};

/// Ends an upload. While the leader replicates and logs the file, it answers VisitFault::kAgain. Otherwise it
/// answers with a SnapshotProgress. If isKept is 1, the upload has succeeded. If it is 0, parts are missing.
struct SnapshotFinish : sbe::Message<TransferSchema, "SnapshotFinish", 3, TransferApplicationField,
                            TransferVersionField, TransferIndexField> {};

/// The leader's answer during an upload.
/// received: how many bytes the leader has accepted. If that is less than the end of the part that was sent,
/// the sender resumes from there.
/// isKept: the log lists a snapshot of this application, version and index, so the sender is done. The listed
/// snapshot may be another replica's.
struct SnapshotProgress
    : sbe::Message<TransferSchema, "SnapshotProgress", 4, sbe::Field<"received", 1, std::uint64_t>,
          sbe::Field<"isKept", 2, std::uint8_t>> {};

/// Asks any member for at most `max` bytes of a kept snapshot, from `offset` on. The answer is a FileChunk,
/// or VisitFault::kGone if this member does not hold the file. A leader also serves a snapshot that it is
/// still receiving. VisitFault::kAgain means that the leader has not written those bytes yet, or that the
/// member has just started and is still checking its files.
struct SnapshotRead
    : sbe::Message<TransferSchema, "SnapshotRead", 5, TransferApplicationField, TransferVersionField,
          TransferIndexField, sbe::Field<"offset", 4, std::uint64_t>, sbe::Field<"max", 5, std::uint32_t>> {};

/// Asks the leader to describe a snapshot that is still being uploaded, so that the new version in a
/// hand-over can begin to fetch it early. The log may never list that snapshot. The answer is
/// VisitFault::kGone if there is no such upload.
struct ArrivalQuery : sbe::Message<TransferSchema, "ArrivalQuery", 6, TransferApplicationField,
                          TransferVersionField, TransferIndexField> {};

template <class... Fields>
using SnapshotArrivingWith = sbe::Message<TransferSchema, "SnapshotArriving", 7, Fields...>;
/// Answers an ArrivalQuery with the description of the snapshot that is being uploaded.
struct SnapshotArriving : WithSnapshotFields<SnapshotArrivingWith> {};

/// The messages above, sorted by template id.
using TransferMessages = sbe::Messages<SnapshotOffer, SnapshotPart, SnapshotFinish, SnapshotProgress,
    SnapshotRead, ArrivalQuery, SnapshotArriving>;

/// Names the snapshot in a SnapshotPart, a SnapshotFinish, a SnapshotRead or an ArrivalQuery.
template <class Encoder>
void put_snapshot_key(Encoder&& to, const KeptSnapshot& snapshot) {
    to.template set<"application">(snapshot.application)
        .template set<"version">(snapshot.version)
        .template set<"atIndex">(snapshot.place.index);
}

[[nodiscard]] inline std::vector<std::byte> snapshot_read_request(
    const KeptSnapshot& snapshot, std::int64_t offset, std::int32_t max) {
    return encoded<SnapshotRead>(0, [&](sbe::Encoder<SnapshotRead>& read) {
        put_snapshot_key(read, snapshot);
        read.set<"offset">(static_cast<std::uint64_t>(offset)).set<"max">(static_cast<std::uint32_t>(max));
    });
}

}  // namespace fulmar::sequencer
