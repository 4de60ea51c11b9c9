#include "sequencer/client/locator.h"

#include <utility>

#include "fulmar/sbe/decoder.h"
#include "sequencer/order/source_fields.h"

namespace fulmar::sequencer {
namespace {

/// A member that waits for its `replace` says kAgain for ever, and so hides that the others say kGone.
constexpr Duration kLocateAtLeaderAfter = seconds(3);

SourceState source_in(const sbe::Decoder<FoundSource>& found) {
    SourceState source = source_of(found);
    source.is_halted = found.get<"isHalted">() != 0;
    for (const auto writer : found.group<"writers">()) {
        source.writers.push_back(
            {.open_id = writer.get<"openId">(), .replica = std::string(writer.data<"replica">())});
    }
    return source;
}

}  // namespace

bool Locator::poll(Instant now) {
    if (question_.is_open() && member_ < 0 && !asks_leader_ && now >= leader_due_) {
        turn_to_leader();
    }
    if (!is_done_ && !question_.is_open()) {
        leader_due_ = now + kLocateAtLeaderAfter;
        ask();
    }
    if (const auto result = question_.poll(now)) {
        on_result(*result);
    }
    return is_done_;
}

void Locator::ask() {
    const bool is_first = member_ < 0;
    const auto next_source = static_cast<std::uint32_t>(located_.order.sources().size() + 1);
    const auto fill = [&](sbe::Encoder<Locate>& request) {
        request.set<"by">(is_first ? wanted_.by : LocateBy::kPosition)
            .set<"value">(is_first ? wanted_.value : located_.place.position)
            .set<"firstSource">(wanted_.needs_sources ? next_source : 0U)
            .set<"needsDetails">(wanted_.needs_details ? std::uint8_t{1} : std::uint8_t{0});
    };
    using cluster_client::VisitTarget;
    const std::int32_t member = is_first ? wanted_.member : member_;
    const VisitTarget unnamed = asks_leader_ ? VisitTarget::leader() : VisitTarget::current();
    question_.ask(member < 0 ? unnamed : VisitTarget::member(member),
        cluster::encode_visit<Locate>(fill, sbe::encoded_length<Locate>));
}

void Locator::on_result(const cluster_client::VisitResult& result) {
    const bool is_leaders = std::exchange(asks_leader_, false);
    if (result.is_ok()) {
        if (const Status taken = take_page(result); !taken) {
            error_.emplace(EndReason::kOther, "member " + std::to_string(result.member) +
                                                  " has sent a malformed place: " + taken.error().message);
            is_done_ = true;
        } else if (!has_asked_leader_ && ends_before_target()) {
            turn_to_leader();
        }
    } else if (is_leaders && result.fault != cluster::VisitFault::kGone) {
        return;  // The next request goes to any member again.
    } else if ((member_ >= 0 || wanted_.member >= 0) && result.fault != cluster::VisitFault::kRefused) {
        start_over();  // The member has died or purged the place since the first page.
    } else {
        error_ = question_.ending_of(result);
        is_done_ = true;
    }
}

Status Locator::take_page(const cluster_client::VisitResult& result) {
    std::span<const std::byte> page = result.bytes;
    const auto found = sbe::Decoder<Found>::decode(page);
    if (!found) {
        return fail(ErrorCode::kGeneric, std::string(sbe::to_string(found.error().fault)));
    }
    const Place place{found->get<"position">(), found->get<"index">(), found->get<"time">()};
    const bool has_details = found->get<"hasDetails">() != 0;
    if (member_ < 0) {
        member_ = result.member;
        located_.place = place;
        located_.trace = {.history = {found->get<"historyHigh">(), found->get<"historyLow">()},
            .term = found->get<"term">(),
            .position = place.position};
        located_.has_details = has_details;
        located_.end = {found->get<"endPosition">(), found->get<"endIndex">(), found->get<"endTime">()};
        located_.order.restore(place.index, place.time_ns);
    } else if (place != located_.place || has_details != located_.has_details) {
        start_over();  // The member has restarted, and keeps other places now.
        return Done{};
    }
    const std::size_t before = located_.order.sources().size();
    for (page = page.subspan(found->encoded_length()); !page.empty();) {
        const auto source = sbe::Decoder<FoundSource>::decode(page);
        if (!source || !located_.order.restore(source_in(*source))) {
            return fail(ErrorCode::kGeneric, "its table of sources is damaged");
        }
        located_.order.restore_fenced(source->data<"fenced">());
        page = page.subspan(source->encoded_length());
    }
    is_done_ = !wanted_.needs_sources || located_.order.sources().size() >= found->get<"sources">();
    if (!is_done_ && located_.order.sources().size() == before) {
        return fail(ErrorCode::kGeneric, "its table of sources ends too early");
    }
    return Done{};
}

bool Locator::ends_before_target() const {
    return (wanted_.by == LocateBy::kIndex && std::cmp_greater(wanted_.value, located_.end.index + 1)) ||
           (wanted_.by == LocateBy::kTime && wanted_.value > located_.end.time_ns);
}

void Locator::turn_to_leader() {
    question_.cancel();
    start_over();
    is_done_ = false;
    asks_leader_ = has_asked_leader_ = true;
}

void Locator::start_over() {
    located_ = {};
    member_ = wanted_.member = -1;
}

}  // namespace fulmar::sequencer
