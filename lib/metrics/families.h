/// Maps each type of counter to its Prometheus metric family: name, help, type, unit and labels.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

namespace fulmar::metrics {

inline constexpr double kNanoseconds = 1e-9;
inline constexpr double kMilliseconds = 1e-3;

/// Samples that measure the same thing, and are told apart by their labels.
struct Family {
    enum class Kind : std::uint8_t {
        kCounter,
        kGauge,
        kGaugeIfKnown,  ///< A negative value means that it is not known, and makes no sample.
        kStates,   ///< There is a sample for each of `states`. The current one is 1, and the others are 0.
        kBucket,   ///< of a histogram of nanoseconds
        kSum,      ///< of a histogram
        kSummary,  ///< A quantile of 0 is not known, and makes no sample.
    };
    /// Which labels tell the samples of a family apart.
    enum class By : std::uint8_t {
        kNothing,
        kStream,
        kPort,
        kArchive,
        kRecording,
        kTopic,
        kCluster,
        kMember,
        kSource,       ///< cluster, member, and the name of an application or a gateway
        kApplication,  ///< cluster, member, and the label `application`
        kZone,         ///< cluster, member, and the name of a zone
        kProcess,
        kClient,
        kChannel,
        kRefusal,  ///< the reason for which a sealed link was refused
        kAddress,  ///< an address that gets no sealed link
        kCounter,  ///< type, id and text of a counter that has no family of its own
    };

    std::string_view name;
    std::string_view help;
    Kind kind = Kind::kGauge;
    By by = By::kNothing;
    double unit = 1;           ///< what a value is multiplied by
    std::string_view agent{};  ///< the label `agent`, in a family that has a sample per agent
    std::span<const std::string_view> states{};  ///< label `state`, by the counter's value
    std::string_view part{};                     ///< the label `part`
    std::string_view quantile{};                 ///< the label `quantile` of a summary
    std::string_view suffix{};                   ///< `_sum` or `_count` of a summary
};

/// The family of the counters of one type.
struct Typed {
    std::int32_t type = 0;
    Family family;
};

/// The families that show whether a cluster and its sequencer serve their users.
[[nodiscard]] std::span<const Typed> service_families();

/// The counter's key is needed only for the driver's system counters, which all have type 0.
[[nodiscard]] const Family& family_of(std::int32_t type_id, std::span<const std::byte> key);
/// Returns the word for a value of a counter of Kind::kStates, or an empty text if it is not known.
[[nodiscard]] std::string_view state_name(std::int32_t type_id, std::int64_t value);

}  // namespace fulmar::metrics
