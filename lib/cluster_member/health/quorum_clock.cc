#include "cluster_member/health/quorum_clock.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <span>

#include "health/member_health.h"

namespace fulmar::cluster {
namespace {

/// Two machines' monotonic clocks drift apart by at most one part in so many. NTP slews by up to 500 ppm.
constexpr std::int64_t kDriftShare = 2'000;
/// Sums and differences of times below this bound (the year 2116) cannot overflow.
constexpr std::int64_t kWallNsMax = std::int64_t{1} << 62;
/// The clocks of further voters are left out, so that judging allocates nothing.
constexpr std::size_t kClocksMax = 64;

std::int64_t reached_by(std::size_t majority, std::span<std::int64_t> offsets) {
    std::ranges::sort(offsets, std::greater<>());
    return offsets[majority - 1];
}

}  // namespace

std::int64_t QuorumClock::Clock::error_at(Instant now) const {
    return error + std::max((now - measured).ns, std::int64_t{0}) / kDriftShare;
}

void QuorumClock::on_reading(raft::MemberId member, Instant begin, Instant end, std::int64_t wall_ns) {
    if (begin > end || begin < end - kReadingLife || wall_ns < 0 || wall_ns >= kWallNsMax) {
        return;
    }
    const std::int64_t error = (end - begin).ns / 2;
    const Clock read{.offset = wall_ns - (begin.ns + error), .error = error, .measured = end, .heard = end};
    Clock& known = clocks_.try_emplace(member, read).first->second;
    // A reading with a short round trip is kept until it has aged, or until the clock is set.
    const bool was_set = std::abs(read.offset - known.offset) > read.error + known.error_at(end);
    if (was_set || read.error <= known.error_at(end)) {
        known = read;
    }
    known.heard = end;
}

const QuorumClock::Clock* QuorumClock::find(raft::MemberId member, Instant now) const {
    const auto found = clocks_.find(member);
    return found != clocks_.end() && now - found->second.heard <= kReadingLife ? &found->second : nullptr;
}

std::int64_t QuorumClock::own_offset() const {
    const auto found = clocks_.find(own_);
    return found == clocks_.end() ? 0 : found->second.offset;
}

std::optional<Duration> QuorumClock::difference(raft::MemberId member, Instant now) const {
    const Clock* own = find(own_, now);
    const Clock* other = find(member, now);
    if (own == nullptr || other == nullptr) {
        return std::nullopt;
    }
    return Duration{other->offset - own->offset};
}

QuorumClock::Verdict QuorumClock::judge(const raft::Membership& membership, Instant now) const {
    const Clock* own = find(own_, now);
    if (own == nullptr) {
        return {};
    }
    std::array<std::int64_t, kClocksMax> earliest{};
    std::array<std::int64_t, kClocksMax> likeliest{};
    std::array<std::int64_t, kClocksMax> latest{};
    std::size_t known = 0;
    std::size_t near = 0;
    for (const raft::Member& member : membership.members) {
        const Clock* clock = member.is_voter && known < kClocksMax ? find(member.id, now) : nullptr;
        if (clock == nullptr) {
            continue;
        }
        const std::int64_t error = clock->error_at(now);
        earliest[known] = clock->offset - error - kTolerance.ns;
        likeliest[known] = clock->offset;
        latest[known] = clock->offset + error + kTolerance.ns;
        near += std::abs(clock->offset - own->offset) <= kClockDifferenceMax.ns + error ? 1 : 0;
        ++known;
    }
    const std::size_t majority = std::min(membership.majority(), kClocksMax);
    Verdict verdict{.is_own_wrong = near < known && near < majority};
    if (known >= majority) {
        const auto quorum = [&](auto& offsets) {
            return reached_by(majority, std::span(offsets).first(known));
        };
        const bool agrees = own->offset >= quorum(earliest) && own->offset <= quorum(latest);
        verdict.offset = agrees ? own->offset : quorum(likeliest);
    }
    return verdict;
}

}  // namespace fulmar::cluster
