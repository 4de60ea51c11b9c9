#include "pmd_glue/interrupt_thread.h"

#include <future>
#include <rte_alarm.h>
#include <sys/resource.h>
#include <utility>

#include "base/assert.h"

namespace fulmar::pmd_glue {
namespace {

constexpr std::uint64_t kAtOnce_us = 1;
constexpr std::uint64_t kNap_us = 50;
/// A device that interrupts without a pause must not keep the caller waiting.
constexpr int kNapsMax = 100;

struct Errand {
    std::function<void()> call;
    std::promise<void> done;
    long sleeps_before = 0;
    int naps = 0;
};

void set_alarm(std::uint64_t delay_us, rte_eal_alarm_callback callback, Errand& errand) {
    const int set = ::rte_eal_alarm_set(delay_us, callback, &errand);
    FULMAR_ASSERT(set == 0, "alarms work once the device library is started");
}

long sleeps_of_this_thread() {
    rusage usage{};
    (void)::getrusage(RUSAGE_THREAD, &usage);
    return usage.ru_nvcsw;
}

/// The interrupt thread collects events in batches, by descriptor number. If the errand has closed a socket
/// whose event is later in the batch, the next socket that gets this number gets the event too, and the
/// driver blocks the thread in a read of it. The thread sleeps between batches, so the errand ends once it
/// has slept.
void end_errand_after_batch(void* argument) {
    auto& errand = *static_cast<Errand*>(argument);
    if (sleeps_of_this_thread() == errand.sleeps_before && ++errand.naps < kNapsMax) {
        set_alarm(kNap_us, end_errand_after_batch, errand);
    } else {
        errand.done.set_value();
    }
}

void run_errand(void* argument) {
    auto& errand = *static_cast<Errand*>(argument);
    errand.call();
    errand.sleeps_before = sleeps_of_this_thread();
    set_alarm(kNap_us, end_errand_after_batch, errand);
}

}  // namespace

void run_on_interrupt_thread(std::function<void()> call) {
    Errand errand{.call = std::move(call), .done = {}};
    auto done = errand.done.get_future();
    set_alarm(kAtOnce_us, run_errand, errand);
    done.wait();
}

}  // namespace fulmar::pmd_glue
