/// Judges when feeds become dormant, and counts why they wake. It learns of readers from the packets and
/// from their position counters, and never from the driver's count of askers.
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "tests/scenario/feed_stage.h"
#include "tests/sim/feeds/feeds_world.h"

namespace fulmar::sim::feeds {

inline constexpr std::uint16_t kFeedPort = scenario::kFeedIngressPort + sequencer::kFeedPortOffset;

class FeedsOracle final : public PacketObserver {
  public:
    explicit FeedsOracle(scenario::FeedStage& stage);

    /// Call this after each of the member's turns.
    void on_turn(std::size_t member);
    /// The member's driver may show an old count of askers until then.
    void excuse(std::size_t member, Instant until) { feeds_[member].excused_until = until; }
    /// A reader on the member's driver may have a subscription there until then.
    void expect_spy(std::size_t member, Instant until) { feeds_[member].spy_possible_until = until; }

    /// Returns how many readers have read the member's own memory up to this position.
    [[nodiscard]] std::size_t spies_at(std::size_t member, std::int64_t position) const;
    /// Returns when a feed's message last reached this machine over the network.
    [[nodiscard]] Instant fed_at(std::size_t host) const { return fed_at_[host]; }

    void count(Seen seen, std::uint64_t times = 1) { counts.values[static_cast<std::size_t>(seen)] += times; }
    Counts counts;

    void on_sent(int host, const port::Endpoint& source, const port::Endpoint& to,
        std::span<const std::byte> bytes) override;
    void on_arrived(int host, port::PacketQueue& queue, std::span<const std::byte> bytes) override;
    void on_reached(const Arrival& arrival) override;

  private:
    struct Asker {
        std::int64_t receiver_id = 0;
        Instant heard_at;
        /// A driver may reject other status messages, but it accepts each request for a setup.
        Instant first_request = Instant::never();
        Instant last_request;
    };
    struct Feed {
        std::map<std::string, Asker> askers;  ///< by address
        Instant excused_until;
        Instant spy_possible_until;
        Instant spied_since = Instant::never();
        Instant next_look_for_spies;
        Instant maybe_read_at;          ///< when the driver last had a reason to show a reader
        std::int64_t unread_from = -1;  ///< the first position at which it had none
        std::int64_t start = 0;         ///< where the feed has last begun
        std::uint64_t begins = 0;
        bool is_dormant = false;
        bool is_woken = false;  ///< It has last begun after it was dormant.
    };
    struct Receiver {
        Instant has_image_until;
        Instant woke_at;
        std::size_t woke = SIZE_MAX;  ///< the member whose feed it has last woken under its image
    };

    void on_status_message(Feed& feed, const Arrival& arrival);
    void on_dormant(std::size_t member);
    void on_woken(std::size_t member);
    void check_unread(std::size_t member);
    [[nodiscard]] std::vector<std::int64_t> spy_positions(std::size_t member) const;

    scenario::FeedStage& stage_;
    std::vector<Feed> feeds_;
    std::map<std::int64_t, Receiver> receivers_;
    std::vector<Instant> fed_at_;
};

}  // namespace fulmar::sim::feeds
