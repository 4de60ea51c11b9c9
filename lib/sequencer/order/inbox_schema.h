/// The messages by which the leader sends a gateway its inbox (lib/decisions/0137). None of them is logged.
/// place_schema.h has the visit that fills a gap.
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>

#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

using OpenIdField = sbe::Field<"openId", 7, std::uint64_t>;
using WantsPublishedField = sbe::Field<"wantsPublished", 20, std::uint8_t>;

/// Precedes a gateway's OpenAnswer.
/// logTermLength: it gives the longest message.
/// isTenant: 1 if the gateway may not read the feed.
/// name: the gateway's name, which the leader may have picked.
struct InboxOffer : sbe::Message<SequencerSchema, "InboxOffer", 46, SessionField, OpenIdField,
                        sbe::Field<"logTermLength", 8, std::int32_t>, sbe::Field<"isTenant", 9, std::uint8_t>,
                        sbe::Data<"name", 10, sbe::VarAscii>> {};

/// A receipt is the header of a gateway's own Batch without the messages (lib/decisions/0150).
enum class Receipts : std::uint8_t {
    kNone,  ///< The gateway gets whole batches.
    kAtOnce,
    kWithAnswers,  ///< A receipt may wait a moment, so that it shares a datagram with the answer.
};

/// A gateway asks the leader to push its inbox from now on. The answer is Delivery 0, or a Denial
/// if the log no longer has what the gateway has seen of it.
/// historyHigh, historyLow, leadershipTerm, position: how far the gateway has seen the log.
/// request: a number that changes whenever the gateway needs a new start. Repeats have the same number,
/// and get an empty Delivery as a sign of life.
struct WantInbox
    : sbe::Message<SequencerSchema, "WantInbox", 30, SessionField, OpenIdField,
          sbe::Field<"historyHigh", 8, std::uint64_t>, sbe::Field<"historyLow", 9, std::uint64_t>, TermField,
          sbe::Field<"position", 10, std::int64_t>, sbe::Field<"request", 11, std::uint32_t>, SourceField,
          WantsPublishedField> {};
/// A longer form of WantInbox.
/// after: the gateway has or fetches everything up to this index. The leader begins there if it has the rest
/// in memory.
/// receipts: one of Receipts. A repeat may change it.
struct WantInboxAfter
    : sbe::Message<SequencerSchema, "WantInboxAfter", WantInbox::kId, SessionField, OpenIdField,
          sbe::Field<"historyHigh", 8, std::uint64_t>, sbe::Field<"historyLow", 9, std::uint64_t>, TermField,
          sbe::Field<"position", 10, std::int64_t>, sbe::Field<"request", 11, std::uint32_t>, SourceField,
          WantsPublishedField, sbe::Field<"after", 21, std::uint64_t>,
          sbe::Field<"receipts", 22, std::uint8_t>> {};

/// The next bytes of a gateway's inbox follow these fields. The bytes form the records of an InboxQueue, and
/// may end anywhere in a record.
/// position: how far the leader has applied the log.
/// number: it counts the deliveries. 0 is a new start, which voids an unfinished record.
/// previous: the last index that was addressed to the gateway before that start. A gateway that has not come
/// that far has a gap.
/// request: that of the WantInbox.
struct Delivery : sbe::Message<SequencerSchema, "Delivery", 47, SessionField, TermField,
                      sbe::Field<"position", 7, std::int64_t>, sbe::Field<"previous", 8, std::uint64_t>,
                      sbe::Field<"number", 9, std::uint64_t>, sbe::Field<"request", 10, std::uint32_t>> {};

}  // namespace fulmar::sequencer
