/// A host's part of IGMP: tells routers and snooping switches which multicast groups are wanted here, when
/// that changes and when they ask. It decides; the caller puts its messages into packets.
///
/// It speaks version 3, and version 2 or 1 while a querier of that version is there. As long as no querier
/// was heard it tells changes in version 2, too: a port begins with its program, and a switch that knows only
/// version 2 would keep a group's datagrams back until its next query, for up to two minutes.
///
/// A group is wanted from all sources (EXCLUDE mode with an empty list) or from some (INCLUDE mode). Version
/// 2 cannot name sources, so the second kind is told in it only to a querier of that version.
/// threads: one owner.  source: RFC 3376 sections 5, 7 and 8, RFC 2236 sections 3 and 6.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "base/prng.h"
#include "fulmar/time.h"
#include "wire/igmp.h"

namespace fulmar::net {

/// Empty bytes: there is nothing to send.
struct IgmpMessage {
    std::uint32_t destination = 0;
    std::span<const std::byte> bytes;
};

struct GroupSource {
    std::uint32_t group = 0;
    std::uint32_t source = 0;
};

class IgmpHost {
  public:
    static constexpr std::size_t kRecordsMax = 64;  ///< in one report, which then fits into any MTU
    static constexpr std::size_t kMessageLengthMax = wire::igmp_report_length(kRecordsMax);
    static constexpr std::size_t kSourcesMax = 64;  ///< of one group, so that its records fit into one report
    static_assert(wire::igmp_report_length(2, kSourcesMax) <= kMessageLengthMax);

    struct Options {
        std::uint64_t seed = 0;       ///< another one on each host, so that they do not all answer at once
        std::uint8_t robustness = 2;  ///< how often a change is told, unless a querier says
        Duration repeat_within = seconds(1);
        Duration repeat_within_v2 = seconds(10);
        Duration older_querier_time = seconds(260);  ///< so long one of version 1 or 2 counts as there
    };

    explicit IgmpHost(const Options& options);

    /// The host wants these groups and no others from now on. A group that appears in `sources` is wanted
    /// from those alone. No pair appears twice.
    void set_groups(std::span<const std::uint32_t> groups, std::span<const GroupSource> sources = {});
    /// Tells all groups again: the host may be at another switch.
    void announce();
    /// An IGMP message that somebody else has sent to `destination`. False if it is malformed.
    bool on_message(Instant now, std::uint32_t destination, std::span<const std::byte> message);

    /// The next message that is due; valid until the next call.
    [[nodiscard]] IgmpMessage next(Instant now);
    [[nodiscard]] Instant next_due() const { return next_due_; }
    [[nodiscard]] wire::IgmpVersion version() const { return version_; }

  private:
    static constexpr Instant kAtOnce{};

    struct Group {
        std::uint32_t ip = 0;
        bool is_wanted = false;         ///< else it stays until that is told
        bool is_told_in_v2 = true;      ///< the last change, if it has to be
        std::uint8_t changes_left = 0;  ///< times that the last change is still to be told
        Instant change_due = Instant::never();
        Instant answer_due = Instant::never();
        std::vector<std::uint32_t> sources;  ///< sorted; empty: all are wanted, or none
        std::uint8_t mode_changes_left = 0;  ///< So many reports still tell the mode and all sources.
        std::map<std::uint32_t, std::uint8_t> source_changes_left;  ///< by source, allowed or blocked
        std::vector<std::uint32_t> asked;  ///< The answer is about these sources; empty: about the group.

        [[nodiscard]] bool wants_all() const { return is_wanted && sources.empty(); }
        [[nodiscard]] bool names(std::uint32_t source) const;
    };

    void change(Group& group, bool is_mode_changed, std::span<const std::uint32_t> changed_sources);
    static void note_asked(Group& group, std::span<const std::byte> sources);
    [[nodiscard]] static bool add_change(wire::IgmpReportWriter& report, const Group& group);
    [[nodiscard]] static bool add_answer(wire::IgmpReportWriter& report, const Group& group);
    void on_query(Instant now, const wire::IgmpQuery& query);
    void on_other_report(std::uint32_t group);
    void update_version(Instant now);
    [[nodiscard]] IgmpMessage next_report(Instant now);
    [[nodiscard]] IgmpMessage next_old_message(Instant now);
    [[nodiscard]] IgmpMessage old_message(const Group& group);
    void on_change_told(Instant now, Group& group);
    void forget_left();
    [[nodiscard]] Duration random_within(Duration longest);

    Options options_;
    base::Prng prng_;
    std::vector<Group> groups_;
    std::uint8_t robustness_;
    bool knows_querier_ = false;
    wire::IgmpVersion version_ = wire::IgmpVersion::kV3;
    Instant v1_until_{};
    Instant v2_until_{};
    Instant next_due_ = Instant::never();
    std::array<std::byte, kMessageLengthMax> message_{};
};

}  // namespace fulmar::net
