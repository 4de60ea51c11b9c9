/// IGMP as a host speaks it: membership queries in, reports and leaves out.
/// units: addresses in host byte order.  source: RFC 1112, RFC 2236, RFC 3376.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "fulmar/time.h"

namespace fulmar::wire {

inline constexpr std::size_t kIgmpLength = 8;        ///< of every message but those of version 3
inline constexpr std::size_t kIgmpRecordLength = 8;  ///< without its sources
inline constexpr std::size_t kIgmpSourceLength = 4;

inline constexpr std::uint32_t kAllSystems = 0xE000'0001;     ///< 224.0.0.1 hears the queries
inline constexpr std::uint32_t kAllRouters = 0xE000'0002;     ///< 224.0.0.2 hears who leaves, in version 2
inline constexpr std::uint32_t kIgmpV3Routers = 0xE000'0016;  ///< 224.0.0.22 hears all reports of version 3

enum class IgmpVersion : std::uint8_t { kV1 = 1, kV2 = 2, kV3 = 3 };

enum class IgmpType : std::uint8_t {
    kQuery = 0x11,
    kReportV1 = 0x12,
    kReportV2 = 0x16,
    kLeave = 0x17,
    kReportV3 = 0x22,
};

struct IgmpQuery {
    IgmpVersion version = IgmpVersion::kV3;
    std::uint32_t group = 0;             ///< 0: a general query, about all groups
    Duration answer_within;              ///< version 1 names none and means 10 s
    std::uint8_t robustness = 0;         ///< how often a change is told; 0: the querier does not say
    std::span<const std::byte> sources;  ///< the addresses that it asks about, as they lie in the message
};

/// The type of a group record in an IGMPv3 report.
enum class IgmpRecordType : std::uint8_t {
    kIsInclude = 1,  ///< These sources are wanted.
    kIsExclude = 2,  ///< All sources but these are wanted.
    kToInclude = 3,  ///< Only these are wanted from now on. Without sources, the group is left.
    kToExclude = 4,  ///< All but these are wanted from now on.
    kAllow = 5,      ///< These are wanted as well.
    kBlock = 6,      ///< These are no longer wanted.
};

/// `message` is the whole IP payload. Nothing if it is shorter than a message or its checksum is wrong.
[[nodiscard]] std::optional<IgmpType> igmp_type(std::span<const std::byte> message);
/// Returns nothing for a wrong length, a truncated list of sources, or a group that is not multicast.
/// The packet's igmp_type() must be kQuery.
[[nodiscard]] std::optional<IgmpQuery> parse_igmp_query(std::span<const std::byte> message);
/// The group of a report of version 1 or 2.
[[nodiscard]] std::uint32_t igmp_group(std::span<const std::byte> message);

/// Writes kIgmpLength bytes: a report of version 1 or 2, or a leave.
void write_igmp(IgmpType type, std::uint32_t group, std::byte* out);
[[nodiscard]] constexpr std::size_t igmp_report_length(std::size_t records, std::size_t sources = 0) {
    return kIgmpLength + records * kIgmpRecordLength + sources * kIgmpSourceLength;
}

/// Writes a report of version 3. The caller asks has_room() before it adds.
class IgmpReportWriter {
  public:
    explicit IgmpReportWriter(std::span<std::byte> out) : out_(out) {}

    [[nodiscard]] bool empty() const { return records_ == 0; }
    [[nodiscard]] bool has_room(std::size_t records, std::size_t sources) const {
        return igmp_report_length(records_ + records, sources_ + sources) <= out_.size();
    }
    /// Begins a record without sources.
    void add(IgmpRecordType type, std::uint32_t group);
    /// The source goes into the last record if that has this type and group, else into a new one.
    void add(IgmpRecordType type, std::uint32_t group, std::uint32_t source);
    [[nodiscard]] std::span<const std::byte> finish();

  private:
    [[nodiscard]] std::size_t length() const { return igmp_report_length(records_, sources_); }

    std::span<std::byte> out_;
    std::byte* last_ = nullptr;
    std::size_t records_ = 0;
    std::size_t sources_ = 0;
};

}  // namespace fulmar::wire
