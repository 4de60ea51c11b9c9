// A Requester on this machine: it connects to the media driver, also after that has restarted, and sleeps.
#include "fulmar/requester.h"

#include <algorithm>
#include <poll.h>
#include <utility>

#include "base/finally.h"
#include "base/owning_process.h"
#include "client/inherited.h"
#include "drivers/client_runtime/private_driver.h"
#include "drivers/memory_map/system_clock.h"
#include "drivers/output/output.h"
#include "drivers/sequencer_runtime/connection_flags.h"
#include "drivers/sequencer_runtime/lasting_client.h"
#include "sequencer/client/gateway/lasting_gateway.h"

namespace fulmar {

namespace {

void print_error(const Error& error) {
    drivers::print_error_line(error.message);
}

}  // namespace

class Requester::Core {
  public:
    Core(RequesterOptions options, drivers::Sealing sealing, std::unique_ptr<MediaDriver> own_driver)
        : own_driver_(std::move(own_driver)),
          client_(options.driver, std::move(sealing)),
          sequencer_(options.sequencer),
          gateway_(std::move(options)) {}

    static Result<Requester> open(
        RequesterOptions options, drivers::Sealing sealing, const drivers::PollingWishes& wishes) {
        if (options.driver.name.empty()) {
            options.driver.name = options.name.substr(0, 100);
        }
        const auto gives_up = options.gives_up;
        const std::string party = "gateway " + options.name;
        const ErrorHandler tell = options.sequencer.on_error ? options.sequencer.on_error : print_error;
        std::unique_ptr<MediaDriver> own_driver;
        if (options.starts_driver && !wishes.has_port() && !options.driver.has_inline_driver &&
            drivers::lacks_driver(options.driver.dir, sealing)) {
            FULMAR_TRY(started, drivers::linked_driver()->start(drivers::own_driver_options(sealing), false));
            own_driver = std::move(started);
            options.driver.dir = own_driver->dir();
        }
        auto core = std::make_unique<Core>(std::move(options), std::move(sealing), std::move(own_driver));
        FULMAR_TRY_VOID(core->client_.place(wishes, party, tell));
        FULMAR_TRY_VOID(core->await_opening(gives_up));
        return Requester(std::move(core));
    }

    [[nodiscard]] Client& client() const { return *client_.get(); }
    [[nodiscard]] bool has_client() const { return client_.get() != nullptr; }
    [[nodiscard]] const sequencer::LastingGateway& gateway() const { return gateway_; }

    Status await_opening(const std::function<bool()>& gives_up) {
        const Instant deadline = after(sequencer_.connect_timeout);
        while (!gateway_.has_opened()) {
            (void)poll(earlier(deadline, now() + kDriverLook), [this](int) { return gateway_.has_opened(); });
            if (gateway_.error()) {
                return Unexpected{*gateway_.error()};
            }
            if (driver_failure_ && (now() >= deadline || !drivers::is_worth_waiting(*driver_failure_))) {
                return Unexpected{*driver_failure_};
            }
            if (gives_up && gives_up()) {
                return fail(ErrorCode::kGeneric, "interrupted before the gateway had opened");
            }
            if (!gateway_.has_opened() && now() >= deadline) {
                const std::string no_link = has_client() ? drivers::why_no_link(client()) : "";
                return fail(ErrorCode::kGeneric, no_link.empty() ? gateway_.why_closed() : no_link);
            }
        }
        return Done{};
    }

    Status request(std::span<const std::byte> bytes, Duration timeout, Callback callback) {
        return gateway_.request(bytes,
            timeout > Duration{} ? after(timeout) : sequencer::OpenRequests::kAtOnce, std::move(callback));
    }

    const Answer& call(std::span<const std::byte> bytes, Duration timeout) {
        // A call that an exception has left may end during a later one.
        const auto keep = [this, number = is_polling_ ? 0 : ++calls_](const Answer& answer) {
            if (number == calls_) {
                result_ = answer;
                calls_ended_ = number;
            }
        };
        const Status taken =
            is_polling_ ? fail(ErrorCode::kGeneric, "a callback cannot wait in call(): use request()")
                        : request(bytes, timeout, keep);
        if (!taken) {
            const auto why = std::as_bytes(std::span(taken.error().message));
            refusal_.bytes.assign(why.begin(), why.end());
            return refusal_;
        }
        (void)poll(Instant::never(), [this](int) { return calls_ended_ == calls_; });
        return result_;
    }

    int poll(Duration wait, int descriptor) {
        client_.waiter().watch(descriptor);
        const base::Finally forget([&] { client_.waiter().forget(descriptor); });
        return poll(after(wait), [descriptor](int work) {
            pollfd input{descriptor, POLLIN, 0};
            return work > 0 || (descriptor >= 0 && ::poll(&input, 1, 0) > 0);
        });
    }

    /// Waits while requests keep entering the order, and reports those that have not.
    void deliver() {
        if (is_polling_ || (!has_client() && owner_.is_ancestor())) {
            return;
        }
        const auto step = [this] {
            return poll(after(kDriverLook), [](int work) { return work > 0; }), now();
        };
        if (const std::string line = gateway_.deliver(now(), kDeliveryTimeout, step); !line.empty()) {
            sequencer_.on_error ? sequencer_.on_error({ErrorCode::kGeneric, line})
                                : drivers::print_error_line(line);
        }
    }

    std::vector<std::string> arguments;

  private:
    static constexpr Duration kDeliveryTimeout = seconds(5);
    static constexpr Duration kDriverLook = milliseconds(50);

    [[nodiscard]] Instant now() { return clock_.now(); }
    [[nodiscard]] Instant after(Duration length) {
        const Instant begin = now();
        return begin + std::clamp(length, Duration{}, seconds(INT32_MAX));
    }

    /// Polls until is_done(work), the deadline, or the requester's end. Returns the work done.
    template <class IsDone>
    int poll(Instant deadline, IsDone&& is_done) {
        if (is_polling_) {
            return 0;
        }
        for (int work = 0;;) {
            const Instant begin = now();
            const int done = poll_once(begin);
            work += done;
            if (is_done(work) || begin >= deadline || gateway_.error()) {
                client_.idle(1);
                return work;
            }
            client_.idle(done + std::exchange(driver_work_, 0), earlier(deadline, gateway_.next_due(begin)));
        }
    }

    int poll_once(Instant now) {
        if (!gateway_.has_client() && now >= look_at_) {
            look_at_ = now + kDriverLook;
            const Status connected = connect();
            driver_failure_ = connected ? std::nullopt : std::optional(connected.error());
        }
        is_polling_ = true;
        const base::Finally leave([this] { is_polling_ = false; });
        driver_work_ = client_.poll(now);
        const int work = gateway_.poll(now);
        if (work > 0) {
            client_.flush(now);
        }
        return work;
    }

    Status connect() {
        sequencer_.members = gateway_.members();
        FULMAR_TRY(channel, client_.connect_for(sequencer_));
        gateway_.use(client(), std::move(channel));
        return Done{};
    }

    base::OwningProcess owner_;
    drivers::SystemClock clock_;
    std::unique_ptr<MediaDriver> own_driver_;  // with a thread, for RequesterOptions::starts_driver
    drivers::LastingClient client_;
    SequencerOptions sequencer_;
    sequencer::LastingGateway gateway_;
    std::optional<Error> driver_failure_;
    Instant look_at_{};
    bool is_polling_ = false;
    int driver_work_ = 0;  // It keeps the thread awake, and ends no wait.
    std::uint64_t calls_ = 0;
    std::uint64_t calls_ended_ = 0;
    Answer result_;
    Answer refusal_;
};

Result<Requester> Requester::open(RequesterOptions options) {
    const auto wishes = drivers::PollingWishes::of(options.port, options.cpu, options.idle);
    return Core::open(std::move(options), drivers::Sealing::of(), wishes);
}

Result<Requester> Requester::open(RequesterOptions options, int argc, char** argv) {
    drivers::ConnectionFlags flags;
    drivers::PollingWishes wishes;
    FULMAR_TRY(arguments, flags.take_from(argc, argv, wishes.flags()));
    if (!flags.members && !flags.cluster && !options.sequencer.members.empty()) {
        flags.members = options.sequencer.members;
    }
    FULMAR_TRY_VOID(flags.find());
    if (flags.dir && wishes.has_port()) {
        return fail(
            ErrorCode::kGeneric, "--dir names a running driver, and --fulmar-port starts one: remove either");
    }
    const drivers::ClusterFile file = flags.file.value_or(drivers::ClusterFile{});
    const auto usual = drivers::PollingWishes::of(options.port, options.cpu, options.idle);
    wishes.port = wishes.port ? wishes.port : file.port.empty() || flags.dir ? usual.port : file.port;
    wishes.cpu = wishes.cpu ? wishes.cpu : file.cpu.empty() ? usual.cpu : file.cpu;
    wishes.idle = wishes.idle ? wishes.idle : usual.idle;
    if (flags.file && wishes.has_port()) {
        flags.file->driver_dir.clear();  // It is that of another driver.
    }
    FULMAR_TRY_VOID(flags.apply(options.driver, options.sequencer));
    FULMAR_TRY(requester, Core::open(std::move(options), flags.sealing(), wishes));
    requester.core_->arguments = std::move(arguments);
    return requester;
}

Result<Requester> Requester::open(
    std::string_view name, std::string_view application, int argc, char** argv) {
    return open({.name = std::string(name), .application = std::string(application)}, argc, argv);
}

Requester::Requester(std::unique_ptr<Core> core) : core_(std::move(core)) {}
Requester::Requester(Requester&& other) noexcept = default;
Requester& Requester::operator=(Requester&& other) noexcept {
    const Requester former(std::exchange(core_, std::move(other.core_)));
    return *this;
}
Requester::~Requester() {
    if (core_ && core_->has_client()) {
        client::leave_if_inherited(core_);
    }
    try {
        if (core_) {
            core_->deliver();
        }
    } catch (...) {  // NOLINT(bugprone-empty-catch): a user's callback must not end the process from here
    }
}

const Answer& Requester::call(Request request, Timeout timeout) {
    return core_->call(request.bytes, timeout.length);
}
Status Requester::request(Request request, Timeout timeout, Callback callback) {
    return core_->request(request.bytes, timeout.length, std::move(callback));
}
int Requester::poll(Timeout wait, int descriptor) {
    return core_->poll(wait.length, descriptor);
}
std::size_t Requester::open_requests() const {
    return core_->gateway().open_requests();
}
const std::vector<std::string>& Requester::arguments() const {
    return core_->arguments;
}
const std::optional<Error>& Requester::error() const {
    return core_->gateway().error();
}
EndReason Requester::end_reason() const {
    return core_->gateway().end_reason();
}

}  // namespace fulmar
