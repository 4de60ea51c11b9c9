#include "sequencer/client/gateway/gateway_start.h"

#include <algorithm>

#include "fulmar/sbe/decoder.h"

namespace fulmar::sequencer {

GatewayStart::GatewayStart(
    cluster_client::Visitor& visitor, const GatewayOptions& options, const SourceWriter::Opening& opening)
    : visitor_(visitor),
      opening_(opening),
      bookmark_(options.bookmark.value_or(Bookmark{})),
      question_(visitor),
      from_(options.from),
      trace_{.history = opening.history, .position = opening.position} {
    if (from_ > opening.index + 1) {
        from_ = opening.index;
        if (options.sequencer.on_error) {
            options.sequencer.on_error({ErrorCode::kGeneric,
                "'" + options.name + "' wants messages from index " + std::to_string(options.from) +
                    ", but the order ends at index " + std::to_string(opening.index) +
                    ", so it gets all new ones; check that the cluster is the right one and was not restored, "
                    "which a bookmark would show"});
        }
    }
    if (bookmark_ == Bookmark{}) {
        survived_ = options.bookmark ? std::optional(Gateway::Survived{}) : std::nullopt;
        locate();
        return;
    }
    const auto fill = [this](sbe::Encoder<CheckBookmark>& request) {
        request.set<"historyHigh">(bookmark_.history_high)
            .set<"historyLow">(bookmark_.history_low)
            .set<"index">(bookmark_.index)
            .set<"epoch">(bookmark_.epoch)
            .set<"term">(bookmark_.term)
            .set<"source">(opening_.id)
            .set<"openedAt">(opening_.index);
    };
    question_.ask(cluster_client::VisitTarget::any(),
        cluster::encode_visit<CheckBookmark>(fill, sbe::encoded_length<CheckBookmark>));
}

bool GatewayStart::poll(Instant now) {
    if (const auto result = question_.poll(now)) {
        on_bookmark_checked(*result);
        if (survived_) {
            // What the bookmark had not reached is replayed, and so is what the new history has after a cut.
            const std::uint64_t next = std::min(bookmark_.index, survived_->index) + 1;
            from_ = from_ == 0 ? next : from_;
            locate();
        }
    }
    if (locator_ && locator_->poll(now)) {
        error_ = locator_->error();
        trace_ = error_ ? trace_ : locator_->result().trace;
        index_ = error_ ? from_ - 1 : locator_->result().place.index;
        locator_.reset();
    }
    return !question_.is_open() && !locator_;
}

void GatewayStart::on_bookmark_checked(const cluster_client::VisitResult& result) {
    if (!result.is_ok()) {
        error_ = question_.ending_of(result);
    } else if (const auto answer = sbe::Decoder<BookmarkChecked>::decode(result.bytes)) {
        survived_ = Gateway::Survived{.index = answer->get<"index">(),
            .sequence = answer->get<"sequence">(),
            .is_history_changed = answer->get<"isHistoryChanged">() != 0};
    } else {
        error_.emplace(EndReason::kOther,
            "member " + std::to_string(result.member) + " has sent a malformed answer about the bookmark");
    }
}

void GatewayStart::locate() {
    if (from_ >= opening_.index) {
        index_ = opening_.index - 1;
    } else if (from_ != 0) {
        locator_.emplace(visitor_, Locator::Wanted{.by = LocateBy::kIndex,
                                       .value = static_cast<std::int64_t>(from_),
                                       .needs_details = false,
                                       .needs_sources = false});
    }
}

std::string GatewayStart::step() const {
    const std::string why = locator_ ? locator_->why_waiting() : question_.why_waiting();
    return (locator_ ? "a member to find index " + std::to_string(from_) : "a member to check its bookmark") +
           (why.empty() ? "" : ": " + why);
}

}  // namespace fulmar::sequencer
