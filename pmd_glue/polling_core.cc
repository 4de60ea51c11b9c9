#include "pmd_glue/polling_core.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <utility>

namespace fulmar::pmd_glue {
namespace {

thread_local std::weak_ptr<PollingCore> entered_core;

/// What the process's cores have taken from its other threads.
struct Withheld {
    std::mutex mutex;
    int cores = 0;
    cpu_set_t cpus{};
    cpu_set_t polled{};  ///< the processors of its polling threads
    bool had_spare_cpus = false;
    struct Masks {
        cpu_set_t own;
        cpu_set_t given;
    };
    std::map<pid_t, Masks> threads;
};
Withheld withheld;

/// change: returns a thread's new processors for its id and its present ones.
template <class Change>
void change_all_threads(Change&& change) {
    std::error_code unreadable;
    for (std::filesystem::directory_iterator task("/proc/self/task", unreadable), end; task != end;
         task.increment(unreadable)) {
        const auto thread = static_cast<pid_t>(std::strtol(task->path().filename().c_str(), nullptr, 10));
        cpu_set_t allowed;
        if (::sched_getaffinity(thread, sizeof allowed, &allowed) == 0) {
            allowed = change(thread, allowed);
            (void)::sched_setaffinity(thread, sizeof allowed, &allowed);
        }
    }
}

/// Returns nothing if no processor would be left.
std::optional<cpu_set_t> without(cpu_set_t allowed, const cpu_set_t& core) {
    cpu_set_t both;
    CPU_AND(&both, &allowed, &core);
    CPU_XOR(&allowed, &allowed, &both);
    return CPU_COUNT(&allowed) > 0 ? std::optional(allowed) : std::nullopt;
}

/// A new thread would otherwise inherit the processor of the polling thread that starts it. A size
/// of 0 lets it inherit again.
void set_spare_cpus(const cpu_set_t& cpus, std::size_t size = sizeof(cpu_set_t)) {
    pthread_attr_t defaults;
    if (::pthread_getattr_default_np(&defaults) == 0) {
        (void)::pthread_attr_setaffinity_np(&defaults, size, &cpus);
        (void)::pthread_setattr_default_np(&defaults);
        (void)::pthread_attr_destroy(&defaults);
    }
}

Result<int> choose_cpu(std::string_view wish, std::vector<CpuInfo> usable, int numa_node) {
    FULMAR_TRY_VOID(check_cpu_wish(wish));
    PlacementRequest request{.roles = {"polling"}, .cpus = {}, .numa_node = numa_node};
    if (wish == kBestCpuWord) {
        const CpuClaims others;
        for (const CpuInfo& taken : usable) {
            if (others.is_taken(taken.cpu)) {
                for (CpuInfo& each : usable) {
                    each.only_by_name = each.only_by_name || each.core == taken.core;
                }
            }
        }
    } else {
        request.cpus = parse_cpu_list(wish).value();
    }
    FULMAR_TRY(plan, plan_placement(request, usable));
    if (plan.assignments.front().cpu < 0) {
        return fail(ErrorCode::kGeneric,
            "cpu=auto finds no free core beside the one that the system needs, among those that this thread may "
            "use and no other program of Fulmar has: name a processor, or pin no thread");
    }
    return plan.assignments.front().cpu;
}

}  // namespace

Status check_cpu_wish(std::string_view wish) {
    const auto listed = parse_cpu_list(wish);
    if (wish != kBestCpuWord && (!listed || listed->size() != 1)) {
        return fail(ErrorCode::kGeneric,
            "the cpu '" + std::string(wish) + "' is not one processor: write its number, or auto");
    }
    return Done{};
}

std::optional<cpu_set_t> spare_cpus() {
    pthread_attr_t defaults;
    if (::pthread_getattr_default_np(&defaults) != 0) {
        return std::nullopt;
    }
    cpu_set_t cpus;
    // Attributes without an affinity return every bit set.
    const bool is_set =
        ::pthread_attr_getaffinity_np(&defaults, sizeof cpus, &cpus) == 0 && CPU_COUNT(&cpus) < CPU_SETSIZE;
    (void)::pthread_attr_destroy(&defaults);
    return is_set ? std::optional(cpus) : std::nullopt;
}

Result<std::shared_ptr<PollingCore>> PollingCore::reserve(
    std::string_view wish, std::vector<CpuInfo> usable, int numa_node) {
    FULMAR_TRY(cpu, choose_cpu(wish, usable, numa_node));
    auto reserved = std::make_shared<PollingCore>();
    reserved->cpu_ = cpu;
    reserved->is_named_ = wish != kBestCpuWord;
    (void)::sched_getaffinity(0, sizeof reserved->before_, &reserved->before_);
    const int physical = std::ranges::find(usable, cpu, &CpuInfo::cpu)->core;
    cpu_set_t core{};
    for (const CpuInfo& each : usable) {
        if (each.core == physical) {
            CPU_SET(static_cast<std::size_t>(each.cpu), &core);
            reserved->siblings_.push_back(each.cpu);
        }
    }
    reserved->set_claimed(true);
    reserved->move_threads_off(core);
    return reserved;
}

Result<std::shared_ptr<PollingCore>> PollingCore::enter(
    std::string_view wish, std::vector<CpuInfo> usable, int numa_node) {
    if (auto own = of_this_thread()) {
        if (wish == kBestCpuWord || wish == std::to_string(own->cpu_)) {
            return own;
        }
        return fail(ErrorCode::kGeneric, "this thread polls on processor " + std::to_string(own->cpu_) +
                                             " already: name that one, or use another thread");
    }
    FULMAR_TRY(core, reserve(wish, std::move(usable), numa_node));
    core->entered_by_ = ::pthread_self();
    FULMAR_TRY_VOID(pin_this_thread(core->cpu_));
    entered_core = core;
    return core;
}

void PollingCore::set_claimed(bool is_claimed) {
    // Another program's `auto` would choose the processor that this one has chosen.
    if (!is_claimed && is_named_) {
        claims_.release();
    }
    if (entered_by_ && ::pthread_equal(*entered_by_, ::pthread_self()) != 0) {
        const cpu_set_t spare = spare_cpus().value_or(before_);
        is_claimed ? void(pin_this_thread(cpu_)) : void(::sched_setaffinity(0, sizeof spare, &spare));
    }
    is_shared_ = is_claimed && (!claims_.take(cpu_) || std::ranges::any_of(siblings_, [this](int each) {
        return claims_.is_taken(each);
    }));
}

std::shared_ptr<PollingCore> PollingCore::of_this_thread() {
    return entered_core.lock();
}

PollingCore::~PollingCore() {
    if (entered_by_ && ::pthread_equal(*entered_by_, ::pthread_self()) != 0) {
        (void)::sched_setaffinity(0, sizeof before_, &before_);
    }
    const std::scoped_lock lock(withheld.mutex);
    if (cpu_ < 0 || --withheld.cores > 0) {
        return;
    }
    const auto spare = spare_cpus();
    cpu_set_t all = spare.value_or(before_);
    CPU_OR(&all, &all, &withheld.cpus);
    set_spare_cpus(all, withheld.had_spare_cpus ? sizeof all : 0);
    // A thread that has chosen other processors meanwhile keeps those.
    change_all_threads([&](pid_t thread, const cpu_set_t& own) {
        if (const auto known = withheld.threads.find(thread); known != withheld.threads.end()) {
            return CPU_EQUAL(&own, &known->second.given) ? known->second.own : own;
        }
        return spare && CPU_EQUAL(&own, &*spare) ? all : own;
    });
    withheld.threads.clear();
    withheld.cpus = withheld.polled = {};
}

void PollingCore::move_threads_off(const cpu_set_t& core) const {
    const std::scoped_lock lock(withheld.mutex);
    if (++withheld.cores == 1) {
        withheld.had_spare_cpus = spare_cpus().has_value();
    }
    const cpu_set_t usual = spare_cpus().value_or(before_);
    if (const auto spare = without(usual, core)) {
        set_spare_cpus(*spare);
        cpu_set_t taken;
        CPU_AND(&taken, &usual, &core);
        CPU_OR(&withheld.cpus, &withheld.cpus, &taken);
    }
    // A thread that has only this core moves too, as DPDK's own do on a small machine, unless it polls.
    change_all_threads([&](pid_t thread, const cpu_set_t& own) {
        const bool polls = !without(own, withheld.polled);
        const cpu_set_t given = without(own, core).value_or(polls ? own : without(usual, core).value_or(own));
        // A thread that began during a pin has the spare processors, and will get all of them.
        const auto known = withheld.threads.find(thread);
        if (known != withheld.threads.end() && !polls) {
            known->second = {CPU_EQUAL(&own, &known->second.given) ? known->second.own : own, given};
        } else if (withheld.cores == 1) {
            withheld.threads[thread] = {own, given};
        }
        return given;
    });
    CPU_SET(static_cast<std::size_t>(cpu_), &withheld.polled);
}

cpu_set_t withheld_cpus() {
    const std::scoped_lock lock(withheld.mutex);
    return withheld.cpus;
}

std::string PollingCore::warning() const {
    return is_shared_ ? "warning: another thread of Fulmar polls on processor " + std::to_string(cpu_) +
                            " or its core too, so each delays the other: give each its own cpu"
                      : "";
}

}  // namespace fulmar::pmd_glue
