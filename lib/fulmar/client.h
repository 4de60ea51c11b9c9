/// The client of a Fulmar or Aeron media driver. It connects through the driver's directory, and makes
/// publications, subscriptions and counters.
/// threads: if the client has its own thread, any thread may call it, and handlers run on the client's
/// thread. In polled mode, only the polling thread may call it. Handlers may use the `async_` functions, but
/// not those that wait.
/// source: Aeron control protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "fulmar/counter.h"
#include "fulmar/counters_reader.h"
#include "fulmar/exclusive_publication.h"
#include "fulmar/image.h"
#include "fulmar/publication.h"
#include "fulmar/result.h"
#include "fulmar/subscription.h"
#include "fulmar/time.h"
#include "layout/arrivals.h"

namespace fulmar {

namespace port {
class MemoryMap;
class Clock;
class Lane;
}  // namespace port

namespace client {
class Conductor;
class Runner;
}  // namespace client

/// A receiver refused one of our publications.
struct PublicationErrorInfo {
    std::int64_t registration_id = 0;               ///< of the publication
    std::int64_t destination_registration_id = -1;  ///< of its destination; -1 if it has none
    std::int32_t session_id = 0;                    ///< of the publication
    std::int32_t stream_id = 0;                     ///< of the publication
    std::int64_t receiver_id = 0;                   ///< identifies the receiver
    std::int64_t group_tag = -1;                    ///< the receiver's group tag; -1 if it has none
    std::string source_address;                     ///< `address:port` of the receiver
    Error error;                                    ///< the receiver's reason
};

/// Receives an image that has become available or unavailable.
using ImageHandler = std::function<void(Image&)>;
/// Receives an error that no call could return.
using ErrorHandler = std::function<void(const Error&)>;
/// Receives a counter's registration id and its counter id.
using CounterHandler = std::function<void(std::int64_t, std::int32_t)>;

/// How a Client connects, and which handlers it calls.
struct ClientOptions {
    /// The driver's directory. Empty: FULMAR_DIR, else AERON_DIR, else /dev/shm/aeron-<user>.
    std::string dir;
    /// Shown by tools beside this client's heartbeat; at most 100 characters.
    std::string name;
    /// How long to wait for the driver's start, for an answer, or for a sign of life.
    Duration driver_timeout = seconds(10);
    Duration keepalive_interval = milliseconds(500);  ///< between the client's signs of life
    /// How long a pointer to an image stays valid after the image has ended.
    Duration resource_linger = seconds(3);
    /// If true, the client runs its own conductor thread. Otherwise the program calls Client::poll().
    bool own_thread = true;
    /// Polled mode: the thread that polls this client polls its driver before it. Both stand still together,
    /// and the driver times nobody out for that. The async_ requests then have no timeout.
    bool has_inline_driver = false;
    /// Longest pause of the conductor's thread between rounds without work, with a driver that rings no
    /// bell. Fulmar's driver wakes the thread.
    Duration idle_max = milliseconds(1);
    /// Touch each page of a log when it is mapped, instead of on first use.
    bool pre_touch = false;

    /// Receives errors, the reason why the client has ended, and warnings about channel keys without effect.
    ErrorHandler on_error;
    ImageHandler on_available_image;  ///< A subscription has got a new publisher.
    /// A subscription has lost a publisher.
    ImageHandler on_unavailable_image;
    /// A counter was added to the driver.
    CounterHandler on_available_counter;
    /// A counter was removed.
    CounterHandler on_unavailable_counter;
    /// A receiver has refused a publication of this client.
    std::function<void(const PublicationErrorInfo&)> on_publication_error;
    /// The client has closed.
    std::function<void()> on_close;
    /// Polled mode: called while a waiting function waits, and must let time pass (an inline driver polls
    /// here, a simulation advances its clock). Default: the wait sleeps, or spins on the caller's ports.
    std::function<void()> on_wait;
    /// Destroying this client or one of its subscriptions calls no handler; only close() does. Set it when
    /// the handlers use the object that owns the client, whose other members may be destroyed first.
    bool quiet_destruction = false;
    /// Internal: for Fulmar's own libraries; programs should not use it. connect() sets it if the driver is
    /// an inline one of this process.
    std::shared_ptr<port::Lane> lane;
};

/// Handlers for one subscription, which replace those of ClientOptions.
struct SubscriptionHandlers {
    /// The subscription has got a new publisher.
    ImageHandler on_available_image;
    /// The subscription has lost a publisher.
    ImageHandler on_unavailable_image;
    /// Destroying this subscription or its client calls neither of these handlers; only close() does. Set it
    /// when the handlers use the object that owns the subscription.
    bool quiet_destruction = false;
};

/// Describes a counter for Client::add_counter().
struct CounterSpec {
    std::int32_t type_id = 0;        ///< the program's number for this kind of counter
    std::span<const std::byte> key;  ///< bytes by which programs find it
    std::string_view label;          ///< the text that tools show
};

/// The memory and the clock that a client uses. Both must outlive it.
struct ClientPorts {
    port::MemoryMap* memory_map = nullptr;  ///< maps the driver's files
    port::Clock* clock = nullptr;           ///< gives the time
};

/// Returns FULMAR_DIR, else AERON_DIR, else /dev/shm/aeron-<user>.  (drivers/client_runtime)
[[nodiscard]] std::string default_directory();

/// A connection to a media driver. Closing or destroying it closes all that it has made, and the remaining
/// handles then answer "closed". Both call the handlers of unavailable images and on_close, unless
/// ClientOptions::quiet_destruction is set.
class Client {
  public:
    /// Connects to a driver, and waits for it for up to `driver_timeout`.
    /// errors: kGeneric if no driver appears in time, or if it has another protocol. The text names the
    /// directory.  (drivers/client_runtime)
    static Result<std::unique_ptr<Client>> connect(ClientOptions options);
    /// Connects through the caller's ports. The client is always polled, regardless of `own_thread`.
    static Result<std::unique_ptr<Client>> connect(ClientOptions options, ClientPorts ports);
    /// Tries once to connect, without waiting.
    /// errors: kResourceTemporarilyUnavailable if another attempt may succeed.
    static Result<std::unique_ptr<Client>> try_connect(ClientOptions options, ClientPorts ports);

    /// Internal: for Fulmar's own libraries; programs should not use it.
    Client(std::shared_ptr<client::Conductor> conductor, std::unique_ptr<client::Runner> runner);
    ~Client();
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    /// In polled mode, handles events, keepalives and timeouts. Call it several times per keepalive interval,
    /// and before the driver's broadcast buffer wraps around. Returns the amount of work done.
    int poll(Instant now);
    /// Like the overload above, and reads the clock itself.
    int poll();

    /// Adds a publication that several threads may share. Like all `add_` functions, it waits for the
    /// driver's answer for up to `driver_timeout`.
    /// errors: the driver's answer, of which kResourceTemporarilyUnavailable is worth a retry. kGeneric after
    /// a timeout, on a closed client, or inside a handler.
    [[nodiscard]] Result<std::unique_ptr<Publication>> add_publication(
        const std::string& channel, std::int32_t stream_id);
    /// Adds a publication with a session of its own. It waits and fails as add_publication() does.
    [[nodiscard]] Result<std::unique_ptr<ExclusivePublication>> add_exclusive_publication(
        const std::string& channel, std::int32_t stream_id);
    /// Adds a subscription. It waits and fails as add_publication() does.
    [[nodiscard]] Result<std::unique_ptr<Subscription>> add_subscription(
        const std::string& channel, std::int32_t stream_id, SubscriptionHandlers handlers = {});
    /// Adds a counter. It waits and fails as add_publication() does.
    [[nodiscard]] Result<std::unique_ptr<Counter>> add_counter(const CounterSpec& spec);
    /// Adds a counter that outlives this client. Adding the same type and registration id again returns the
    /// first.
    [[nodiscard]] Result<std::unique_ptr<Counter>> add_static_counter(
        const CounterSpec& spec, std::int64_t registration_id);
    /// Returns a session id that no publication on this driver uses now.
    [[nodiscard]] Result<std::int32_t> next_available_session_id(std::int32_t stream_id);

    /// Begins add_publication(), and returns an id for find_publication().
    [[nodiscard]] Result<std::int64_t> async_add_publication(
        const std::string& channel, std::int32_t stream_id);
    /// Begins add_exclusive_publication(), and returns an id for find_exclusive_publication().
    [[nodiscard]] Result<std::int64_t> async_add_exclusive_publication(
        const std::string& channel, std::int32_t stream_id);
    /// Begins add_subscription(), and returns an id for find_subscription().
    [[nodiscard]] Result<std::int64_t> async_add_subscription(
        const std::string& channel, std::int32_t stream_id, SubscriptionHandlers handlers = {});
    /// Begins add_counter(), and returns an id for find_counter().
    [[nodiscard]] Result<std::int64_t> async_add_counter(const CounterSpec& spec);
    /// Begins add_static_counter(), and returns an id for find_counter().
    [[nodiscard]] Result<std::int64_t> async_add_static_counter(
        const CounterSpec& spec, std::int64_t registration_id);
    /// Begins next_available_session_id(), and returns an id for find_session_id().
    [[nodiscard]] Result<std::int64_t> async_next_available_session_id(std::int32_t stream_id);

    /// Returns the outcome of async_add_publication(). Like all `find_` functions, it returns null until the
    /// driver has answered, and gives each result or error only once. The client must be polled meanwhile.
    [[nodiscard]] Result<std::unique_ptr<Publication>> find_publication(std::int64_t id);
    /// Returns the outcome of async_add_exclusive_publication(), or null until there is one.
    [[nodiscard]] Result<std::unique_ptr<ExclusivePublication>> find_exclusive_publication(std::int64_t id);
    /// Returns the outcome of async_add_subscription(), or null until there is one.
    [[nodiscard]] Result<std::unique_ptr<Subscription>> find_subscription(std::int64_t id);
    /// Returns the outcome of async_add_counter() or async_add_static_counter(), or null until there is one.
    [[nodiscard]] Result<std::unique_ptr<Counter>> find_counter(std::int64_t id);
    /// Returns the outcome of async_next_available_session_id(), or nothing until there is one.
    [[nodiscard]] Result<std::optional<std::int32_t>> find_session_id(std::int64_t id);
    /// Returns true once the driver has changed a destination, or closed a stream.
    [[nodiscard]] Result<bool> find_operation(std::int64_t id);
    /// Abandons an `async_` request. Whatever the driver still makes for it is removed again.
    void cancel(std::int64_t id);

    /// Checks that the caller may wait, for libraries that wait through this client.
    /// errors: kGeneric inside a handler.
    [[nodiscard]] Status check_may_wait() const;
    /// In polled mode, polls once, runs on_wait and returns true. A client with its own thread does nothing,
    /// and returns false.
    bool wait_step();
    /// Internal: for Fulmar's own libraries; programs should not use it. Writers post here which of thousands
    /// of images have new frames.
    [[nodiscard]] layout::Arrivals arrivals() const;

    /// The id by which the driver knows this client.
    [[nodiscard]] std::int64_t client_id() const;
    /// The driver's directory.
    [[nodiscard]] const std::string& dir() const;
    /// The counters of the driver and all its clients.
    [[nodiscard]] CountersReader counters() const;
    /// Returns an id that neither the driver nor another of its clients uses.
    [[nodiscard]] std::int64_t next_correlation_id();
    /// The time on this client's clock.
    [[nodiscard]] Instant now() const;

    /// True in a forked child, until it polls this client. Closing or destroying an inherited client, or
    /// anything that was made with it, does not affect the parent.
    [[nodiscard]] bool is_inherited() const;
    /// Whether the client was closed, or has ended by itself.
    [[nodiscard]] bool is_closed() const;
    /// Why the client ended by itself; nothing while it runs or when it was closed by its owner.
    [[nodiscard]] std::optional<Error> terminal_error() const;
    /// Closes the client. Its handles then answer "closed", and their logs stay mapped until they are
    /// destroyed. Further calls do nothing.
    void close();

  private:
    friend class Waiter;

    std::shared_ptr<client::Conductor> conductor_;
    std::unique_ptr<client::Runner> runner_;
};

/// Asks the driver that owns `dir` to end; it does if it accepts the token.
/// errors: kGeneric when there is no such driver or its command ring is full.  (drivers/client_runtime)
[[nodiscard]] Status request_driver_termination(
    const std::string& dir, std::span<const std::byte> token = {});

}  // namespace fulmar
