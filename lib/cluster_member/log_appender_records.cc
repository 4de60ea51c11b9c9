// How a leader records who has given a command (lib/decisions/0090).
#include "base/plant.h"
#include "client/offer_again.h"
#include "cluster_member/log_appender.h"

namespace fulmar::cluster {

void LogAppender::set_acting(CommandRecord* record) {
    acting_ = record;
    records_first_ = acting_ != nullptr || !owed_.empty();
}

bool LogAppender::pass_records() {
    if (!owed_.empty()) {
        append_owed();
        return false;
    }
    FULMAR_SIM_ASSERT(acting_ != nullptr, "a record comes first only if it is owed, or a command acts");
    begin(*acting_);
    return !acting_->has_begun();
}

void LogAppender::begin(CommandRecord& record) {
    if (record.has_begun() || !is_open()) {
        return;
    }
    record.term = term_;
    record.time_ns = time_ns_;
    owed_.push_back(encode_record(record));
    append_owed();
}

void LogAppender::finish(CommandRecord& record, bool is_done) {
    if (record.term != term_ || !is_open()) {
        return;
    }
    record.stage = is_done ? CommandStage::kDone : CommandStage::kFailed;
    record.time_ns = time_ns_;
    owed_.push_back(encode_record(record));
    append_owed();
}

void LogAppender::append_owed() {
    const auto offer_oldest = [this] {
        return publication_->offer(std::span<const std::byte>(owed_.front()));
    };
    while (!owed_.empty() && is_open() && !is_held_ && release() &&
           is_taken(client::offer_again(offer_oldest))) {
        owed_.erase(owed_.begin());
        ++records_;
    }
    set_acting(acting_);
}

/// An election could part the entry from a record after it, so both are one event.
bool LogAppender::offer_with_record(std::span<const std::byte> entry) {
    if (acting_ == nullptr) {
        return offer(entry);
    }
    const std::vector<std::byte> record =
        encode_record({acting_->author, acting_->command, "", CommandStage::kDone, term_, time_ns_});
    const std::array<std::span<const std::byte>, 2> pieces{entry, record};
    const bool is_appended = append_event(pieces);
    records_ += is_appended ? 1 : 0;
    return is_appended;
}

}  // namespace fulmar::cluster
