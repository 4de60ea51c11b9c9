/// A gateway that sends requests to one application, and gives each its answer.
///
///     auto teller = fulmar::Requester::open("teller", "bank", argc, argv).value();
///     const auto answer = teller.call("alice 100", 5s);
///
/// Each request ends exactly once: answered, refused, or timed out. The application gets it at most once.
/// The requester outlasts changes of leader, restarts of its media driver, and pauses of any length.
/// threads: one at a time. It allocates only when it holds more requests, or longer ones, than ever before.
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
    enum class Outcome : std::uint8_t {
        kAnswered,  ///< The application has sent this to the gateway while it handled the request.
        kRefused,   ///< The request is not in the order and never will be, so it is safe to repeat.
        /// No answer has come, or it was too long for the log. See `is_in_order`, and do not repeat the
        /// request blindly.
        kTimedOut,
    };

    Outcome outcome = Outcome::kRefused;
    /// After a timeout: if true, the application handles the request or has done so. If false, the request
    /// may still enter the order.
    bool is_in_order = false;
    std::uint64_t index = 0;  ///< the request's index in the order, or 0 if that is not known
    /// The application's answer. Otherwise it is one line that says why there is none.
    std::vector<std::byte> bytes{};

    [[nodiscard]] std::string_view text() const { return Sequenced{.bytes = bytes}.text(); }
    [[nodiscard]] explicit operator bool() const { return outcome == Outcome::kAnswered; }
};

struct RequesterOptions {
    ClientOptions driver{};
    SequencerOptions sequencer{};
    /// The gateway's name. A newer gateway of this name ends the older one with EndReason::kFenced.
    std::string name{};
    /// It may be empty if the cluster has only one application.
    std::string application{};
    /// If true, the name is the first of NAME-0, NAME-1 ... that it finds free, and nobody is fenced. That
    /// suits programs that run briefly, or several times at once.
    bool shares_name = false;
    /// Receives what is no answer: published messages, what timers send, and further or late replies.
    Gateway::Handler on_message{};
    /// open() asks this now and then, and fails if it returns true, as after a signal.
    std::function<bool()> gives_up{};

    /// With a port such as `af_xdp:eth1,ip=10.0.1.20/24`, the driver runs inside, and call() and poll() poll
    /// it. The program must link fulmar-driver, or fulmar-socket-driver for `udp`. `--fulmar-port` replaces
    /// it.
    std::string port{};
    /// Pins the thread that calls open(), and keeps the program's others off its core. `--fulmar-cpu`
    /// replaces it.
    int cpu = kAnyCpu;
    /// How call() and poll() wait: `wake`, `backoff`, `yield` or `spin`. By default they spin with a `cpu`,
    /// back off on a DPDK port, and otherwise sleep until they are woken. `--fulmar-idle` replaces it.
    std::string idle{};
    /// If no directory is named and no driver runs in the default one, open() starts a driver with a thread
    /// of its own. That needs a program which links one.
    bool starts_driver = false;
};

class Requester {
  public:
    /// Text or bytes. The requester copies them.
    struct Request {
        Request(const std::convertible_to<std::string_view> auto& text)
            : bytes(std::as_bytes(std::span(std::string_view(text)))) {}
        Request(const std::convertible_to<std::span<const std::byte>> auto& raw) : bytes(raw) {}
        std::span<const std::byte> bytes;
    };
    /// Such as `5s` or `fulmar::seconds(5)`.
    struct Timeout {
        Timeout(Duration given) : length(given) {}
        template <class Chrono, class Unit = typename Chrono::period>
        Timeout(Chrono given) {
            const double ns = static_cast<double>(given.count()) * Unit::num / Unit::den * 1e9;
            length.ns = ns > 0 ? static_cast<std::int64_t>(ns < 1e18 ? ns : 1e18) : 0;
        }
        Duration length;
    };
    /// It may call request(), but neither call() nor poll(). What it throws comes out of poll() or call(),
    /// after the other requests have been served.
    using Callback = std::function<void(const Answer&)>;

    /// Finds the cluster as follow() does: by its file, or by `--members`, `--dir`, `--channel` and
    /// `--credentials-file`. arguments() has the rest of the command line. It waits for up to 10 s.
    [[nodiscard]] static Result<Requester> open(
        std::string_view name, std::string_view application, int argc, char** argv);
    /// The same, and the command line fills in the options that it names.
    [[nodiscard]] static Result<Requester> open(RequesterOptions options, int argc, char** argv);
    /// Reads no file and no flags. It waits for up to `connect_timeout`.
    [[nodiscard]] static Result<Requester> open(RequesterOptions options);

    class Core;
    explicit Requester(std::unique_ptr<Core> core);
    Requester(Requester&& other) noexcept;
    Requester& operator=(Requester&& other) noexcept;
    /// Waits until each open request is in the order, whatever its timeout is, and gives up after 5 s without
    /// progress. It calls none of their callbacks. If some may be lost, it tells `sequencer.on_error`, or
    /// else stderr.
    ~Requester();

    /// Sends a request and waits for its end. The next call() overwrites the result, so copy it to keep it.
    const Answer& call(Request request, Timeout timeout);
    /// Takes a request. A later poll() sends it, and gives its end to the callback.
    /// errors: the request is refused at once, and the callback is not called. It is longer than
    /// Gateway::max_length(), the limits of Gateway on messages in flight are reached, or error() is set.
    Status request(Request request, Timeout timeout, Callback callback);
    /// Sends, receives, and calls callbacks. Without work it waits for some, up to `wait`. Returns the amount
    /// of work done. An idle requester need not be polled, unless it has `on_message`.
    /// The wait also ends when `descriptor` is readable, such as the program's socket or its epoll instance.
    int poll(Timeout wait = Duration{}, int descriptor = -1);

    /// The number of requests that have not ended.
    [[nodiscard]] std::size_t open_requests() const;
    /// The words of the command line that were not for the requester, without the program's name.
    [[nodiscard]] const std::vector<std::string>& arguments() const;
    /// Why it has ended for good: a newer gateway has its name, an operator has halted it, or the cluster has
    /// lost a part of its order or purged what `on_message` has missed. After EndReason::kOtherHistory even
    /// answered requests may be undone.
    [[nodiscard]] const std::optional<Error>& error() const;
    [[nodiscard]] EndReason end_reason() const;

  private:
    std::unique_ptr<Core> core_;
};

}  // namespace fulmar
