/// The client's side of the control protocol: sends commands, turns events into handles, keeps the client
/// alive in the driver's eyes, and ends everything when one of the two is gone.
///
/// Ownership: the application owns the handles; each keeps this object alive, and this object knows them by
/// address until they are closed. It also keeps what a handle left behind for the resource linger.
/// threads: any, by a lock that is taken unless the client is polled. Handlers run with the lock held (it is
/// recursive), so after a close() no handler of the closed thing runs any more.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/owning_process.h"
#include "client/driver_link.h"
#include "client/heartbeat.h"
#include "client/listeners.h"
#include "client/log_mappings.h"
#include "client/pending.h"
#include "fulmar/client.h"
#include "layout/events.h"
#include "port/clock.h"

namespace fulmar::client {

class Conductor : public std::enable_shared_from_this<Conductor> {
  public:
    /// Requests without an outcome, or with one nobody fetched.
    static constexpr std::size_t kPendingMax = 16 * 1024;
    /// Requests that timed out or were cancelled and may yet be answered.
    static constexpr std::size_t kAbandonedMax = 1024;
    /// Events handled in one poll.
    static constexpr int kEventsPerPollMax = 64;

    /// One attempt. errors: as DriverLink::open.
    static Result<std::shared_ptr<Conductor>> connect(ClientOptions options, ClientPorts ports);
    static Result<std::shared_ptr<Conductor>> connect(
        ClientOptions options, ClientPorts ports, FirstSight& sight);
    /// Tries until there is a driver or driver_timeout has passed; on_wait runs between attempts.
    static Result<std::shared_ptr<Conductor>> await_driver(const ClientOptions& options, ClientPorts ports);
    Conductor(ClientOptions options, ClientPorts ports, DriverLink link);
    ~Conductor();

    int poll(Instant now);
    int poll() { return poll(ports_.clock->now()); }
    void close();
    /// For the destructors of the handles: they close, and call no handler that asked for a quiet
    /// destruction.
    void destroy_client();
    void destroy_subscription(Subscription& subscription);

    // Requests; each answers the id to find the outcome by.
    Result<std::int64_t> add_publication(
        const std::string& channel, std::int32_t stream_id, RequestKind kind);
    Result<std::int64_t> add_subscription(
        const std::string& channel, std::int32_t stream_id, SubscriptionHandlers handlers);
    Result<std::int64_t> add_counter(const CounterSpec& spec);
    Result<std::int64_t> add_static_counter(const CounterSpec& spec, std::int64_t registration_id);
    Result<std::int64_t> request_session_id(std::int32_t stream_id);
    Result<std::int64_t> send_destination(
        layout::CommandType type, std::int64_t resource_id, const std::string& channel);
    Result<std::int64_t> remove_destination_by_id(std::int64_t resource_id, std::int64_t destination_id);
    Status reject_image(const Image& image, std::string_view reason);
    /// Gives an error to on_error, from a thread that polls an image.
    void report_from_poll(const Error& error);

    /// Takes an outcome out; monostate while there is none.
    Result<Outcome> take(std::int64_t id, RequestKind kind);
    /// errors: kGeneric when called from a handler, which must not wait for itself.
    [[nodiscard]] Status check_may_wait();
    /// Polls, or waits for the thread that does, until there is an outcome; never monostate.
    Result<Outcome> await(std::int64_t id, RequestKind kind);
    /// See Client::wait_step.
    bool wait_step();
    void cancel(std::int64_t id);

    // What handles call when they are closed; the second form is for who wants to know when the driver has
    // done it, by the id.
    void remove_publication(PublicationBase& publication, std::uint64_t flags);
    void remove_subscription(Subscription& subscription);
    void remove_counter(Counter& counter);
    Result<std::int64_t> remove_publication_tracked(PublicationBase& publication);
    Result<std::int64_t> remove_subscription_tracked(Subscription& subscription);

    // For waiters.
    /// Returns one that watches nothing yet.
    [[nodiscard]] std::unique_ptr<Waiter::Core> make_waiter() const;
    /// From now on await() sleeps until the driver answers, and does not call on_wait.
    void sleep_in_waits() { sleeps_in_waits_ = true; }
    /// See Listeners::join.
    void join(const void* owner, std::uint64_t seat, Waker waker);
    void leave(const void* owner);
    [[nodiscard]] const Listeners& listeners() const { return listeners_; }
    [[nodiscard]] const std::shared_ptr<wake::Bells>& bells() const { return link_.bells(); }
    /// When poll() has work without an event. threads: any.
    [[nodiscard]] Instant next_timer() const {
        return is_closed() ? Instant::never() : next_timer_.load(std::memory_order_relaxed);
    }

    [[nodiscard]] bool is_closed() const { return closed_.load(std::memory_order_acquire); }
    [[nodiscard]] bool is_inherited() const { return owner_.is_ancestor(); }
    [[nodiscard]] std::optional<Error> terminal_error();
    [[nodiscard]] std::int64_t client_id() const { return client_id_; }
    [[nodiscard]] const ClientOptions& options() const { return options_; }
    [[nodiscard]] layout::Arrivals arrivals() const { return link_.arrivals(); }
    [[nodiscard]] const CountersReader& counters() const { return link_.counters(); }
    [[nodiscard]] std::int64_t next_correlation_id() { return link_.next_correlation_id(); }
    [[nodiscard]] Instant now() const { return ports_.clock->now(); }
    [[nodiscard]] std::int64_t channel_status(std::int32_t counter_id) const;
    [[nodiscard]] std::vector<std::string> local_socket_addresses(std::int32_t channel_status_id) const;

  private:
    struct OpenSubscription {
        Subscription* subscription = nullptr;
        SubscriptionHandlers handlers;
        bool is_muted = false;  ///< its handlers' owner may be half destroyed
    };
    struct Removal {
        layout::CommandType type;
        std::int64_t registration_id;
        std::uint64_t flags;
    };
    struct Lingering {
        std::vector<std::unique_ptr<Image>> images;
        Instant free_after;
    };
    /// The lock, unless nobody else is there.
    class Guard;
    /// Marks that an application's handler runs.
    class HandlerScope;

    // conductor_requests.cc
    template <class Command>
    Result<std::int64_t> request(layout::CommandType type, Command command, Pending pending);
    [[nodiscard]] Status check_may_request(std::string_view channel) const;
    /// False when it was closed before.
    bool forget(PublicationBase& publication);
    bool forget(Subscription& subscription);
    void send_removal(const Removal& removal);
    void retry_removals();
    void abandon(std::int64_t id, RequestKind kind);
    /// The driver answered a request nobody waits for any more: what it made is removed.
    void undo_if_abandoned(std::int64_t correlation_id);

    // conductor_events.cc
    void on_event(const ring::BroadcastMessage& message);
    template <class Event, class Handle>
    void decode_and(std::span<const std::byte> body, Handle&& handle);
    void on_client_timeout(const layout::ClientTimeout& event);
    void on_error(const layout::ErrorEvent& event);
    void on_channel_error(std::int32_t channel_status_id, const std::string& message);
    void on_publication_ready(const layout::PublicationReady& event, RequestKind kind);
    void on_subscription_ready(const layout::SubscriptionReady& event);
    void on_available_image(const layout::AvailableImage& event);
    void retry_images();
    void on_unavailable_image(const layout::UnavailableImage& event);
    void on_operation_success(const layout::OperationSuccess& event);
    void on_counter_ready(const layout::CounterEvent& event);
    void on_static_counter(const layout::CounterEvent& event);
    void on_unavailable_counter(const layout::CounterEvent& event);
    void on_publication_error(const layout::PublicationError& event);
    void on_next_session_id(const layout::NextAvailableSessionId& event);
    [[nodiscard]] Pending* waiting(std::int64_t correlation_id, RequestKind kind);
    [[nodiscard]] Result<PublicationInit> publication_init(
        const layout::PublicationReady& event, const Pending& pending);
    [[nodiscard]] Result<std::unique_ptr<Image>> make_image(const layout::AvailableImage& event);

    // conductor.cc
    int receive_events();
    int on_timer(Instant now);
    void keep_alive(Instant now);
    int time_out_requests(Instant now);
    /// Frees up to `budget` things whose linger is over. True: this round has more to free.
    bool reclaim(Instant now, std::size_t budget);
    void terminate(Error error);
    /// Returns true if the client is inherited, and closes this process's copy of it. The caller must then
    /// touch nothing: the streams are the parent's, and one of its threads may have held the lock at the
    /// fork.
    [[nodiscard]] bool give_up_inherited();
    void close_all();
    /// A subscription that has no handler of its own has the client's, and the client's option decides.
    [[nodiscard]] bool is_quiet(const SubscriptionHandlers& handlers) const {
        return options_.quiet_destruction || (handlers.quiet_destruction && handlers.on_unavailable_image);
    }
    void close_images(std::int64_t subscription_registration_id, Instant now);
    void report(const Error& error);
    void tell_available(const SubscriptionHandlers& handlers, Image& image);
    void tell_unavailable(const SubscriptionHandlers& handlers, Image& image);
    void signal_progress();
    /// Takes an image out of its subscription; null if it is not there.
    Image* remove_image(Subscription& subscription, std::int64_t image_id, Instant now);

    ClientOptions options_;
    ClientPorts ports_;
    DriverLink link_;
    LogMappings logs_;
    std::int64_t client_id_;
    Heartbeat heartbeat_;
    Listeners listeners_;
    base::OwningProcess owner_;
    bool sleeps_in_waits_ = false;
    std::recursive_mutex mutex_;
    int handler_depth_ = 0;

    std::map<std::int64_t, Pending> pending_;
    std::map<std::int64_t, RequestKind> abandoned_;
    std::map<std::int64_t, PublicationBase*> publications_;
    std::map<std::int64_t, OpenSubscription> subscriptions_;
    std::map<std::int64_t, Counter*> counters_;
    std::vector<Removal> unsent_removals_;
    /// The encoded announcements of images that could not be mapped yet, by subscription and image.
    std::map<std::pair<std::int64_t, std::int64_t>, std::vector<std::byte>> unmapped_;
    std::deque<Lingering> lingering_;  ///< the oldest first
    std::set<std::int64_t> retiring_;  ///< subscriptions whose image sets have something to free
    std::int64_t next_retiring_ = 0;   ///< where this round of reclaim() goes on
    bool is_reclaiming_ = false;

    Instant last_poll_;
    bool was_late_ = false;  ///< The last poll came after more than the driver's timeout.
    Instant first_request_ =
        Instant::never();  ///< the driver knows us since then, and expects to hear from us
    Instant next_keepalive_;
    std::atomic<Instant> next_timer_;  // relaxed: other threads only end their sleeps by it
    std::optional<Error> terminal_error_;
    // SYNC(client.closed): release when everything was marked closed, acquire in is_closed.
    std::atomic<bool> closed_{false};
    // SYNC(client.progress): release after an outcome was stored, acquire by who waits for one.
    std::atomic<std::uint32_t> progress_{0};
};

}  // namespace fulmar::client
