/// The requests that find a place in the order, check a reader's history and fill a gap in an inbox, and
/// their answers. They are visits, and every member answers them (lib/decisions/0052).
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"
#include "fulmar/sbe/value.h"
#include "sequencer/order/inbox_schema.h"

namespace fulmar::sequencer {

struct PlaceSchema
    : sbe::Schema<"fulmar.sequencer.places", 7115, 1, sbe::Description<"Finding places in the order.">> {};

enum class LocateBy : std::uint8_t {
    kIndex = 0,     ///< a place before this index
    kTime = 1,      ///< a place before every message of this time or a later one
    kPosition = 2,  ///< a place at or before this position of the log
    kOldest = 3,    ///< the oldest place that the member has
    kEnd = 4,       ///< the newest place that the member has
};
struct LocateByType : sbe::Enum<"LocateBy", LocateBy, sbe::Value<"INDEX", LocateBy::kIndex>,
                          sbe::Value<"TIME", LocateBy::kTime>, sbe::Value<"POSITION", LocateBy::kPosition>,
                          sbe::Value<"OLDEST", LocateBy::kOldest>, sbe::Value<"END", LocateBy::kEnd>> {};

using HistoryHighField = sbe::Field<"historyHigh", 50, std::uint64_t>;
using HistoryLowField = sbe::Field<"historyLow", 51, std::uint64_t>;

/// Asks for a place in the order, from which a reader can start. The answer is a Found, or VisitFault::kGone.
/// by, value: what to look for, such as an index or a time.
/// firstSource: the answer lists the sources from this id on; 0 asks for none.
/// needsDetails: 1 if the reader needs each source's epoch and sequence number at the place. The member then
/// considers only the places for which it knows those numbers.
struct Locate : sbe::Message<PlaceSchema, "Locate", 1, sbe::Field<"value", 1, std::int64_t>,
                    sbe::Field<"firstSource", 2, std::uint32_t>, sbe::Field<"by", 3, LocateByType>,
                    sbe::Field<"needsDetails", 4, std::uint8_t>> {};

/// The answer to a Locate: the place, with the history and the term that the log has there. It is followed by
/// one FoundSource for each source at that place, as many as fit.
/// endPosition, endIndex, endTime: how far the member has applied the log.
/// sources: how many there are in all.  hasDetails: 1 if their epochs and sequence numbers are known.
struct Found : sbe::Message<PlaceSchema, "Found", 2, sbe::Field<"position", 1, std::int64_t>, IndexField,
                   TimeField, sbe::Field<"term", 4, std::int64_t>, HistoryHighField, HistoryLowField,
                   sbe::Field<"endPosition", 5, std::int64_t>, sbe::Field<"endIndex", 6, std::uint64_t>,
                   sbe::Field<"endTime", 7, std::int64_t>, sbe::Field<"sources", 8, std::uint32_t>,
                   sbe::Field<"hasDetails", 9, std::uint8_t>> {};

/// One source's state at the place that was found (SourceState in order_state.h).
/// fenced: the openId (see Opened) of each gateway that a newer one has fenced, 8 bytes each.
struct FoundSource
    : sbe::Message<PlaceSchema, "FoundSource", 3, sbe::Field<"sequence", 1, std::uint64_t>, IndexField,
          sbe::Field<"previous", 3, std::uint64_t>, sbe::Field<"previousIndex", 6, std::uint64_t>, EpochField,
          SourceField, sbe::Field<"kind", 7, SourceKindType>, sbe::Field<"isGone", 8, std::uint8_t>,
          sbe::Field<"isHalted", 9, std::uint8_t>,
          sbe::Group<"writers", 10, sbe::Field<"openId", 11, std::uint64_t>,
              sbe::Data<"replica", 12, sbe::VarAscii>>,
          sbe::Data<"name", 13, sbe::VarAscii>, sbe::Data<"fenced", 14, sbe::VarBytes>> {};

/// Asks whether the cluster's log still contains what a reader has read. The fields are those of a Trace. The
/// answer is a HistoryChecked, or VisitFault::kOtherHistory.
struct CheckHistory : sbe::Message<PlaceSchema, "CheckHistory", 4, HistoryHighField, HistoryLowField,
                          sbe::Field<"term", 1, std::int64_t>, sbe::Field<"position", 2, std::int64_t>> {};

/// The answer to a CheckHistory if the log still contains what the reader has read.
/// historyHigh, historyLow: the log's history at the reader's position.
/// newestTerm: the term up to which the member has applied the log.
struct HistoryChecked : sbe::Message<PlaceSchema, "HistoryChecked", 5, HistoryHighField, HistoryLowField,
                            sbe::Field<"newestTerm", 1, std::int64_t>> {};

/// A gateway has opened with a bookmark, and asks whether the cluster has lost log since the bookmark was
/// taken. The answer is a BookmarkChecked, VisitFault::kOtherHistory or VisitFault::kGone.
/// source, openedAt: the gateway's id, and the index of its new opening. The other fields are the bookmark's.
struct CheckBookmark : sbe::Message<PlaceSchema, "CheckBookmark", 6, HistoryHighField, HistoryLowField,
                           IndexField, sbe::Field<"openedAt", 1, std::uint64_t>,
                           sbe::Field<"term", 30, std::int64_t>, EpochField, SourceField> {};

/// The answer to a CheckBookmark: the index and sequence number that have survived (see Gateway::Survived).
struct BookmarkChecked
    : sbe::Message<PlaceSchema, "BookmarkChecked", 7, IndexField, sbe::Field<"sequence", 1, std::uint64_t>,
          sbe::Field<"isHistoryChanged", 3, std::uint8_t>> {};

/// Asks for a part of a gateway's inbox. The answer is an InboxChunk, VisitFault::kGone or kOtherHistory.
/// historyHigh, historyLow, term, position: a Trace that the member's log must contain.
/// after, until: the gateway has everything up to the first index, and needs everything up to the second.
/// offset: how many bytes of the first record the gateway has already.
struct ReadInbox
    : sbe::Message<PlaceSchema, "ReadInbox", 8, HistoryHighField, HistoryLowField,
          sbe::Field<"term", 1, std::int64_t>, sbe::Field<"position", 2, std::int64_t>,
          sbe::Field<"after", 3, std::uint64_t>, sbe::Field<"until", 6, std::uint64_t>, OpenIdField,
          sbe::Field<"offset", 8, std::uint32_t>, SourceField, WantsPublishedField> {};

/// The answer to a ReadInbox. The next bytes of the inbox follow these fields, as in a Delivery.
/// index: the bytes complete the inbox up to this index. It is 0 if the member has more bytes at hand.
struct InboxChunk : sbe::Message<PlaceSchema, "InboxChunk", 9, IndexField> {};

}  // namespace fulmar::sequencer
