#include "secure/journal.h"

#include "base/printable.h"

namespace fulmar::secure {
namespace {

constexpr Duration kRefusalQuiet = seconds(10);
/// So many different refusals are logged in that time.
constexpr std::size_t kRefusalsLoggedMax = 64;
constexpr std::size_t kUnreadLinesMax = 1024;
constexpr std::size_t kUnreadAddressesMax = 256;

}  // namespace

std::string refusal_line(const port::Endpoint& address, const Refusal& refusal) {
    const layout::LinkRefusalWords& words = layout::words_of(refusal.reason);
    const std::string who = (refusal.name.empty() ? "" : refusal.name + " at ") + port::to_string(address);
    const std::string detail = refusal.detail.empty() ? "" : " (" + refusal.detail + ")";
    if (refusal.reason == LinkRefusal::kByPeer) {
        return base::printable(who + " has refused this driver: " + refusal.detail);
    }
    return base::printable(
        "refused " + who + ": " + std::string(words.reason) + detail + "; " + std::string(words.remedy));
}

void Journal::say(std::string line) {
    change([&](LinkReport& report) {
        if (report.lines.size() < kUnreadLinesMax) {
            report.lines.push_back(std::move(line));
        }
    });
}

void Journal::tell(Instant now, const port::Endpoint& address, const Refusal& refusal) {
    if (layout::words_of(refusal.reason).remedy.empty()) {
        return;
    }
    explain(address, refusal);
    std::string line = refusal_line(address, refusal);
    change([&](LinkReport& report) {
        report.last_refusal = line;
        report.denials += refusal.is_denial ? 1 : 0;
    });
    std::erase_if(quiet_until_, [now](const auto& each) { return now >= each.second; });
    if (quiet_until_.size() < kRefusalsLoggedMax &&
        quiet_until_.try_emplace({refusal.reason, address.ip, refusal.name}, now + kRefusalQuiet).second) {
        say(std::move(line));
    }
}

void Journal::explain(const port::Endpoint& address, const Refusal& refusal) {
    // These three refuse one packet, and the link may be sound.
    if (refusal.reason == LinkRefusal::kPlain || refusal.reason == LinkRefusal::kBadTag ||
        refusal.reason == LinkRefusal::kNotOwner) {
        return;
    }
    change([&](LinkReport& report) {
        if (report.unlinked.size() < kUnreadAddressesMax) {
            report.unlinked[address] = refusal_line(address, refusal);
        }
    });
}

std::optional<LinkReport> Journal::take_report() {
    if (!has_news_.load(std::memory_order_relaxed) || !mutex_.try_lock()) {
        return std::nullopt;
    }
    const std::lock_guard lock(mutex_, std::adopt_lock);
    has_news_.store(false, std::memory_order_relaxed);
    LinkReport taken = report_;
    report_.last_refusal.clear();
    report_.lines.clear();
    report_.unlinked.clear();
    return taken;
}

}  // namespace fulmar::secure
