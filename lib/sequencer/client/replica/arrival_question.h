/// Shortens a hand-over. The new version's replica keeps asking the leader whether the old version has begun
/// to upload its snapshot, so that it can fetch the snapshot during the upload.
/// threads: single-threaded.
#pragma once

#include <optional>

#include "fulmar/sbe/decoder.h"
#include "sequencer/client/question.h"
#include "sequencer/order/rules.h"
#include "sequencer/order/transfer_schema.h"

namespace fulmar::sequencer {

class ArrivalQuestion {
  public:
    /// The visitor outlives the question.
    explicit ArrivalQuestion(cluster_client::Visitor& visitor) : question_(visitor) {}

    /// Returns the arriving snapshot each time that the leader reports one.
    [[nodiscard]] std::optional<KeptSnapshot> poll(
        Instant now, ApplicationId application, const RuleChange& hand_over) {
        if (!question_.is_open() && now >= ask_at_) {
            const KeptSnapshot key{.application = application,
                .version = hand_over.outgoing(),
                .place = {.index = hand_over.index}};
            question_.ask(cluster_client::VisitTarget::leader(),
                encoded<ArrivalQuery>(0, [&key](auto& query) { put_snapshot_key(query, key); }));
        }
        const auto result = question_.poll(now);
        if (!result) {
            return std::nullopt;
        }
        ask_at_ = now + kInterval;
        const auto answer = sbe::Decoder<SnapshotArriving>::decode(result->bytes);
        if (!result->is_ok() || !answer || answer->get<"application">() != application) {
            return std::nullopt;
        }
        return snapshot_of(*answer);
    }

  private:
    static constexpr Duration kInterval = milliseconds(5);

    Question question_;
    Instant ask_at_{};
};

}  // namespace fulmar::sequencer
