/// A disk whose syncs take time and have no effect until then: what a power cut takes with it.
/// threads: one.
#pragma once

#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "base/prng.h"
#include "port/clock.h"
#include "port/storage.h"

namespace fulmar::sim {

class SlowSync final : public port::Storage {
  public:
    SlowSync(std::unique_ptr<port::Storage> inner, port::Clock& clock, Duration most, std::uint64_t seed,
        Duration least = {})
        : inner_(std::move(inner)), clock_(clock), least_(least), most_(most), draws_(seed) {}

    void set_times(Duration least, Duration most) {
        least_ = least;
        most_ = most;
    }

    bool submit(port::StorageRequest& request) override {
        using Op = port::StorageRequest::Op;
        const bool is_sync = request.op == Op::kSync || request.op == Op::kSyncDirectory;
        // A file is not closed before its syncs.
        if ((!is_sync && (request.op != Op::kClose || held_.empty())) || most_ == Duration{}) {
            return inner_->submit(request);
        }
        if (held_.size() >= kHeldMax) {
            return false;
        }
        const Duration takes = is_sync ? Duration{draws_.between(least_.ns, most_.ns)} : Duration{};
        held_.push_back({std::move(request), clock_.now() + takes});
        return true;
    }
    int poll(std::vector<port::StorageCompletion>& completions, int limit) override {
        while (!held_.empty() && clock_.now() >= held_.front().due && inner_->submit(held_.front().request)) {
            held_.pop_front();
        }
        return inner_->poll(completions, limit);
    }
    std::size_t under_way() const override { return held_.size() + inner_->under_way(); }

  private:
    static constexpr std::size_t kHeldMax = 64;
    struct Held {
        port::StorageRequest request;
        Instant due;
    };

    std::unique_ptr<port::Storage> inner_;
    port::Clock& clock_;
    Duration least_;
    Duration most_;
    base::Prng draws_;
    std::deque<Held> held_;
};

}  // namespace fulmar::sim
