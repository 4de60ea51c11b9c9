#include "net/name_exchange.h"

#include <algorithm>
#include <vector>

#include "wire/resolution.h"

namespace fulmar::net {

bool NameExchange::on_packet(Instant now, std::span<const std::byte> packet, const port::Endpoint& source) {
    const auto entries = wire::parse_resolutions(packet);
    if (!entries) {
        return false;
    }
    bool is_sound = true;
    for (wire::Resolution entry : *entries) {
        if (entry.is_own && entry.endpoint.ip.is_any()) {
            entry.endpoint.ip = source.ip;
        }
        const std::string name(entry.name);
        const Duration age = milliseconds(std::max(entry.age_ms, 0));
        if (age >= options_.timeout || (name == options_.name && entry.endpoint.port == options_.own.port)) {
            continue;
        }
        const auto known = heard_.find(name);
        if (entry.endpoint.port == 0 || entry.endpoint.ip.is_any() || entry.endpoint.ip.is_multicast() ||
            (known == heard_.end() && heard_.size() == kNamesMax)) {
            is_sound = false;
        } else if (known == heard_.end() || known->second.at <= now - age) {
            heard_[name] = {entry.endpoint, now - age};
        }
    }
    return is_sound;
}

void NameExchange::poll(Instant now, const std::set<port::Endpoint>& bootstrap, const Send& send) {
    std::erase_if(heard_, [&](const auto& each) { return now - each.second.at >= options_.timeout; });
    if (now >= tell_own_at_) {
        tell_own_at_ = now + options_.own_interval;
        std::vector<std::byte> frame;
        wire::append_resolution({options_.name, options_.own, 0, true}, frame);
        std::set<port::Endpoint> all = neighbours();
        all.insert(bootstrap.begin(), bootstrap.end());
        for (const port::Endpoint& each : all) {
            send(frame, each);
        }
    }
    if (now >= tell_others_at_) {
        tell_others_at_ = now + options_.others_interval;
        tell_others(now, send);
    }
}

void NameExchange::tell_others(Instant now, const Send& send) {
    // One more entry of any length keeps a frame within Aeron's default MTU.
    constexpr std::size_t kFull = 1408 - wire::kResolutionNameMax - 32;
    // This only introduces drivers to each other, so a few are told in each round.
    constexpr std::size_t kToldMax = 8;
    const std::set<port::Endpoint> known = neighbours();
    std::vector<port::Endpoint> all(known.upper_bound(told_last_), known.end());
    all.insert(all.end(), known.begin(), known.upper_bound(told_last_));
    all.resize(std::min(all.size(), kToldMax));
    told_last_ = all.empty() ? told_last_ : all.back();
    std::vector<std::byte> frame;
    std::size_t left = heard_.size();
    for (const auto& [name, heard] : heard_) {
        // Ages are rounded up, so that passing an entry back and forth does not keep it young.
        const auto age_ms = std::min<std::int64_t>((now - heard.at).ns / milliseconds(1).ns + 1, INT32_MAX);
        wire::append_resolution({name, heard.endpoint, static_cast<std::int32_t>(age_ms)}, frame);
        if (--left == 0 || frame.size() > kFull) {
            for (const port::Endpoint& each : all) {
                send(frame, each);
            }
            frame.clear();
        }
    }
}

std::optional<port::IpAddress> NameExchange::find(const std::string& name) const {
    if (name == options_.name) {
        return options_.own.ip;
    }
    const auto known = heard_.find(name);
    return known != heard_.end() ? std::optional(known->second.endpoint.ip) : std::nullopt;
}

std::set<port::Endpoint> NameExchange::neighbours() const {
    std::set<port::Endpoint> all;
    for (const auto& [name, heard] : heard_) {
        all.insert(heard.endpoint);
    }
    return all;
}

}  // namespace fulmar::net
