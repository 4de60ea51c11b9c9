#include "net/address_claim.h"

#include <utility>

namespace fulmar::net {

AddressClaim::Step AddressClaim::next_round(Instant now, bool may_claim) {
    if (rival_ && now >= rival_until_) {
        rival_.reset();
        rounds_ = 0;
    }
    if (owes_defence_ && now >= defend_at_) {
        owes_defence_ = false;
        defend_at_ = now + kDefenceInterval;
        return Step::kAnnounce;
    }
    if (probes_ && !is_claimed_ && rounds_ < kRounds) {
        return rounds_++ < kProbeRounds ? Step::kProbe : Step::kNothing;
    }
    if (probes_ && rival_ && now >= probe_at_) {
        probe_at_ = now + kConflictProbeInterval;
        return Step::kProbe;
    }
    if (is_claimed_ || rival_ || !may_claim) {
        return Step::kNothing;
    }
    is_claimed_ = true;
    return Step::kAnnounce;
}

void AddressClaim::on_claim(Instant now, const wire::MacAddress& other) {
    rival_ = other;
    rival_until_ = now + kMemory;
    owes_defence_ = is_claimed_;
}

void AddressClaim::on_probe(Instant now, const wire::MacAddress& other, const wire::MacAddress& own) {
    if (!is_claimed_) {
        // Of two that start together, the lower one gets the address, and then answers the other's probes.
        rounds_ = other < own && !rival_ ? 0 : rounds_;
        return;
    }
    // Some switches send a lone probe to see whether a host is still there.
    if (std::exchange(prober_, other) == other && now < prober_until_) {
        rival_ = other;
        rival_until_ = now + kMemory;
    }
    prober_until_ = now + seconds(1);
}

}  // namespace fulmar::net
