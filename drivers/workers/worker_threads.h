/// Workers that are started as they are needed and live as long as this object.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "port/workers.h"

namespace fulmar::drivers {

class WorkerThreads final : public port::Workers {
  public:
    /// Jobs that run at the same time; a further one waits its turn.
    static constexpr std::size_t kThreadsMax = 16;

    WorkerThreads() = default;
    /// Waits for the jobs that it was given.
    ~WorkerThreads() override;
    WorkerThreads(const WorkerThreads&) = delete;
    WorkerThreads& operator=(const WorkerThreads&) = delete;

    /// Where the system gives no thread at all, the job is done when this returns.
    void run(std::function<void()> job) override;

  private:
    void work();

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<std::function<void()>> jobs_;
    std::size_t idle_ = 0;
    bool is_closing_ = false;
    std::vector<std::thread> threads_;  ///< run()'s alone
};

}  // namespace fulmar::drivers
