/// Prints a replica's progress: as text when it becomes live, or as JSON once a second. A canary also prints
/// the differences that it keeps.
/// threads: one.
#pragma once

#include <cstddef>
#include <string_view>
#include <utility>

#include "drivers/sequencer_runtime/findings_json.h"
#include "fulmar/sequencer.h"

namespace fulmar::drivers {

class StatusLines {
  public:
    /// The follower has the application already, and outlives this object.
    StatusLines(const Follower& follower, std::string_view group, bool is_json, Decoding decoding)
        : follower_(follower),
          findings_(follower.findings(group)),
          group_(group),
          is_json_(is_json),
          decoding_(std::move(decoding)) {}

    void update(Instant now);
    /// Prints a canary's counts. In JSON, it also prints why the follower has failed.
    void finish();

  private:
    /// A difference waits at least this long for the log's other outputs of its cause.
    static constexpr Duration kDifferenceDelay = milliseconds(250);

    void print() const;
    void print_differences(std::size_t until);

    const Follower& follower_;
    const Findings* const findings_;  // null unless it is a canary
    const std::string_view group_;
    const bool is_json_;
    const Decoding decoding_;
    bool has_told_origin_ = false;
    bool was_live_ = false;
    Instant print_at_{};
    Instant differences_at_{};
    std::size_t noticed_ = 0;  // differences
    std::size_t printed_ = 0;
};

}  // namespace fulmar::drivers
