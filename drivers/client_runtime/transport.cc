#include "fulmar/transport.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>

#include "drivers/client_runtime/late_driver.h"
#include "drivers/client_runtime/polling_thread.h"
#include "drivers/client_runtime/private_driver.h"
#include "drivers/client_runtime/stream_events.h"
#include "fulmar/waiter.h"

namespace fulmar {
namespace {

std::atomic<bool> has_signal{false};

/// A signal that the program handles or ignores is left alone. A second one ends the process.
void catch_signals() {
    for (const int signal : {SIGINT, SIGTERM}) {
        struct sigaction action {};
        if (::sigaction(signal, nullptr, &action) == 0 && action.sa_handler == SIG_DFL) {
            // relaxed: a flag alone
            action.sa_handler = [](int) { has_signal.store(true, std::memory_order_relaxed); };
            action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
            (void)::sigaction(signal, &action, nullptr);
        }
    }
}

}  // namespace

class Transport::Core : Round {
  public:
    Core() = default;
    ~Core() { readers.reset(); }  // They need the client.
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    static Result<Transport> open(
        TransportOptions options, drivers::PollingWishes wishes, std::vector<std::string> arguments) {
        const ErrorHandler tell = options.on_error ? std::move(options.on_error) : [](const Error& error) {
            (void)std::fprintf(stderr, "fulmar: %s\n", error.message.c_str());
        };
        const auto sealing = drivers::Sealing::of("", "");
        const bool lacks_driver = !wishes.has_port() && drivers::lacks_driver(options.dir, sealing);
        if (lacks_driver) {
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
        core->tell_ = tell;
        core->lacked_driver_ = lacks_driver ? std::optional(sealing) : std::nullopt;
        FULMAR_TRY_VOID(core->connect(wishes, std::move(client)));
        FULMAR_TRY_VOID(sealing.check(*core->client_));
        if (options.ends_at_signal) {
            core->ends_at_signal_ = true;
            catch_signals();
        }
        return Transport(std::move(core));
    }

    /// Polls until is_done(frames), the deadline, or the client's end.
    template <class IsDone>
    void wait(Duration length, IsDone&& is_done) {
        Instant now = client_->now();
        const Instant deadline = now + std::clamp(length, Duration{}, seconds(INT32_MAX));
        for (;; now = client_->now()) {
            // A sleeper must have looked at everything.
            client_due = thread_.sleeps() ? now : client_due;
            const auto [frames, other] =
                is_in_handler ? Work{0, thread_.poll(now) + poll_client(now)} : run(now);
            if (is_done(frames) || now >= deadline || !is_open()) {
                return thread_.idle(1, waiter_, deadline);
            }
            placement_.poll();
            thread_.idle(frames + other, waiter_, has_topics_ ? earlier(deadline, next_due(now)) : deadline);
        }
    }

    [[nodiscard]] Instant next_due(Instant now) const {
        Instant due = Instant::never();
        for (const Polled* each = readers.get(); each != nullptr; each = each->next.get()) {
            due = earlier(due, each->next_due(now));
        }
        return due;
    }

    [[nodiscard]] bool is_open() const {
        // relaxed: a flag alone
        return !client_->is_closed() && !(ends_at_signal_ && has_signal.load(std::memory_order_relaxed));
    }

    void flush() {
        if (driver != nullptr) {
            (void)driver->flush();
        }
    }

  private:
    friend class Transport;
    friend struct Round;

    static constexpr std::size_t kNameMax = 100;
    /// New images and the client's timers can wait so long.
    static constexpr Duration kClientInterval = microseconds(50);

    static constexpr Duration kLinkTimeout = seconds(3);

    Status connect(const drivers::PollingWishes& wishes, ClientOptions options) {
        FULMAR_TRY_VOID(thread_.start(wishes, options, tell_));
        driver = thread_.driver();
        client_due = driver != nullptr ? Instant{} : Instant::never();
        const std::string party = "program " + options.name;
        FULMAR_TRY(connected, Client::connect(std::move(options)));
        client_ = std::move(connected);
        thread_.watch(*client_, waiter_);
        FULMAR_TRY_VOID(thread_.show(placement_, *client_, party));
        // A memif server has no link until its client comes.
        if (wishes.has_port() && !wishes.port->starts_with("memif:server")) {
            link_due_ = client_->now() + kLinkTimeout;
        }
        return Done{};
    }
    int poll_client(Instant now) {
        client_due = driver != nullptr ? now + kClientInterval : Instant::never();
        placement_.poll();
        if (now >= link_due_) {
            link_due_ = Instant::never();
            if (std::string why = drivers::why_no_link(*client_); !why.empty()) {
                tell_({ErrorCode::kGeneric, std::move(why)});
            }
        }
        const auto is_open = [](const auto& each) { return !each->is_closed(); };
        if (lacked_driver_ && std::ranges::any_of(publications_, is_open)) {
            if (const auto& failure = late_driver_.look(now, *lacked_driver_)) {
                std::ranges::for_each(publications_, [](const auto& each) { each->close(); });
                tell_({ErrorCode::kGeneric, *failure});
            }
        }
        return driver != nullptr ? client_->poll(now) : 0;
    }
    /// An OfferResult has room for only a word. Each kind is explained once.
    void explain(const ExclusivePublication& publication, std::size_t length, OfferResult result) {
        const auto stream = [&publication] {
            return "stream " + std::to_string(publication.stream_id()) + " of " + publication.channel();
        };
        if (result.is_bad_length() && !std::exchange(has_told_length_, true)) {
            tell_({ErrorCode::kGeneric,
                "a message of " + std::to_string(length) + " bytes is too long for " + stream() +
                    ", which takes " + std::to_string(publication.max_message_length()) +
                    (publication.is_raw() ? ": a raw channel sends one datagram for each message, so split it"
                                          : ": give the channel a term-length of at least eight messages")});
        } else if (result.is_not_connected() && !std::exchange(has_told_absence_, true)) {
            tell_({ErrorCode::kGeneric,
                stream() +
                    (publication.is_raw()
                            ? " has stopped at a damaged frame: publish it again"
                            : " has no subscriber, or too few: check that one runs, polls, and can be reached")});
        }
    }

    ErrorHandler tell_;
    drivers::PollingThread thread_;  // Its driver ends last.
    std::unique_ptr<Client> client_;
    std::vector<std::unique_ptr<ExclusivePublication>> publications_;
    std::unique_ptr<Polled> unadopted_;  // the events of the subscription that is adopted next
    std::vector<std::string> arguments_;
    drivers::ShownPlacement placement_;
    Waiter waiter_;
    std::optional<drivers::Sealing> lacked_driver_;  // what it looked for in vain at the start
    drivers::LateDriver late_driver_;
    Instant link_due_ = Instant::never();
    bool ends_at_signal_ = false;
    bool has_topics_ = false;
    bool has_told_length_ = false;
    bool has_told_absence_ = false;
};

Transport::Reader::Reader(std::unique_ptr<Subscription> stream)
    : subscription(std::move(stream)),
      assembler([this](std::span<const std::byte> message, const Header& header) {
          whole = message;
          whole_header = header;
          return ControlledAction::kAbort;  // The assembler keeps the message, since the handler may yet
                                            // throw.
      }) {}

bool Transport::Reader::assemble(std::span<const std::byte> fragment, const Header& header) {
    whole_header.reset();
    (void)assembler(fragment, header);
    return whole_header.has_value();
}

int Transport::Round::finish(Instant now, int frames) {
    auto& core = static_cast<Core&>(*this);
    if (frames > 0) {
        core.flush();
    }
    return now >= client_due ? core.poll_client(now) : 0;
}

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

Transport::Transport(std::unique_ptr<Core> core) : core_(std::move(core)), round_(core_.get()) {}
Transport::Transport(Transport&& other) noexcept = default;
Transport::~Transport() = default;

struct Transport::Events final : Polled {
    explicit Events(std::shared_ptr<drivers::StreamEvents> given) : events(std::move(given)) {}
    int poll() override {
        events->deliver();
        return 0;
    }

    std::shared_ptr<drivers::StreamEvents> events;
};

Result<std::unique_ptr<Subscription>> Transport::add_subscription(
    const std::string& channel, std::int32_t stream_id, StreamHandlers events) {
    const bool is_heard = events.on_gap || events.on_publisher;
    auto queue = std::make_shared<drivers::StreamEvents>(std::move(events), core_->tell_);
    FULMAR_TRY(subscription, client().add_subscription(channel, stream_id, queue->image_handlers()));
    if (is_heard) {
        core_->unadopted_ = std::make_unique<Events>(std::move(queue));
    }
    return subscription;
}

void Transport::adopt(std::unique_ptr<Polled> polled) {
    polled->next = std::move(core_->readers);
    core_->readers = std::move(polled);
    // A stream's events are polled before its messages.
    if (core_->unadopted_ != nullptr) {
        adopt(std::move(core_->unadopted_));
    }
}

void Transport::poll_until(Duration wait, const std::function<bool()>& is_done) {
    core_->wait(wait, [&is_done](int /*frames*/) { return is_done(); });
}

Status Transport::prepare(const std::string& topic, TopicOptions& options) const {
    options.on_error = options.on_error ? options.on_error : core_->tell_;
    core_->has_topics_ = true;
    if (core_->lacked_driver_ && !options.archive.control_request_channel.starts_with("aeron:udp")) {
        return fail(ErrorCode::kGeneric, drivers::why_no_archive(topic));
    }
    return Done{};
}

void Transport::after_send(
    const ExclusivePublication* too_short, std::size_t length, const std::string& trouble) {
    if (too_short != nullptr) {
        core_->explain(*too_short, length, OfferResult(OfferResult::kBadLength));
    } else if (!trouble.empty()) {
        core_->tell_({ErrorCode::kGeneric, trouble});
    }
    if (!core_->is_in_handler) {
        core_->flush();
    }
}

Result<ExclusivePublication*> Transport::publish(const std::string& channel, std::int32_t stream_id) {
    FULMAR_TRY(publication, client().add_exclusive_publication(channel, stream_id));
    return core_->publications_.emplace_back(std::move(publication)).get();
}

OfferResult Transport::finish_send(ExclusivePublication& publication, std::span<const std::byte> message,
    Duration wait, OfferResult result) {
    const auto is_final = [&result] { return !result.is_worth_retrying() && !result.is_not_connected(); };
    if (!is_final()) [[unlikely]] {
        core_->wait(wait, [&](int /*frames*/) {
            result = publication.offer(message);
            return is_final();
        });
    }
    if (!result && is_open() && (result.is_bad_length() || wait > Duration{})) [[unlikely]] {
        core_->explain(publication, message.size(), result);
    }
    if (!core_->is_in_handler) {
        core_->flush();
    }
    return result;
}

OfferManyResult Transport::send_many(
    ExclusivePublication& publication, std::span<const std::span<const std::byte>> messages, Duration wait) {
    OfferManyResult sent = publication.offer_many(messages);
    while (!sent && sent.count < messages.size()) {
        sent.result = send(publication, messages[sent.count], wait);
        if (!sent) {
            break;
        }
        const OfferManyResult more = publication.offer_many(messages.subspan(++sent.count));
        sent = {sent.count + more.count, sent.count == messages.size() ? sent.result : more.result};
    }
    // One flush sends only a burst of packets.
    while (
        !core_->is_in_handler && core_->driver != nullptr && core_->driver->flush() > 0 && core_->is_open()) {
    }
    return sent;
}

bool Transport::is_open() const {
    return core_->is_open();
}

int Transport::poll(Duration wait) {
    if (wait <= Duration{}) {
        return poll(client().now());
    }
    int read = 0;
    core_->wait(wait, [&read](int frames) { return (read = frames) > 0; });
    return read;
}

Client& Transport::client() const {
    return *core_->client_;
}

const std::vector<std::string>& Transport::arguments() const {
    return core_->arguments_;
}

}  // namespace fulmar
