/// A Storage around another whose syncs take a fixed time, one after another for each file.
/// threads: one.
#pragma once

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "port/clock.h"
#include "port/storage.h"

namespace fulmar::cluster::test {

class SlowSyncs final : public port::Storage {
  public:
    /// `time` may change, and outlives this.
    SlowSyncs(port::Storage& inner, port::Clock& clock, const Duration& time)
        : inner_(inner), clock_(clock), time_(time) {}

    [[nodiscard]] bool submit(port::StorageRequest& request) override { return inner_.submit(request); }
    int poll(std::vector<port::StorageCompletion>& completions, int limit) override {
        (void)inner_.poll(completions, limit);
        if (time_ == Duration{} && held_.empty()) {
            return static_cast<int>(completions.size());
        }
        const Instant now = clock_.now();
        for (port::StorageCompletion& completion : std::exchange(completions, {})) {
            using enum port::StorageRequest::Op;
            Instant due = now;
            if (completion.op == kSync || completion.op == kClose ||
                (completion.op == kWrite && holds_writes)) {
                Instant& busy_until = busy_until_[completion.file];
                due = busy_until = std::max(busy_until, now) + (completion.op == kSync ? time_ : Duration{});
            }
            held_.emplace(due, std::move(completion));
        }
        while (!held_.empty() && held_.begin()->first <= now && std::ssize(completions) < limit) {
            completions.push_back(std::move(held_.extract(held_.begin()).mapped()));
        }
        return static_cast<int>(completions.size());
    }
    [[nodiscard]] std::size_t under_way() const override { return inner_.under_way() + held_.size(); }

    bool holds_writes = false;  ///< A file's writes wait for its sync too, as on a saturated disk.

  private:
    port::Storage& inner_;
    port::Clock& clock_;
    const Duration& time_;
    std::map<port::FileHandle, Instant> busy_until_;
    std::multimap<Instant, port::StorageCompletion> held_;
};

}  // namespace fulmar::cluster::test
