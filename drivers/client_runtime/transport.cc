#include "fulmar/transport.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "drivers/client_runtime/linked_driver.h"
#include "drivers/client_runtime/polling_thread.h"
#include "fulmar/waiter.h"

namespace fulmar {

class Transport::Core {
  public:
    static Result<Transport> open(
        TransportOptions options, drivers::PollingWishes wishes, std::vector<std::string> arguments) {
        const ErrorHandler tell = options.on_error ? std::move(options.on_error) : [](const Error& error) {
            (void)std::fprintf(stderr, "fulmar: %s\n", error.message.c_str());
        };
        if (!wishes.has_port() && !drivers::is_driver_named(options.dir) &&
            drivers::linked_driver() != nullptr && !drivers::probe_driver({})) {
            wishes.port = "udp";
        }
        if (!wishes.has_port() && !options.settings.empty()) {
            tell({ErrorCode::kGeneric,
                "unused setting: " + options.settings.front() + ": the driver runs in another process"});
        }
        wishes.settings = std::move(options.settings);
        wishes.drains = true;
        auto core = std::make_unique<Core>();
        core->arguments_ = std::move(arguments);
        ClientOptions client{.dir = std::move(options.dir),
            .name = program_invocation_short_name,
            .on_error = tell,
            .quiet_destruction = true};
        client.name.resize(std::min(client.name.size(), kNameMax));
        FULMAR_TRY_VOID(core->connect(wishes, std::move(client), tell));
        return Transport(std::move(core));
    }

    [[gnu::always_inline]] int poll(Instant now) {
        if (is_in_handler_) [[unlikely]] {
            return 0;
        }
        work_ = driver_ != nullptr ? driver_->poll(now) : 0;
        int frames = 0;
        {
            const InHandler scope(is_in_handler_);
            for (Reader* reader = readers_.get(); reader != nullptr; reader = reader->next.get()) {
                frames += reader->poll();
            }
        }
        if (frames > 0) {
            flush();
        }
        if (now >= client_due_) [[unlikely]] {
            poll_client(now);
        }
        return frames;
    }

    /// Polls until is_done(frames), the deadline, or the client's end.
    template <class IsDone>
    void wait(Duration length, IsDone&& is_done) {
        Instant now = client_->now();
        const Instant deadline = now + std::clamp(length, Duration{}, seconds(INT32_MAX));
        for (;; now = client_->now()) {
            // A sleeper must have looked at everything.
            client_due_ = thread_.sleeps() ? now : client_due_;
            const int frames = is_in_handler_ ? poll_beneath_handler(now) : poll(now);
            if (is_done(frames) || now >= deadline || client_->is_closed()) {
                return thread_.idle(1, waiter_, deadline);
            }
            thread_.idle(frames + work_, waiter_, deadline);
        }
    }

    void flush() {
        if (driver_ != nullptr) {
            (void)driver_->flush();
        }
    }

  private:
    friend class Transport;

    static constexpr std::size_t kNameMax = 100;
    /// New images and the client's timers can wait so long.
    static constexpr Duration kClientInterval = microseconds(50);

    struct InHandler {
        explicit InHandler(bool& flag) : is_set(flag) { is_set = true; }
        ~InHandler() { is_set = false; }
        InHandler(const InHandler&) = delete;
        InHandler& operator=(const InHandler&) = delete;
        bool& is_set;
    };

    Status connect(const drivers::PollingWishes& wishes, ClientOptions options, const ErrorHandler& tell) {
        FULMAR_TRY_VOID(thread_.start(wishes, options, tell));
        driver_ = thread_.driver();
        client_due_ = driver_ != nullptr ? Instant{} : Instant::never();
        const std::string party = "program " + options.name;
        FULMAR_TRY(connected, Client::connect(std::move(options)));
        client_ = std::move(connected);
        thread_.watch(*client_, waiter_);
        FULMAR_TRY(counter, thread_.show(*client_, party));
        placement_ = std::move(counter);
        return Done{};
    }
    [[gnu::noinline]] void poll_client(Instant now) {
        client_due_ = driver_ != nullptr ? now + kClientInterval : Instant::never();
        work_ += driver_ != nullptr ? client_->poll(now) : 0;
    }
    int poll_beneath_handler(Instant now) {
        work_ = thread_.poll(now);
        poll_client(now);
        return 0;
    }

    drivers::PollingThread thread_;  // Its driver ends last.
    std::unique_ptr<Client> client_;
    std::unique_ptr<Reader> readers_;
    std::vector<std::unique_ptr<ExclusivePublication>> publications_;
    std::vector<std::string> arguments_;
    std::unique_ptr<Counter> placement_;
    Waiter waiter_;
    MediaDriver* driver_ = nullptr;
    Instant client_due_;
    int work_ = 0;  // of the last round, without its frames
    bool is_in_handler_ = false;
};

Result<Transport> Transport::open(TransportOptions options) {
    auto wishes = drivers::PollingWishes::of(options.port, options.cpu, options.idle);
    return Core::open(std::move(options), std::move(wishes), {});
}

Result<Transport> Transport::open(int argc, char** argv, TransportOptions options) {
    auto wishes = drivers::PollingWishes::of(options.port, options.cpu, options.idle);
    std::optional<std::string> dir;
    std::vector<drivers::OwnFlag> flags = wishes.flags();
    flags.push_back({"--dir", &dir});
    FULMAR_TRY(arguments,
        drivers::take_own_flags(argc, argv, flags,
            "this program takes --fulmar-port PORT as fulmard takes --port, --fulmar-cpu NUMBER or auto, "
            "--fulmar-idle wake, backoff, yield or spin, and --dir for a running driver"));
    options.dir = dir.value_or(options.dir);
    return Core::open(std::move(options), std::move(wishes), std::move(arguments));
}

Transport::Transport(std::unique_ptr<Core> core) : core_(std::move(core)) {}
Transport::Transport(Transport&& other) noexcept = default;
Transport::~Transport() = default;

Subscription* Transport::adopt(std::unique_ptr<Reader> reader) {
    reader->next = std::move(core_->readers_);
    core_->readers_ = std::move(reader);
    return core_->readers_->subscription.get();
}

Result<ExclusivePublication*> Transport::publish(const std::string& channel, std::int32_t stream_id) {
    FULMAR_TRY(publication, client().add_exclusive_publication(channel, stream_id));
    return core_->publications_.emplace_back(std::move(publication)).get();
}

OfferResult Transport::send(
    ExclusivePublication& publication, std::span<const std::byte> message, Duration wait) {
    OfferResult result = publication.offer(message);
    const auto is_final = [&result] { return !result.is_worth_retrying() && !result.is_not_connected(); };
    if (!is_final()) [[unlikely]] {
        core_->wait(wait, [&](int /*frames*/) {
            result = publication.offer(message);
            return is_final();
        });
    }
    if (!core_->is_in_handler_) {
        core_->flush();
    }
    return result;
}

int Transport::poll(Duration wait) {
    if (wait <= Duration{}) {
        return poll(client().now());
    }
    int read = 0;
    core_->wait(wait, [&read](int frames) { return (read = frames) > 0; });
    return read;
}

int Transport::poll(Instant now) {
    return core_->poll(now);
}

Client& Transport::client() const {
    return *core_->client_;
}

const std::vector<std::string>& Transport::arguments() const {
    return core_->arguments_;
}

}  // namespace fulmar
