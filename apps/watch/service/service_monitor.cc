#include "apps/watch/service/service_monitor.h"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <stop_token>
#include <thread>
#include <utility>

#include "apps/watch/monitor.h"
#include "apps/watch/service/polled_line.h"
#include "cluster_member/member_counters.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::watch {
namespace {

constexpr Duration kRefreshPause = seconds(1);
/// Questions then take at most a fifth of the time.
constexpr int kPausePerBusyTime = 4;
constexpr Duration kWantedFor = seconds(10);
constexpr Duration kFirstViewWait = milliseconds(1500);

Instant monitor_time() {
    return drivers::SystemClock().now();
}

bool has_living_member(const DriverView& driver) {
    bool has_member = false;
    if (const std::int64_t age = driver.heartbeat_age_ms(); age >= 0 && age <= kDriverSilenceMax) {
        driver.counters().for_each([&has_member](const observe::CounterView& counter) {
            has_member = has_member || counter.type_id == cluster::counter_type::kLogWritten;
        });
    }
    return has_member;
}

/// The member's counters have its verdict too.  why: a clause that says why the member's answers are missing.
ServiceView view_by_counters(const DriverView& driver, const std::string& why) {
    const std::optional<health::Verdict> verdict = verdict_at(look_at(driver));
    if (!verdict) {
        return {.verdict = verdict_of_silence(operator_client::no_member_in(driver.dir()).message)};
    }
    return {.verdict = *verdict,
        .reader = {.dir = driver.dir()},
        .note = "this is only the verdict in the member's counters, because " + why};
}

/// Makes one view after another, and keeps its line between them. It opens a new line after a failure.
class ViewMaker {
  public:
    ViewMaker(std::string dir, std::stop_token stop)
        : local_{.dir = std::move(dir)}, stop_(std::move(stop)) {}
    ViewMaker(const ViewMaker&) = delete;
    ViewMaker& operator=(const ViewMaker&) = delete;

    /// A failure must not end the member in whose process this runs.
    [[nodiscard]] ServiceView make() {
        std::string failure;
        bool is_silence = false;
        try {
            CallResult<ServiceView> view = ask();
            if (view) {
                return *std::move(view);
            }
            failure = view.error().message;
            is_silence = has_failed_by(view, operator_client::CallCause::kSilence);
        } catch (const std::exception& error) {
            failure = error.what();
        }
        line_.reset();
        // A reader that lacks rights or memory knows nothing against the service.
        const auto driver = DriverView::open(local_.dir);
        return is_silence || !driver ? ServiceView{.verdict = verdict_of_silence(failure)}
                                     : view_by_counters(*driver, "it cannot be asked: " + failure);
    }

    /// Waits until the next view is due.
    void rest() {
        if (line_ == nullptr) {
            std::mutex mutex;
            std::unique_lock lock(mutex);
            std::condition_variable_any().wait_for(
                lock, stop_, std::chrono::nanoseconds(kRefreshPause.ns), [] { return false; });
        } else if (!line_->pause(std::max(kRefreshPause, line_->take_busy_time() * kPausePerBusyTime))) {
            line_.reset();
        }
    }

  private:
    [[nodiscard]] CallResult<ServiceView> ask() {
        if (line_ == nullptr) {
            FULMAR_TRY(line, PolledLine::open(local_.dir, stop_));
            line_ = std::move(line);
            rate_.last.reset();
            FULMAR_TRY(own, line_->status());
            local_.id = own->get<"memberId">();
        }
        return view_service(*line_, rate_, &local_);
    }

    LocalMember local_;
    const std::stop_token stop_;
    std::unique_ptr<PolledLine> line_;
    RateMeter rate_{[this](Duration length) { return line_->pause(length); }};
};

}  // namespace

class ServiceMonitor::Core {
  public:
    explicit Core(std::string dir) : dir_(std::move(dir)) {}

    std::optional<ServiceView> look() {
        const auto driver = DriverView::open(dir_);
        if (!driver || !has_living_member(*driver)) {
            return std::nullopt;
        }
        std::unique_lock lock(mutex_);
        const Instant now = monitor_time();
        // Other pages wait behind this one, so all callers share one wait for the first view.
        first_view_by_ = now < wanted_until_ ? first_view_by_ : now + kFirstViewWait;
        wanted_until_ = now + kWantedFor;
        if (!thread_.joinable()) {
            thread_ = drivers::start_thread<std::jthread>([this](const std::stop_token& stop) { run(stop); });
        }
        has_changed_.notify_all();
        if (!has_changed_.wait_for(lock, std::chrono::nanoseconds((first_view_by_ - now).ns),
                [this] { return view_.has_value(); })) {
            return view_by_counters(*driver, "it has not answered yet");
        }
        std::optional<ServiceView> view = view_;
        if (view) {
            view->age = monitor_time() - viewed_at_;
        }
        return view;
    }

  private:
    [[nodiscard]] bool is_wanted() const { return monitor_time() < wanted_until_; }

    void run(const std::stop_token& stop) {
        std::optional<ViewMaker> maker;
        while (!stop.stop_requested()) {
            if (std::unique_lock lock(mutex_); !is_wanted()) {
                view_.reset();
                maker.reset();
                has_changed_.wait(lock, stop, [this] { return is_wanted(); });
                continue;
            }
            if (!maker) {
                maker.emplace(dir_, stop);
            }
            const Instant began = monitor_time();
            publish(maker->make(), began);
            maker->rest();
        }
    }

    /// A view is as old as its first answer.
    void publish(ServiceView view, Instant began) {
        const std::lock_guard lock(mutex_);
        viewed_at_ = view.member ? began : monitor_time();
        view_ = std::move(view);
        has_changed_.notify_all();
    }

    const std::string dir_;
    std::mutex mutex_;
    std::condition_variable_any has_changed_;
    Instant wanted_until_;
    Instant first_view_by_;
    std::optional<ServiceView> view_;  // It is empty while the thread does not keep it recent.
    Instant viewed_at_;
    std::jthread thread_;  // It comes last, so that it ends before anything that it uses.
};

ServiceMonitor::ServiceMonitor(std::string dir) : core_(std::make_unique<Core>(std::move(dir))) {}
ServiceMonitor::~ServiceMonitor() = default;

std::optional<ServiceView> ServiceMonitor::look() {
    return core_->look();
}

}  // namespace fulmar::watch
