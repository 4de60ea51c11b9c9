#include "archive_server/waiting_requests.h"

#include <algorithm>
#include <span>
#include <utility>

namespace fulmar::archive {

bool WaitingRequests::must_wait(const Need& need, std::size_t earlier) const {
    const auto is_taken = [&](std::int64_t id) {
        const auto names_it = [id](const Request& request) {
            return request.need.recording_id == id || request.need.other_id == id;
        };
        // The catalog lists the stop position of a recording that is still ending.
        const bool is_ending = need.use != RecordingUse::kReplay && recordings_.is_ending(id);
        return id >= 0 && (is_ending || segments_.obstacle(id, need.use) == Obstacle::kPassing ||
                              std::ranges::any_of(std::span(requests_).first(earlier), names_it));
    };
    return is_taken(need.recording_id) || is_taken(need.other_id);
}

void WaitingRequests::run(const Need& need, std::function<void()> carry_out) {
    if (requests_.size() < kRequestsMax && must_wait(need, requests_.size())) {
        requests_.push_back({need, context_.now + kWaitTimeout, std::move(carry_out)});
    } else {
        carry_out();
    }
}

int WaitingRequests::poll() {
    int work = 0;
    for (std::size_t i = 0; i < requests_.size();) {
        if (context_.now < requests_[i].deadline && must_wait(requests_[i].need, i)) {
            ++i;
            continue;
        }
        requests_[i].carry_out();
        requests_.erase(requests_.begin() + static_cast<std::ptrdiff_t>(i));
        ++work;
    }
    return work;
}

}  // namespace fulmar::archive
