#include "cluster_member/health/peer_vitals.h"

#include <algorithm>

#include "fulmar/sbe/dispatch.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kVitalsInterval = milliseconds(100);
/// A member that has not answered for this long, and for two election timeouts, is unreachable.
constexpr Duration kVitalsSilenceMax = seconds(1);
/// A slower answer raises the round trip by this share of the difference.
constexpr std::int64_t kRoundTripRiseShare = 16;

}  // namespace

PeerVitals::PeerVitals(const MemberOptions& options, ConsensusLinks& links, port::Clock& clock)
    : options_(options), links_(links), clock_(clock), clocks_(options.id) {
    read_own_clock();
}

void PeerVitals::read_own_clock() {
    // The thread may be preempted between two calls, so the better of two readings counts.
    for (int i = 0; i < 2; ++i) {
        const Instant begin = clock_.now();
        const std::int64_t wall_ns = clock_.epoch_ns();
        clocks_.on_reading(options_.id, begin, clock_.now(), wall_ns);
    }
}

void PeerVitals::poll(Instant now, bool is_urgent) {
    const Duration interval =
        is_urgent ? std::min(options_.heartbeat_interval, kVitalsInterval) : kVitalsInterval;
    if (asked_ && now - *asked_ < interval) {
        return;
    }
    asked_ = now;
    read_own_clock();
    for (const MemberAddress& member : options_.members) {
        if (links_.is_connected(member.id)) {
            links_.send<VitalsQuestion>(
                member.id, [now](auto& question) { question.template set<"askedAt">(now.ns); });
        }
    }
}

bool PeerVitals::on_message(const Direction& way, std::span<const std::byte> message, Told own) {
    if (const auto told = sbe::Decoder<LinkVitals>::decode(message); told && direction_of(*told) == way) {
        auto& [heard, links] = peers_links_[way.from];
        const std::span<const std::byte> troubles = told->data<"troubles">();
        heard = clock_.now();
        links.mode = static_cast<layout::LinkMode>(told->get<"mode">());
        links.troubles.assign(troubles.begin(), troubles.end());
        return true;
    }
    bool is_taken = false;
    (void)sbe::dispatch<VitalsMessages>(message, [&](const auto& vitals) {
        if (direction_of(vitals) == way) {
            is_taken = true;
            on(way.from, vitals, own);
        }
    });
    return is_taken;
}

void PeerVitals::on(raft::MemberId from, const sbe::Decoder<VitalsQuestion>& question, Told own) {
    if (own_links_.mode != layout::LinkMode::kOff) {
        links_.send<LinkVitals>(from, [this](auto& told) {
            told.template set<"mode">(static_cast<std::uint8_t>(own_links_.mode));
            told.template data<"troubles">(std::span<const std::byte>(own_links_.troubles));
        });
    }
    links_.send<VitalsAnswer>(from, [&](auto& answer) {
        answer.template set<"askedAt">(question.get<"askedAt">())
            .template set<"clock">(clock_.epoch_ns())
            .template set<"standing">(static_cast<std::uint8_t>(own.standing))
            .template set<"isSnapshotFailing">(own.is_snapshot_failing ? 1 : 0)
            .template set<"signs">(own.signs)
            .template set<"layerState">(own.layer_state)
            .template set<"placement">(own.placement);
    });
}

void PeerVitals::on(raft::MemberId from, const sbe::Decoder<VitalsAnswer>& answer, Told /*own*/) {
    // The turn's time was read before this message arrived, and would make the round trip look shorter.
    const Instant now = clock_.now();
    clocks_.on_reading(from, Instant{answer.get<"askedAt">()}, now, answer.get<"clock">());
    const std::uint8_t standing = answer.get<"standing">();
    const bool is_known = standing <= static_cast<std::uint8_t>(Standing::kPermanentLearner);
    const Duration took =
        now - std::clamp(Instant{answer.get<"askedAt">()}, now - QuorumClock::kReadingLife, now);
    const Duration usual = round_trip(from).value_or(took);
    peers_[from] = {now,
        Told{is_known ? static_cast<Standing>(standing) : Standing::kCatchingUp,
            answer.get<"isSnapshotFailing">() != 0, answer.get<"signs">().value_or(0),
            answer.get<"layerState">().value_or(0), answer.get<"placement">().value_or(0)},
        std::min(took, usual + (took - usual) / kRoundTripRiseShare)};
    links_.set_round_trip(from, *round_trip(from));
}

bool PeerVitals::answers(raft::MemberId member, Instant now) const {
    const auto found = peers_.find(member);
    return found != peers_.end() &&
           now - found->second.heard <= std::max(kVitalsSilenceMax, options_.election_timeout * 2);
}

std::optional<PeerVitals::Told> PeerVitals::told(raft::MemberId member) const {
    const auto found = peers_.find(member);
    return found == peers_.end() ? std::nullopt : found->second.told;
}

std::optional<Duration> PeerVitals::round_trip(raft::MemberId member) const {
    const auto found = peers_.find(member);
    return found == peers_.end() ? std::nullopt : found->second.round_trip;
}

std::optional<PeerVitals::ToldLinks> PeerVitals::told_links(raft::MemberId member, Instant now) const {
    if (!answers(member, now)) {
        return std::nullopt;
    }
    const auto found = peers_links_.find(member);
    const bool is_current =
        found != peers_links_.end() && peers_.at(member).heard - found->second.first <= kVitalsSilenceMax;
    return is_current ? found->second.second : ToldLinks{};
}

}  // namespace fulmar::cluster
