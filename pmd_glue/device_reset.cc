#include "pmd_glue/device_reset.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <pthread.h>
#include <rte_ethdev.h>
#include <rte_lcore.h>
#include <rte_timer.h>
#include <utility>

#include "base/assert.h"
#include "pmd_glue/adoption.h"
#include "pmd_glue/eal.h"
#include "pmd_glue/signal_scope.h"

namespace fulmar::pmd_glue {
namespace {

constexpr auto kTimerInterval = std::chrono::seconds(1);
constexpr auto kPauseMin = std::chrono::milliseconds(100);
constexpr auto kPauseMax = std::chrono::milliseconds(10'000);

/// Drivers put their timers on the list of whichever thread started the device: the one that opened it, or
/// ours after a reset. A program that has started DPDK runs the main thread's list itself.
void run_timers() {
    constexpr std::uint32_t kUsualLists = 0;  // source: rte_timer.c, default_data_id
    std::array<unsigned, 2> threads{::rte_lcore_id(), ::rte_get_main_lcore()};
    ::rte_timer_alt_manage(kUsualLists, threads.data(), is_eal_adopted() ? 1 : 2,
        [](rte_timer* timer) { timer->f(timer, timer->arg); });
}

int on_event(std::uint16_t /*port_id*/, rte_eth_event_type /*event*/, void* reset, void* /*more*/) {
    static_cast<DeviceReset*>(reset)->ask();
    return 0;
}

}  // namespace

DeviceReset::DeviceReset(std::uint16_t port_id, std::uint16_t queues, Steps steps)
    : port_id_(port_id), all_queues_(~std::uint64_t{0} >> (kQueuesMax - queues)), steps_(std::move(steps)) {
    const int registered =
        ::rte_eth_dev_callback_register(port_id_, RTE_ETH_EVENT_INTR_RESET, on_event, this);
    FULMAR_ASSERT(registered == 0, "the port exists");
    const AllSignalsBlocked quiet;
    thread_ = std::thread([this] { run(); });
}

DeviceReset::~DeviceReset() {
    {
        const std::lock_guard lock(mutex_);
        is_over_ = true;
    }
    changed_.notify_one();
    thread_.join();
    while (::rte_eth_dev_callback_unregister(port_id_, RTE_ETH_EVENT_INTR_RESET, on_event, this) == -EAGAIN) {
        std::this_thread::yield();  // an event is being told
    }
}

bool DeviceReset::may_poll(std::uint16_t queue) {
    // SYNC(device_reset.away): acquire; pairs with reset(). The device is as the reset has left it.
    if (!is_away_.load(std::memory_order_acquire)) [[likely]] {
        return true;
    }
    const std::lock_guard lock(mutex_);
    if (!is_away_.load(std::memory_order_relaxed)) {  // relaxed: the mutex orders it
        return true;
    }
    stopped_ |= std::uint64_t{1} << queue;
    changed_.notify_one();
    return false;
}

std::string DeviceReset::trouble() const {
    const std::lock_guard lock(mutex_);
    return trouble_;
}

void DeviceReset::ask() {
    const std::lock_guard lock(mutex_);
    is_asked_ = true;
    if (!is_away_.load(std::memory_order_relaxed)) {
        stopped_ = 0;
        is_away_.store(true, std::memory_order_relaxed);  // relaxed: the mutex orders what it stands for
        count_.fetch_add(1, std::memory_order_relaxed);
    }
}

void DeviceReset::run() {
    (void)::pthread_setname_np(::pthread_self(), "fulmar-reset");
    const bool runs_timers = steps_.runs_timers && adopt_data_thread();
    std::unique_lock lock(mutex_);
    const auto is_wanted = [this] { return is_over_ || (is_asked_ && stopped_ == all_queues_); };
    while (!is_over_) {
        if (!runs_timers) {
            changed_.wait(lock, is_wanted);
        } else if (!changed_.wait_for(lock, kTimerInterval, is_wanted)) {
            lock.unlock();  // a timer may ask for a reset
            run_timers();
            lock.lock();
            continue;
        }
        if (!is_over_) {
            reset(lock);
        }
    }
}

/// Until it works. A device whose host is starting refuses for a while.
void DeviceReset::reset(std::unique_lock<std::mutex>& lock) {
    for (auto pause = kPauseMin; !is_over_; pause = std::min(2 * pause, kPauseMax)) {
        lock.unlock();
        Status done = steps_.take_apart();
        lock.lock();
        if (done) {
            is_asked_ = false;  // what the device asked for until now, it has got
            lock.unlock();
            done = steps_.set_up();
            lock.lock();
        }
        trouble_ = done ? std::string() : done.error().message;
        if (done && !is_asked_) {
            // SYNC(device_reset.away): release; pairs with may_poll().
            is_away_.store(false, std::memory_order_release);
            return;
        }
        changed_.wait_for(lock, pause, [this] { return is_over_; });
    }
}

}  // namespace fulmar::pmd_glue
