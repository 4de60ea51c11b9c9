#include "sequencer/client/process_counters.h"

namespace fulmar::sequencer {
namespace {

client::PendingCounter counter(
    Client& client, std::int32_t type_id, const std::string& what, const std::string& name) {
    const std::string label = "sequencer " + what + ": " + name;
    return {client, {.type_id = type_id, .key = {}, .label = label}};
}

}  // namespace

ProcessCounters::ProcessCounters(Client& client, const std::string& name)
    : client_(client),
      name_(name),
      index_(counter(client, counter_type::kLastIndex, "last index", name)),
      lag_(counter(client, counter_type::kLag, "lag ns", name)),
      service_time_(counter(client, counter_type::kServiceTime, "service time ns", name)),
      waiting_(counter(client, counter_type::kWaiting, "waiting messages", name)),
      at_end_(client.now()),
      told_at_(at_end_) {}

void ProcessCounters::set_failed_snapshots(std::int64_t count) {
    if (count > 0 && !failed_snapshots_.is_asked()) {
        failed_snapshots_ = counter(client_, counter_type::kFailedSnapshots, "failed snapshots", name_);
        are_there_ = false;
    }
    failed_count_ = count;
    failed_snapshots_.set(count);
}

void ProcessCounters::on_round(Instant begin, Instant end, std::uint64_t index, bool is_at_end) {
    busy_ = busy_ + (end - begin);
    // What lies before its first index it has not handled.
    messages_ += last_index_ == 0 ? 0 : index - last_index_;
    last_index_ = index;
    at_end_ = is_at_end ? end : at_end_;
    if (!are_there_) {
        are_there_ = index_.poll();
        are_there_ = lag_.poll() && are_there_;
        are_there_ = service_time_.poll() && are_there_;
        are_there_ = waiting_.poll() && are_there_;
        are_there_ = (!failed_snapshots_.is_asked() || failed_snapshots_.poll()) && are_there_;
        failed_snapshots_.set(failed_count_);
    }
    index_.set(static_cast<std::int64_t>(index));
    lag_.set((end - at_end_).ns);
    if (end - told_at_ >= kInterval && messages_ > 0) {
        service_time_.set(busy_.ns / static_cast<std::int64_t>(messages_));
        told_at_ = end;
        busy_ = {};
        messages_ = 0;
    }
}

}  // namespace fulmar::sequencer
