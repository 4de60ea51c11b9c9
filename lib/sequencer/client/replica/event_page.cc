#include "sequencer/client/replica/event_page.h"

#include <type_traits>
#include <utility>

#include "base/digest.h"
#include "base/plant.h"
#include "base/printable.h"

namespace fulmar::sequencer {

static_assert(std::has_unique_object_representations_v<EventPage>);

std::uint64_t EventPage::Record::sum() const {
    return base::digest(std::as_bytes(std::span(this, 1)).first(sizeof(Record) - sizeof checksum));
}

bool EventPage::Record::is_witness() const {
    return has_thrown != 0 || deaths > (FULMAR_PLANTED(kSingleKillParks) && was_retried == 0 ? 0U : 1U);
}

void EventPage::recover(std::uint64_t memory_kills) {
    if (format_ != kFormat) {
        mark_.clear();
        exhausted_.clear();
        records_ = {};
        format_ = kFormat;
    }
    if (std::exchange(is_uncommitted_, 0) != 0) {
        mark_.clear();
    }
    for (Record& record : records_) {
        if (record.checksum != record.sum() || !record.at.call()) {
            record = {};
        }
    }
    const bool was_killed = memory_kills > std::exchange(memory_kills_, memory_kills);
    const bool was_exhausted = static_cast<bool>(exhausted_.call());
    if (const EventMark last = (was_exhausted ? exhausted_ : mark_).copy(); last.call()) {
        mark_.clear();
        exhausted_.clear();
        Record& record = record_for(last);
        record.deaths = record.deaths == 0 ? 1 : 2;
        record.lacked_memory = was_exhausted || was_killed ? 1 : 0;
        record.checksum = record.sum();
    }
}

bool EventPage::is_blank() const {
    return !mark_.call() && !exhausted_.call() && std::ranges::none_of(records_, &Record::is_used);
}

EventPage::Record& EventPage::record_for(const EventMark& at) {
    const std::span<Record> all(records_);
    auto found = std::ranges::find_if(all, [&](const Record& each) {
        return each.is_of(at.application()) && each.at.call().is_same_call(at.call());
    });
    if (found == all.end()) {
        found = std::ranges::find_if_not(all.begin(), all.end() - 1, &Record::is_used);
        *found = {};
    }
    std::rotate(all.begin(), found, found + 1);
    all.front().at = at;
    return all.front();
}

void EventPage::identify(std::size_t application, std::uint64_t identity) {
    if (application < identities_.size() && std::exchange(identities_[application], identity) != identity) {
        forget_if(application, [](const Fault&) { return true; });
    }
}

void EventPage::note_throw(std::size_t application, const Fault& fault) {
    EventMark at;
    at.set(EventMark::tag(application, fault.callback) + fault.index);
    at.set_timer(fault.timer);
    Record& record = record_for(at);
    record.has_thrown = 1;
    record.text = {};
    fault.text.copy(record.text.data(), record.text.size());
    record.checksum = record.sum();
}

std::vector<Fault> EventPage::witnessed(std::size_t application) const {
    std::vector<Fault> faults;
    for (const Record& record : records_) {
        if (record.is_of(application) && record.is_witness()) {
            Fault& fault = faults.emplace_back(record.at.call());
            fault.failure = record.has_thrown != 0      ? Failure::kThrows
                            : record.lacked_memory != 0 ? Failure::kExhausts
                                                        : Failure::kDies;
            fault.was_retried = record.was_retried != 0;
            fault.text =
                base::printable(std::string(record.text.begin(), std::ranges::find(record.text, '\0')));
        }
    }
    std::ranges::sort(faults, {}, &Fault::index);
    return faults;
}

void EventPage::retry(std::size_t application) {
    for (Record& record : records_) {
        if (record.is_of(application) && record.is_witness()) {
            record = {.at = record.at, .deaths = 1, .was_retried = 1};
            record.checksum = record.sum();
        }
    }
}

void EventPage::forget_if(std::size_t application, const std::function<bool(const Fault&)>& is_over) {
    for (Record& record : records_) {
        if (record.is_of(application) && is_over(record.at.call())) {
            record = {};
        }
    }
}

}  // namespace fulmar::sequencer
