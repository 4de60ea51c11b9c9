/// Finds the member whose media driver a follower uses, and reads its standing from that driver's counters.
/// A driver with several members counts as one without any.
/// threads: the follower's thread. Nothing is allocated.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "fulmar/client.h"
#include "fulmar/counters_reader.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

class OwnMember {
  public:
    // A client does not include a member's headers. tests/scenario/standby_test.cc compares these with them.
    static constexpr std::int32_t kStandingType = 7230;
    static constexpr std::int32_t kVotersType = 7400;
    static constexpr std::size_t kIdInKey = 4;
    static constexpr std::int64_t kVoter = 0;
    static constexpr std::int64_t kPermanentLearner = 6;

    void poll(Instant now, Client& client) {
        if (now >= look_at_) {
            look(now, client.counters());
        }
    }

    /// It is empty while the driver has no member.
    [[nodiscard]] std::optional<std::int32_t> id() const { return id_; }
    // These two are false while the member catches up.
    [[nodiscard]] bool votes() const { return id_ && standing_ == kVoter; }
    [[nodiscard]] bool is_learner() const { return id_ && standing_ == kPermanentLearner; }

  private:
    static constexpr Duration kLookInterval = milliseconds(20);
    /// A search reads all counters, so it is rare.
    static constexpr Duration kSearchInterval = seconds(1);

    void look(Instant now, const CountersReader& counters);
    void search(const CountersReader& counters);

    std::optional<std::int32_t> id_;
    std::int64_t standing_ = 0;
    std::int32_t counter_ = kNullCounterId;  ///< of the standing
    std::int64_t registration_ = 0;          ///< It tells that counter from a later one with the same id.
    Instant look_at_{};
};

}  // namespace fulmar::sequencer
