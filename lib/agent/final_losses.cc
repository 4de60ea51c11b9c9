#include "agent/final_losses.h"

#include <utility>

#include "agent/driver_state.h"
#include "base/plant.h"
#include "layout/loss_report.h"

namespace fulmar::agent {

void FinalLosses::on_begin(const ImageState& image, std::int64_t reader) {
    const transport::ImageOptions& options = image.core->options();
    if (const auto end = ends_.find({reader, image.session_id, options.initial_term_id});
        end != ends_.end()) {
        record_gap(image, std::exchange(end->second, kNoEnd), options.initial_position);
    }
}

void FinalLosses::on_end(const ImageState& image, std::int64_t reader) {
    const transport::Image& core = *image.core;
    const std::int64_t known_end = core.counters().receiver_hwm.get_acquire();
    record_gap(image, core.rebuild_position(), known_end);
    if (core.is_end_of_stream()) {
        return;
    }
    if (!image.is_rejected) {
        // One entry for each host, so that senders that come and go do not fill the report.
        const std::string host = image.source_identity.substr(0, image.source_identity.rfind(':'));
        record({0, image.stream_id, image.channel, host}, layout::loss_mark::kSilence, 0);
    }
    const Session session{reader, image.session_id, core.options().initial_term_id};
    if (ends_.insert_or_assign(session, known_end).second) {
        oldest_first_.push_back(session);
    }
    FULMAR_SIM_ASSERT(oldest_first_.size() == ends_.size(), "each end is listed once");
    if (oldest_first_.size() > kEndsMax) {
        ends_.erase(oldest_first_.front());
        oldest_first_.pop_front();
    }
}

void FinalLosses::record_gap(const ImageState& image, std::int64_t from, std::int64_t to) {
    if (to > from) {
        record({image.session_id, image.stream_id, image.channel, image.source_identity},
            layout::loss_mark::kForGood, to - from);
    }
}

void FinalLosses::record(
    observe::LossSource source, std::string_view mark, std::int64_t bytes, std::int64_t times) {
    const std::string marked = std::string(source.source).append(mark);
    source.source = marked;
    const std::tuple key{source.session_id, source.stream_id, std::string(source.channel), marked};
    const std::int64_t now_ms = clock_.epoch_ms();
    if (const auto known = entries_.find(key); known != entries_.end()) {
        known->second.record(bytes, now_ms, times);
    } else if (const observe::LossEntry entry = report_.create(source, bytes, now_ms); entry.valid()) {
        entry.record(0, now_ms, times - 1);
        entries_.emplace(key, entry);
    } else if (mark == layout::loss_mark::kForGood) {
        errors_.record(ErrorCode::kGeneric,
            "stream " + std::to_string(source.stream_id) +
                " has lost data for good, and the loss report is full; restart the driver to empty it",
            now_ms);
    }
}

}  // namespace fulmar::agent
