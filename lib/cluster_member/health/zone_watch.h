/// Works out how much of the log each zone lacks, and whether it could take over.
///
/// Members acknowledge positions. To turn a position into an index and a time, the watch notes all three
/// every few milliseconds, and measures a zone from the newest note that it has reached. A lag is therefore
/// never too low. It is too high by up to the time between two notes.
/// threads: one owner.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/zones_schema.h"
#include "fulmar/sbe/encoder.h"
#include "health/zone_health.h"

namespace fulmar::cluster {

class ZoneWatch {
  public:
    /// A shorter lag is the log in transit.
    static constexpr Duration kLagMax = seconds(1);
    /// After an election, members and replicas need some time to report to the new leader.
    static constexpr Duration kSettlesAfter = seconds(5);

    /// The end of the committed log at an instant.
    struct Mark {
        Instant at{};
        std::int64_t position = 0;
        std::optional<std::uint64_t> index{};  ///< A plain cluster has none.
    };
    struct MemberView {
        std::int32_t id = 0;
        std::string zone;
        bool is_voter = false;
        bool leads = false;
        bool answers = false;
        bool is_complete = false;    ///< See Layer::is_complete().
        std::int64_t position = -1;  ///< how far its copy is usable, or -1
        std::optional<Duration> round_trip{};
        bool lacks_logins = false;
    };
    /// What the leader knows at present.
    struct View {
        std::vector<MemberView> members{};  ///< those that have a zone
        std::vector<std::string> required{};
        std::vector<ZoneReplica> replicas{};
    };

    /// A follower takes notes too, so that it can measure a zone as soon as it leads.
    void note(const Mark& mark);
    /// Returns the zones by name, as they are at the last note. There must be one.
    [[nodiscard]] std::vector<ZoneHealth> judge(const View& view);
    /// This member does not lead, so what it has seen of the zones no longer counts.
    void forget_zones() { zones_.clear(); }

  private:
    struct Progress {
        std::optional<Mark> reached;
        Instant behind_since = Instant::never();
        Instant lacking_since = Instant::never();
        std::map<std::pair<std::string, std::int32_t>, ZoneReplica> seen;  ///< by application and member
    };

    void thin_out();
    void measure_lag(std::int64_t position, Progress& progress, ZoneHealth& zone) const;

    std::vector<Mark> marks_;  // by position
    std::map<std::string, Progress> zones_;
};

void encode_zones(sbe::Encoder<ZonesAnswer>& answer, const std::vector<ZoneHealth>& zones);

}  // namespace fulmar::cluster
