#include "transport/destination_tracker.h"

#include <algorithm>

#include "base/plant.h"
#include "transport/moving_address.h"
#include "wire/frame.h"

namespace fulmar::transport {

DestinationTracker::DestinationTracker(Mode mode, const observe::Counter& count)
    : mode_(mode), count_(count) {
    destinations_.reserve(kDestinationsMax);
}

/// Behind a translated address the port stays and the rest may change; before anything was heard, the address
/// is all there is.
bool DestinationTracker::matches(
    const Destination& destination, std::int64_t receiver_id, const port::Endpoint& source) {
    return destination.has_receiver
               ? destination.receiver_id == receiver_id && destination.address.port == source.port
               : destination.address == source;
}

bool DestinationTracker::on_status_message(
    Instant now, std::int64_t receiver_id, const port::Endpoint& source, std::uint8_t flags) {
    if ((flags & kSmLeaves) != 0 && mode_ == Mode::kDynamic) [[unlikely]] {
        std::erase_if(destinations_, [&](const Destination& known) {
            return known.address == source && known.receiver_id == receiver_id;
        });
        on_change();
        return true;
    }
    for (Destination& known : destinations_) {
        // A driver of another release may have taken the address over. Its first word asks for a setup.
        if (known.offers != flags && known.address == source &&
            ((flags & wire::flag::kSendSetup) == 0 || known.receiver_id != receiver_id)) {
            known.offers = flags;
        }
        if (matches(known, receiver_id, source)) {
            known.receiver_id = receiver_id;
            known.has_receiver = true;
            if (mode_ == Mode::kDynamic) {
                follow_receiver(now, source, known.address, known.heard);
            } else {
                known.heard = now;
            }
            return true;
        }
    }
    if (mode_ == Mode::kManual) {
        return true;
    }
    const bool is_full = destinations_.size() == kDestinationsMax;
    if (is_full || (FULMAR_PLANTED(kOneReceiverLearned) && !destinations_.empty())) {
        return false;
    }
    destinations_.push_back({source, nullptr, kNoRegistration, receiver_id, true, false, now});
    on_change();
    return true;
}

void DestinationTracker::add(Instant now, const port::Endpoint& address, port::Binding* binding,
    std::int64_t registration_id, bool has_name) {
    FULMAR_SIM_ASSERT(mode_ == Mode::kManual, "commands name only the destinations of a manual publication");
    const std::size_t at = binding == nullptr ? sharing_ : destinations_.size();
    destinations_.insert(destinations_.begin() + static_cast<std::ptrdiff_t>(at),
        {address, binding, registration_id, 0, false, has_name, now});
    on_change();
}

void DestinationTracker::remove(std::int64_t registration_id) {
    if (FULMAR_PLANTED(kDestinationStays)) {
        return;
    }
    std::erase_if(destinations_,
        [registration_id](const Destination& known) { return known.registration_id == registration_id; });
    on_change();
}

void DestinationTracker::move(std::int64_t registration_id, const port::Endpoint& address) {
    for (Destination& known : destinations_) {
        if (known.registration_id == registration_id) {
            known.address = address;
            known.has_receiver = false;
            known.offers = 0;
        }
    }
}

std::int64_t DestinationTracker::registration_of(
    std::int64_t receiver_id, const port::Endpoint& source) const {
    for (const Destination& known : destinations_) {
        if (matches(known, receiver_id, source)) {
            return known.registration_id;
        }
    }
    return kNoRegistration;
}

void DestinationTracker::expire(Instant now) {
    FULMAR_SIM_ASSERT(mode_ == Mode::kDynamic, "a destination that a command has named never expires");
    const std::size_t gone = std::erase_if(
        destinations_, [now](const Destination& known) { return now - known.heard > kTimeout; });
    if (gone > 0) {
        on_change();
    }
}

std::int64_t DestinationTracker::next_silent(Instant now) {
    for (Destination& known : destinations_) {
        if (known.has_name && now - known.heard > kTimeout) {
            known.heard = now;
            return known.registration_id;
        }
    }
    return kNoRegistration;
}

void DestinationTracker::forgive(Duration silence) {
    for (Destination& known : destinations_) {
        known.heard = known.heard + silence;
    }
}

void DestinationTracker::on_change() {
    const auto shares = [](const Destination& known) { return known.binding == nullptr; };
    sharing_ = static_cast<std::size_t>(std::count_if(destinations_.begin(), destinations_.end(), shares));
    FULMAR_SIM_ASSERT(
        std::ranges::all_of(sharing(), shares), "destinations that share the binding come first");
    count_.set_release(static_cast<std::int64_t>(destinations_.size()));
}

}  // namespace fulmar::transport
