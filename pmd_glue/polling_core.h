/// Gives the one thread that polls in a program a core, and keeps the program's other threads off that core
/// (lib/decisions/0131).
/// threads: start-up, and one thread for each object.
#pragma once

#include <memory>
#include <optional>
#include <pthread.h>
#include <sched.h>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/result.h"
#include "pmd_glue/placement.h"

namespace fulmar::pmd_glue {

/// It stands for the best free processor: an isolated one near the device, if there is one.
inline constexpr std::string_view kBestCpuWord = "auto";

/// errors: kGeneric with the fix, unless `wish` is kBestCpuWord or one processor's number.
[[nodiscard]] Status check_cpu_wish(std::string_view wish);

class PollingCore {
  public:
    /// Claims a processor, and moves all threads off its core. Threads that start later avoid it too.
    /// numa_node: of the device, or -1.
    /// errors: kGeneric: the processor is not among `usable`, or none is free.
    [[nodiscard]] static Result<std::shared_ptr<PollingCore>> reserve(
        std::string_view wish, std::vector<CpuInfo> usable, int numa_node = -1);
    /// The same, and pins the calling thread. A thread that has such a core already keeps it.
    [[nodiscard]] static Result<std::shared_ptr<PollingCore>> enter(
        std::string_view wish, std::vector<CpuInfo> usable, int numa_node = -1);
    /// Returns null unless the calling thread has entered one.
    [[nodiscard]] static std::shared_ptr<PollingCore> of_this_thread();

    PollingCore() = default;
    /// The thread that has entered it gets its former processors back, if it is the calling one. The other
    /// threads get theirs when the process has no core left.
    ~PollingCore();
    PollingCore(const PollingCore&) = delete;
    PollingCore& operator=(const PollingCore&) = delete;

    [[nodiscard]] int cpu() const { return cpu_; }
    /// Claims the processor again, or leaves it to others while this thread sleeps.
    void set_claimed(bool is_claimed);
    /// Whether another polling thread of Fulmar had the processor, or another of its core, at the last claim.
    [[nodiscard]] bool is_shared() const { return is_shared_; }
    /// Returns one line if it is shared, and else nothing.
    [[nodiscard]] std::string warning() const;

  private:
    void move_threads_off(const cpu_set_t& core) const;

    int cpu_ = -1;
    std::vector<int> siblings_;  // includes cpu_
    bool is_named_ = false;
    bool is_shared_ = false;
    CpuClaims claims_;
    cpu_set_t before_{};
    std::optional<pthread_t> entered_by_;
};

/// Returns the processors for the threads and processes that a program starts, if it has reserved a core.
[[nodiscard]] std::optional<cpu_set_t> spare_cpus();
/// Returns those that the program's threads would have if it had reserved none. It may still name them.
[[nodiscard]] cpu_set_t withheld_cpus();

}  // namespace fulmar::pmd_glue
