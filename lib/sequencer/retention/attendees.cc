#include "sequencer/retention/attendees.h"

#include <algorithm>

namespace fulmar::sequencer {
namespace {

ApplicationId application_of(const Attendee& attendee) {
    return attendee.said.application;
}

}  // namespace

Attendee* Attendees::take(const Attendance& attendance, Instant now) {
    Attendee* attendee = find(attendance.application, attendance.instance);
    if (attendee == nullptr) {
        if (all_.size() == kMax) {
            return nullptr;
        }
        const auto place = std::ranges::upper_bound(all_, attendance.application, {}, application_of);
        return &*all_.insert(place, {.said = attendance, .heard = now, .moved_at = now, .taking_since = now});
    }
    if (attendance.needs_from != attendee->said.needs_from) {
        attendee->moved_at = now;
    }
    if (attendance.is_taking && !attendee->said.is_taking) {
        attendee->taking_since = now;
    }
    attendee->said = attendance;
    attendee->heard = now;
    return attendee;
}

void Attendees::forget_silent(Instant now) {
    std::erase_if(all_, [now](const Attendee& each) { return now - each.heard > kMemory; });
}

std::span<Attendee> Attendees::of(ApplicationId application) {
    return {std::ranges::lower_bound(all_, application, {}, application_of),
        std::ranges::upper_bound(all_, application, {}, application_of)};
}

std::span<const Attendee> Attendees::of(ApplicationId application) const {
    return {std::ranges::lower_bound(all_, application, {}, application_of),
        std::ranges::upper_bound(all_, application, {}, application_of)};
}

Attendee* Attendees::find(ApplicationId application, std::uint64_t instance) {
    for (Attendee& each : of(application)) {
        if (each.said.instance == instance) {
            return &each;
        }
    }
    return nullptr;
}

const Attendee* Attendees::find(ApplicationId application, std::string_view replica) const {
    const Attendee* last = nullptr;
    for (const Attendee& each : of(application)) {
        if (each.said.replica == replica && (last == nullptr || each.heard > last->heard)) {
            last = &each;
        }
    }
    return last;
}

}  // namespace fulmar::sequencer
