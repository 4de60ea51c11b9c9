/// A gateway that sends requests to one application, and matches each answer to its request.
///
///     auto teller = fulmar::Requester::open("teller", "bank", argc, argv).value();
///     const auto answer = teller.call("alice 100", 5s);
///
/// Each request ends exactly once: answered, refused, or timed out. The application gets it at most once. The
/// requester survives changes of leader, restarts of its media driver, and pauses of any length. While the
/// application is overloaded, it refuses requests whose answers would come too late.
/// threads: one at a time. A requester allocates only when it holds more requests, or longer ones, than ever
/// before.
/// errors: once error() is set, the open requests time out at once, and new ones are refused.
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/cpu.h"
#include "fulmar/sequencer.h"

namespace fulmar {

/// How a request has ended.
struct Answer {
    /// The ways in which a request can end.
    enum class Outcome : std::uint8_t {
        kAnswered,  ///< The application has replied while it handled the request.
        kRefused,   ///< The request is not in the order and never will be, so it is safe to repeat.
        /// No answer has come in time, or the answer was too long for the log. Check `is_in_order` before you
        /// repeat the request.
        kTimedOut,
    };

    Outcome outcome = Outcome::kRefused;  ///< how this request has ended
    /// Meaningful only with Outcome::kTimedOut. If true, the application has handled the request or will do
    /// so. If false, the request may still enter the order later.
    bool is_in_order = false;
    std::uint64_t index = 0;  ///< the request's index in the order, or 0 if that is not known
    /// The application's answer. For the other outcomes, one line of text that says why there is no answer.
    std::vector<std::byte> bytes{};

    /// The same bytes as text.
    [[nodiscard]] std::string_view text() const { return Sequenced{.bytes = bytes}.text(); }
    /// Whether the application has answered.
    [[nodiscard]] explicit operator bool() const { return outcome == Outcome::kAnswered; }
};

/// How a Requester connects, and what it receives.
struct RequesterOptions {
    ClientOptions driver{};        ///< for the media driver's client
    SequencerOptions sequencer{};  ///< how to reach the members
    /// The gateway's name. A newer gateway of this name ends the older one with EndReason::kFenced.
    std::string name{};
    /// The application that receives the requests. It may be empty if the cluster has only one application.
    std::string application{};
    /// If true, the requester takes the first free name of NAME-0, NAME-1 ..., and fences no other gateway.
    /// That suits programs that run briefly, or in several instances at once.
    bool shares_name = false;
    /// Receives all messages other than answers: published messages, messages from timers, and further or
    /// late replies.
    Gateway::Handler on_message{};
    /// Lets the program interrupt open(), for example after a signal. open() calls this function periodically
    /// while it waits. If the function returns true, open() fails.
    std::function<bool()> gives_up{};

    /// The port of a media driver inside the program, such as `af_xdp:eth1,ip=10.0.1.20/24`, or empty for
    /// none. call() and poll() run that driver. The program must link fulmar-driver, or fulmar-socket-driver
    /// for `udp`. `--fulmar-port` overrides this option.
    std::string port{};
    /// Pins the thread that calls open() to this core, and keeps the program's other threads off it.
    /// `--fulmar-cpu` overrides this option.
    int cpu = kAnyCpu;
    /// How call() and poll() wait: `wake`, `backoff`, `yield` or `spin`. If `cpu` is set, the default is
    /// `spin`. Otherwise it is `backoff` on a DPDK port, and `wake` (sleep until woken) elsewhere.
    /// `--fulmar-idle` overrides this option.
    std::string idle{};
    /// Lets open() start a media driver on a new thread, unless a driver runs in the default directory. The
    /// program must link a driver library. Naming a driver's directory turns this option off.
    bool starts_driver = false;
    Reads reads = Reads::kDefault;  ///< what the members send to this gateway
};

/// Sends requests and receives their answers, as fulmar/requester.h describes.
class Requester {
  public:
    /// A request's content, as text or as bytes. The requester copies it.
    struct Request {
        /// Views a text.
        Request(const std::convertible_to<std::string_view> auto& text)
            : bytes(std::as_bytes(std::span(std::string_view(text)))) {}
        /// Views bytes.
        Request(const std::convertible_to<std::span<const std::byte>> auto& raw) : bytes(raw) {}
        std::span<const std::byte> bytes;  ///< the content
    };
    /// A time limit, given as a std::chrono duration such as `5s`, or as `fulmar::seconds(5)`.
    struct Timeout {
        /// Takes a Duration.
        Timeout(Duration given) : length(given) {}
        /// Takes a std::chrono duration. A negative one counts as 0.
        template <class Chrono, class Unit = typename Chrono::period>
        Timeout(Chrono given) {
            const double ns = static_cast<double>(given.count()) * Unit::num / Unit::den * 1e9;
            length.ns = ns > 0 ? static_cast<std::int64_t>(ns < 1e18 ? ns : 1e18) : 0;
        }
        Duration length;  ///< the limit
    };
    /// Receives a request's outcome. It may call request(), but neither call() nor poll(). If a callback
    /// throws, poll() or call() first serves the other requests, and then rethrows the exception.
    using Callback = std::function<void(const Answer&)>;

    /// Finds the cluster as follow() does: by the cluster file, or by `--members`, `--dir`, `--channel` and
    /// `--credentials-file`. Waits for up to 10 s. arguments() returns the rest of the command line.
    [[nodiscard]] static Result<Requester> open(
        std::string_view name, std::string_view application, int argc, char** argv);
    /// Like the overload above, but starts from `options`. Flags on the command line override them.
    [[nodiscard]] static Result<Requester> open(RequesterOptions options, int argc, char** argv);
    /// Uses only `options`, and reads no cluster file and no flags. Waits for up to `connect_timeout`.
    [[nodiscard]] static Result<Requester> open(RequesterOptions options);

    class Core;
    /// Internal: for Fulmar's own libraries; programs should not use it.
    explicit Requester(std::unique_ptr<Core> core);
    /// Takes over the other's gateway and requests.
    Requester(Requester&& other) noexcept;
    /// Ends this requester as its destructor does, and takes over the other.
    Requester& operator=(Requester&& other) noexcept;
    /// Waits until each open request is in the order, regardless of its timeout, and gives up after 5 s
    /// without progress. No callback of a request is called. Requests that may be lost are reported to
    /// `sequencer.on_error`, or else to stderr.
    ~Requester();

    /// Sends a request and waits for its outcome. The next call() overwrites the result, so copy it to keep
    /// it.
    const Answer& call(Request request, Timeout timeout);
    /// Queues a request. A later poll() sends it, and passes its outcome to the callback.
    /// errors: the request is longer than Gateway::max_length(), Gateway's limits on messages in flight are
    /// reached, or error() is set. The callback is then never called.
    Status request(Request request, Timeout timeout, Callback callback);
    /// Sends, receives, and calls callbacks. If there is no work, it waits for up to `wait`. The wait also
    /// ends when `descriptor`, such as the program's socket or epoll instance, is readable. Returns the
    /// amount of work done. An idle requester need not be polled, unless it has `on_message`.
    int poll(Timeout wait = Duration{}, int descriptor = -1);

    /// The number of requests that have not ended.
    [[nodiscard]] std::size_t open_requests() const;
    /// The words of the command line that were not for the requester, without the program's name.
    [[nodiscard]] const std::vector<std::string>& arguments() const;
    /// Why the requester has ended for good: a newer gateway has its name, an operator has halted it, the
    /// members have purged messages that `on_message` has not received, or the cluster has lost a part of its
    /// order. That loss is EndReason::kOtherHistory, and may have undone even answered requests.
    [[nodiscard]] const std::optional<Error>& error() const;
    /// The cause of error(), for programs to branch on.
    [[nodiscard]] EndReason end_reason() const;

  private:
    std::unique_ptr<Core> core_;
};

}  // namespace fulmar
