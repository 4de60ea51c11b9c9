#include "sequencer/client/end_check.h"

#include "base/plant.h"
#include "cluster/end_schema.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::sequencer {

bool EndCheck::poll(Instant now) {
    if (FULMAR_PLANTED(kStaleEnd)) {
        is_answered_ = true;
    }
    if (is_answered_) {
        return true;
    }
    wait_.on_round(now, true);
    if (!question_.is_open() && now >= ask_at_) {
        constexpr Duration kAskInterval = seconds(1);
        ask_at_ = now + kAskInterval;
        question_.ask(cluster_client::VisitTarget::leader(), cluster::end_request());
    }
    if (const auto result = question_.poll(now)) {
        on_result(*result);
    }
    return is_answered_;
}

void EndCheck::on_result(const cluster_client::VisitResult& result) {
    if (const auto end = sbe::Decoder<cluster::EndConfirmed>::decode(result.bytes)) {
        is_answered_ = true;
        member_ = result.member;
        position_ = end->get<"position">();
        term_ = end->get<"term">();
    } else {
        trouble_ = result.is_ok() ? "member " + std::to_string(result.member) + " has sent a malformed answer"
                                  : result.text;
    }
}

bool EndCheck::poll(Instant now, FeedReader& reader) {
    if (!poll(now)) {
        return false;
    }
    // A history that is lost may be longer than the present one, but its terms are earlier.
    const Trace read = reader.trace();
    const bool is_other_term = read.term != 0 && term_ != 0 && read.term != term_;
    const bool is_reached = is_other_term ? read.term > term_ : read.position >= position_;
    reader.set_behind(!is_reached);
    return is_reached;
}

std::string EndCheck::why_waiting() const {
    if (is_answered_) {
        return "the order goes on to position " + std::to_string(position_) + " at member " +
               std::to_string(member_) + "; check that the list of members has that one";
    }
    std::string why = question_.why_waiting();
    why = why.empty() ? trouble_ : why;
    return "no leader has confirmed where the order ends" + (why.empty() ? "" : " (" + why + ")") +
           "; check that most members run, and that this host reaches them";
}

}  // namespace fulmar::sequencer
