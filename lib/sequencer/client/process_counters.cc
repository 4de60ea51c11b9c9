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
      caught_up_at_(client.now()),
      averaged_at_(caught_up_at_) {}

void ProcessCounters::set_failed_snapshots(std::int64_t count) {
    if (count > 0 && !failed_snapshots_.is_asked()) {
        failed_snapshots_ = counter(client_, counter_type::kFailedSnapshots, "failed snapshots", name_);
        are_allocated_ = false;
    }
    failed_count_ = count;
    failed_snapshots_.set(count);
}

void ProcessCounters::on_round(Instant begin, Instant end, std::uint64_t index, bool is_at_end) {
    busy_ = busy_ + (end - begin);
    // The messages before the first index were not handled by this process.
    messages_ += last_index_ == 0 ? 0 : index - last_index_;
    last_index_ = index;
    caught_up_at_ = is_at_end ? end : caught_up_at_;
    if (!are_allocated_) {
        are_allocated_ = index_.poll();
        are_allocated_ = lag_.poll() && are_allocated_;
        are_allocated_ = service_time_.poll() && are_allocated_;
        are_allocated_ = waiting_.poll() && are_allocated_;
        are_allocated_ = (!failed_snapshots_.is_asked() || failed_snapshots_.poll()) && are_allocated_;
        failed_snapshots_.set(failed_count_);
    }
    index_.set(static_cast<std::int64_t>(index));
    lag_.set((end - caught_up_at_).ns);
    if (end - averaged_at_ >= kInterval && messages_ > 0) {
        service_time_.set(busy_.ns / static_cast<std::int64_t>(messages_));
        averaged_at_ = end;
        busy_ = {};
        messages_ = 0;
    }
}

}  // namespace fulmar::sequencer
