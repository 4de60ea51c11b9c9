/// Requests that wait until the archive has finished what it is doing to their recording.
///
/// Aeron's archive does most work on files before it reads the next request, so its clients send that request
/// at once. This archive does the work in the background. A request that would be refused only because of
/// such work is kept here, and carried out when the work is done. Requests for one recording keep their
/// order.
/// threads: the conductor's.
/// bounds: kRequestsMax requests, each for kWaitTimeout. Beyond either, a request is carried out and refused.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "archive_server/context.h"
#include "archive_server/recordings.h"
#include "archive_server/segment_ops.h"

namespace fulmar::archive {

class WaitingRequests {
  public:
    static constexpr std::size_t kRequestsMax = 256;
    /// Half of the time for which clients wait by default.
    static constexpr Duration kWaitTimeout = seconds(5);

    /// What a request wants to do, and to which recordings.
    struct Need {
        RecordingUse use = RecordingUse::kChange;
        std::int64_t recording_id = kNullValue;
        std::int64_t other_id = kNullValue;  ///< the destination of a migration
    };

    WaitingRequests(const ServerContext& context, const Recordings& recordings, const SegmentOps& segments)
        : context_(context), recordings_(recordings), segments_(segments) {}

    /// Calls `carry_out` now, or in a later poll. It must own what it refers to.
    void run(const Need& need, std::function<void()> carry_out);
    int poll();
    /// Drops all requests, because the archive ends.
    void clear() { requests_.clear(); }

  private:
    struct Request {
        Need need;
        Instant deadline;
        std::function<void()> carry_out;
    };

    /// `earlier` is the number of waiting requests that came before this one.
    [[nodiscard]] bool must_wait(const Need& need, std::size_t earlier) const;

    const ServerContext& context_;
    const Recordings& recordings_;
    const SegmentOps& segments_;
    std::vector<Request> requests_;  // oldest first
};

}  // namespace fulmar::archive
