/// The requests that find a place in the order and check a reader's history, and their answers. They are
/// visits, and every member answers them (lib/decisions/0052).
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "fulmar/sbe/description.h"
#include "fulmar/sbe/value.h"
#include "sequencer/order/schema.h"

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

/// Asks for a place in the order. The answer is a Found, or VisitFault::kGone.
/// firstSource: the answer lists the sources from this id on; 0 asks for none.
/// needsDetails: the member ignores places at which it knows only the sources' names.
struct Locate : sbe::Message<PlaceSchema, "Locate", 1, sbe::Field<"value", 1, std::int64_t>,
                    sbe::Field<"firstSource", 2, std::uint32_t>, sbe::Field<"by", 3, LocateByType>,
                    sbe::Field<"needsDetails", 4, std::uint8_t>> {};

/// The answer to a Locate: the place, with the history and the term that the log has there. As many
/// FoundSource messages as fit follow the block.
/// endPosition, endIndex, endTime: how far the member has applied the log.
/// sources: the number of sources in the whole table.
struct Found : sbe::Message<PlaceSchema, "Found", 2, sbe::Field<"position", 1, std::int64_t>, IndexField,
                   TimeField, sbe::Field<"term", 4, std::int64_t>, HistoryHighField, HistoryLowField,
                   sbe::Field<"endPosition", 5, std::int64_t>, sbe::Field<"endIndex", 6, std::uint64_t>,
                   sbe::Field<"endTime", 7, std::int64_t>, sbe::Field<"sources", 8, std::uint32_t>,
                   sbe::Field<"hasDetails", 9, std::uint8_t>> {};

/// The part of a SourceState that readers of the log know. `fenced` holds 64-bit open ids.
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

/// Confirms a reader's trace.
/// historyHigh, historyLow: the log's history at the reader's position.
/// newestTerm: the term up to which the member has applied the log.
struct HistoryChecked : sbe::Message<PlaceSchema, "HistoryChecked", 5, HistoryHighField, HistoryLowField,
                            sbe::Field<"newestTerm", 1, std::int64_t>> {};

/// Asks how much of a gateway's earlier run has survived. The answer is a BookmarkChecked, or
/// VisitFault::kOtherHistory or kGone.
/// openedAt: the index of the asking gateway's own opening, which has ended the earlier run.
struct CheckBookmark : sbe::Message<PlaceSchema, "CheckBookmark", 6, HistoryHighField, HistoryLowField,
                           IndexField, sbe::Field<"openedAt", 1, std::uint64_t>,
                           sbe::Field<"term", 30, std::int64_t>, EpochField, SourceField> {};

/// The answer to a CheckBookmark. The fields are those of Gateway::Survived.
struct BookmarkChecked
    : sbe::Message<PlaceSchema, "BookmarkChecked", 7, IndexField, sbe::Field<"sequence", 1, std::uint64_t>,
          sbe::Field<"isHistoryChanged", 3, std::uint8_t>> {};

}  // namespace fulmar::sequencer
