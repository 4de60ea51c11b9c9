#include "sequencer/client/history_check.h"

#include "base/plant.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/order/place_schema.h"

namespace fulmar::sequencer {

HistoryCheck::HistoryCheck(cluster_client::Visitor& visitor, const Trace& trace) : question_(visitor) {
    if (FULMAR_PLANTED(kHistoryUnchecked)) {
        passed_.history = trace.history;
        return;
    }
    const auto fill = [&trace](sbe::Encoder<CheckHistory>& request) {
        request.set<"historyHigh">(trace.history.high)
            .set<"historyLow">(trace.history.low)
            .set<"term">(trace.term)
            .set<"position">(trace.position);
    };
    question_.ask(cluster_client::VisitTarget::any(),
        cluster::encode_visit<CheckHistory>(fill, sbe::encoded_length<CheckHistory>));
}

bool HistoryCheck::poll(Instant now) {
    const auto result = question_.poll(now);
    if (!result) {
        return !question_.is_open();
    }
    if (!result->is_ok()) {
        error_ = question_.ending_of(*result);
    } else if (const auto answer = sbe::Decoder<HistoryChecked>::decode(result->bytes)) {
        passed_ = {.history = {answer->get<"historyHigh">(), answer->get<"historyLow">()},
            .newest_term = answer->get<"newestTerm">()};
    } else {
        error_.emplace(EndReason::kOther,
            "member " + std::to_string(result->member) + " has sent a malformed answer about its history");
    }
    return true;
}

}  // namespace fulmar::sequencer
