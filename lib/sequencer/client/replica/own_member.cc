#include "sequencer/client/replica/own_member.h"

#include "base/bytes.h"

namespace fulmar::sequencer {

void OwnMember::look(Instant now, const CountersReader& counters) {
    if (!id_) {
        search(counters);
    }
    standing_ = counters.value(counter_);
    if (!counters.is_allocated(counter_) || counters.registration_id(counter_) != registration_) {
        id_.reset();
    }
    look_at_ = now + (id_ ? kLookInterval : kSearchInterval);
}

void OwnMember::search(const CountersReader& counters) {
    struct MemberCounters {
        int standings = 0;
        observe::CounterView standing{};
        bool is_set = false;
    } found;
    counters.for_each([&found](const observe::CounterView& counter) {
        if (counter.type_id == kStandingType && counter.key.size() >= kIdInKey + sizeof(std::int32_t)) {
            ++found.standings;
            found.standing = counter;
        }
        // A new counter is 0, which would mean a voter. The member sets the number of voters after it.
        found.is_set = found.is_set || (counter.type_id == kVotersType && counter.value > 0);
    });
    if (found.standings == 1 && found.is_set) {
        id_ = base::load_le<std::int32_t>(found.standing.key.data(), kIdInKey);
        counter_ = found.standing.id;
        registration_ = found.standing.registration_id;
    }
}

}  // namespace fulmar::sequencer
