#include "net/address_claim.h"

#include <algorithm>
#include <utility>

namespace fulmar::net {

AddressClaim::Step AddressClaim::next_round(Instant now, bool may_claim) {
    if (rival_ && now >= rival_until_) {
        forget_rival();
    }
    suspect_rounds_ = rival_ ? std::min(suspect_rounds_ + 1, kRounds) : 0;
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

void AddressClaim::forget_rival() {
    rival_.reset();
    rounds_ = suspect_rounds_ = 0;
}

bool AddressClaim::is_proxy(const wire::MacAddress& other) const {
    return std::ranges::count(proxies_, std::optional(other)) > 0;
}

void AddressClaim::on_proxy(const wire::MacAddress& other) {
    if (is_proxy(other)) {
        return;
    }
    proxies_[proxies_found_++ % kProxiesMax] = other;
    // Its answers may have hidden those of a real owner, so the probes begin again.
    if (rival_ == other) {
        forget_rival();
    }
}

void AddressClaim::on_claim(Instant now, const wire::MacAddress& other, wire::ArpOperation operation) {
    if (operation == wire::ArpOperation::kReply && is_proxy(other)) {
        return;
    }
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
