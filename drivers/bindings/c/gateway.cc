// The C library's gateway: a LastingGateway whose callbacks fill a batch.
#include <algorithm>
#include <utility>

#include "drivers/bindings/c/batch.h"
#include "drivers/bindings/c/client.h"
#include "drivers/bindings/c/options.h"
#include "sequencer/client/gateway/lasting_gateway.h"

namespace fulmar::c {
namespace {

using sequencer::LastingGateway;
using Awaits = LastingGateway::Awaits;

bool receives(const Options& given) {
    return given.is_true("receives") || given.text("bookmark") || given.text("from");
}

/// Only the feed has what other gateways send to everybody.
Reads reads_of(const Options& given) {
    const auto word = given.text("reads");
    if (!word) {
        return receives(given) ? Reads::kFeed : Reads::kInbox;
    }
    if (*word == "feed") {
        return Reads::kFeed;
    }
    if (*word != "inbox" && *word != "inbox-and-published") {
        given.refuse_value("reads", "write inbox, inbox-and-published or feed");
    }
    return *word == "inbox" ? Reads::kInbox : Reads::kInboxAndPublished;
}

/// A gateway with only a bookmark reads the feed, unless it runs where that cannot be had.
bool may_take_inbox(const Options& given) {
    return given.text("bookmark") && !given.text("reads") && !given.is_true("receives") &&
           !given.text("from");
}

LastingGateway::Resumption resumption_of(const Options& given) {
    const auto text = given.text("bookmark");
    const auto bookmark = text ? parse_bookmark(*text) : std::nullopt;
    if (text && !bookmark) {
        given.refuse_value("bookmark", "give the whole text of an earlier run's bookmark");
    }
    if (given.count("from") == 0U) {
        given.refuse_value("from", "the order begins at 1");
    }
    if (given.is_true("shares-name") && receives(given)) {
        raise(FULMAR_INVALID,
            "a gateway that shares its name cannot receive, since a pause may cost it that name: give it one of its own");
    }
    return {given.count("from").value_or(0), bookmark, may_take_inbox(given)};
}

class GatewayObject final : public LoopObject {
  public:
    static constexpr Kind kKind = Kind::kGateway;

    GatewayObject(std::shared_ptr<Loop> owner, const Options& given)
        : LoopObject(kKind, std::move(owner)),
          gateway_(options_of(given), resumption_of(given)),
          linger_(given.linger()) {}
    ~GatewayObject() override {
        const auto step = [this] {
            const int work = serve();
            loop()->idle_in_close(work, next_due(loop()->now()));
            return loop()->now();
        };
        (void)guarded([&] {
            if (const std::string line = gateway_.deliver(loop()->now(), linger_, step, unshown_losses_);
                !line.empty()) {
                report_left(line);
            }
        });
    }

    void await_opening(const Pin& caller) {
        const Instant deadline = loop()->now() + loop()->connect_timeout();
        for (;; loop()->pause(caller, deadline)) {
            if (!gateway_.has_client()) {
                use_driver(loop()->await_driver(caller, deadline, true));
            }
            loop()->add_work(gateway_.poll(loop()->now()));
            if (gateway_.has_opened()) {
                break;
            }
            raise_if_ended();
            if (loop()->now() >= deadline) {
                raise(FULMAR_ENDED, gateway_.why_closed(), EndReason::kTimedOut);
            }
        }
        shown_place_ = place_ = gateway_.bookmark();
    }

    fulmar_status take(
        std::span<const std::byte> bytes, std::int64_t timeout_ns, Awaits awaits, std::uint64_t* number) {
        const Instant deadline =
            timeout_ns == 0 ? sequencer::OpenRequests::kAtOnce : deadline_of(timeout_ns, *loop());
        const Status taken = awaits == Awaits::kAnswer ? request<FULMAR_ANSWERED>(bytes, deadline, awaits)
                                                       : request<FULMAR_SEQUENCED>(bytes, deadline, awaits);
        if (!taken) [[unlikely]] {
            raise_if_ended();
            const ErrorCode code = taken.error().code;
            return refuse(code == ErrorCode::kResourceTemporarilyUnavailable ? FULMAR_BACK_PRESSURED
                          : code == ErrorCode::kNotSupported                 ? FULMAR_INVALID
                                                                             : FULMAR_TOO_LONG,
                taken.error().message);
        }
        ++taken_;
        if (number != nullptr) {
            *number = taken_;
        }
        loop()->add_work(1);
        return FULMAR_OK;
    }

    fulmar_status call(const Pin& caller, std::span<const std::byte> bytes, std::int64_t timeout_ns,
        const fulmar_message*& end) {
        if (batch_.memory() > Gateway::kOpenBytesMax) {
            return refuse(FULMAR_BACK_PRESSURED, "64 MiB of messages are waiting in this gateway: poll it");
        }
        if (const fulmar_status taken = take(bytes, timeout_ns, Awaits::kAnswer, nullptr);
            taken != FULMAR_OK) {
            return taken;
        }
        for (;; loop()->pause(caller, Instant::never())) {
            // It is set only while it polls, so that an interrupted call ends like any request.
            awaited_ = taken_;
            serve();
            awaited_ = 0;
            if (!called_.is_empty()) {
                end = called_.show().messages[0];
                return FULMAR_OK;
            }
        }
    }

    const fulmar_batch& poll() {
        serve();
        if (batch_.is_empty()) {
            raise_if_ended();
        }
        shown_place_ = place_;
        unshown_losses_ = 0;
        return batch_.show();
    }

    const fulmar_gateway_state& state() {
        const LastingGateway::Beginning& beginning = gateway_.beginning();
        const Gateway::Survived survived = beginning.survived.value_or(Gateway::Survived{});
        name_ = gateway_.name();
        return state_ = {.size = sizeof state_,
                   .max_length = gateway_.max_length(),
                   .open_messages = gateway_.open_requests(),
                   .index = shown_place_.index,
                   .previous = beginning.previous,
                   .survived = survived.index,
                   .bookmark = to_c(shown_place_),
                   .id = gateway_.id(),
                   .is_history_changed = static_cast<std::uint8_t>(survived.is_history_changed),
                   .name = name_.c_str()};
    }

    [[nodiscard]] Instant next_due(Instant now) const override {
        return gateway_.has_client() || gateway_.error() ? gateway_.next_due(now) : now + Loop::kDriverLook;
    }

  private:
    RequesterOptions options_of(const Options& given) {
        RequesterOptions options{.sequencer = loop()->sequencer(),
            .name = given.text("name").value_or(""),
            .application = given.text("application").value_or(""),
            .shares_name = given.is_true("shares-name"),
            .reads = reads_of(given)};
        if (options.name.empty()) {
            raise(FULMAR_INVALID, "a gateway needs a name: give the option name");
        }
        if (options.application.size() > kSequencerNameMax) {
            given.refuse_value("application", "a name has at most 255 bytes");
        }
        options.sequencer.on_error = [this](const Error& error) { on_trouble(error.message); };
        if (receives(given)) {
            options.on_message = [this](const Sequenced& message) { on_message(message); };
        }
        return options;
    }

    template <fulmar_kind Success>
    Status request(std::span<const std::byte> bytes, Instant deadline, Awaits awaits) {
        return gateway_.request(
            bytes, deadline,
            [this, number = taken_ + 1](const Answer& answer) { on_end(number, Success, answer); }, awaits);
    }

    void use_driver(std::string channel) {
        gateway_.use(*loop()->client().get(), std::move(channel));
        client_ = loop()->client().get();
    }

    int serve() {
        const Instant now = loop()->now();
        if (!gateway_.has_client() && now >= look_at_) [[unlikely]] {
            look_at_ = now + Loop::kDriverLook;
            SequencerOptions present = loop()->sequencer();
            present.members = gateway_.members();
            if (auto channel = loop()->client().connect_for(present)) {
                use_driver(*std::move(channel));
            } else {
                on_trouble(channel.error().message);
            }
        }
        const int work = gateway_.poll(now);
        loop()->add_work(work);
        place_ = gateway_.bookmark();
        return work;
    }

    void raise_if_ended() const {
        if (gateway_.error()) {
            raise(FULMAR_ENDED, gateway_.error()->message, gateway_.end_reason());
        }
    }

    /// A trouble before the opening is either over or the cause of its failure.
    void on_trouble(const std::string& line) {
        if (gateway_.has_opened() && std::exchange(trouble_, line) != line) {
            place_ = gateway_.bookmark();
            batch_.add_notice(line, &place_);
        }
    }

    void on_message(const Sequenced& message) {
        if (message.is_refused) {
            return;  // It is an earlier gateway's, and is not in the order.
        }
        place_ = gateway_.bookmark();
        (void)batch_.add(to_c(message, message.from == gateway_.id() ? FULMAR_OWN : FULMAR_MESSAGE), &place_);
    }

    [[gnu::flatten]] void on_end(std::uint64_t number, fulmar_kind success, const Answer& answer) {
        const Sequenced* present = gateway_.present();
        fulmar_message end;
        if (answer || (present != nullptr && present->is_refused)) {
            place_ = gateway_.bookmark();
            end = to_c(*present, answer ? success : FULMAR_REFUSED);
        } else {
            // It keeps the last place, because a message that is being read has not been shown yet.
            end = to_c({.cause = answer.index, .bytes = answer.bytes},
                answer.outcome == Answer::Outcome::kRefused ? FULMAR_REFUSED : FULMAR_TIMED_OUT);
        }
        end.number = number;
        if (number != awaited_) {
            (void)batch_.add(end, &place_);
            unshown_losses_ += answer || answer.is_in_order ? 0 : 1;
        } else {
            // Earlier messages may still wait for a poll, and a bookmark must not pass those.
            (void)called_.add(end, batch_.is_empty() ? &(shown_place_ = place_) : &shown_place_);
        }
    }

    std::shared_ptr<Client> client_;  // that of gateway_
    Batch batch_;
    Batch called_;
    Bookmark place_;        // after what was added to a batch
    Bookmark shown_place_;  // after what the program has seen
    LastingGateway gateway_;
    const Duration linger_;
    std::size_t unshown_losses_ = 0;  // the ends in batch_ that are not in the order
    std::uint64_t taken_ = 0;
    std::uint64_t awaited_ = 0;
    Instant look_at_{};
    std::string trouble_;  // the last that was told
    std::string name_;     // for state_
    fulmar_gateway_state state_{};
};

[[gnu::flatten]] fulmar_status take_message(fulmar_gateway* gateway, const void* data, std::size_t length,
    std::int64_t timeout_ns, Awaits awaits, std::uint64_t* number) {
    return guarded([&] {
        return Use<GatewayObject>(gateway)->take(bytes_at(data, length), timeout_ns, awaits, number);
    });
}

}  // namespace
}  // namespace fulmar::c

using namespace fulmar::c;

fulmar_status fulmar_gateway_open(
    fulmar_client* client, const char* const* options, fulmar_gateway** gateway) {
    return guarded([&] {
        auto& handle = result(gateway);
        const Use<ClientObject> use(client);
        auto opened = std::make_unique<GatewayObject>(use->loop(),
            Options(options,
                {"name", "application", "shares-name", "receives", "bookmark", "from", "reads", "linger"}));
        opened->await_opening(use.pin());
        open_handle(std::move(opened), handle);
    });
}

void fulmar_gateway_close(fulmar_gateway* gateway) {
    close_handle(gateway, Kind::kGateway);
}

fulmar_status fulmar_gateway_request(
    fulmar_gateway* gateway, const void* data, size_t length, int64_t timeout_ns, uint64_t* number) {
    return take_message(gateway, data, length, timeout_ns, Awaits::kAnswer, number);
}

fulmar_status fulmar_gateway_send(
    fulmar_gateway* gateway, const void* data, size_t length, int64_t timeout_ns, uint64_t* number) {
    return take_message(gateway, data, length, timeout_ns, Awaits::kOrder, number);
}

fulmar_status fulmar_gateway_call(fulmar_gateway* gateway, const void* data, size_t length,
    int64_t timeout_ns, const fulmar_message** end) {
    return guarded([&] {
        auto& found = result(end);
        const Use<GatewayObject> use(gateway);
        return use->call(use.pin(), bytes_at(data, length), timeout_ns, found);
    });
}

fulmar_status fulmar_gateway_poll(fulmar_gateway* gateway, const fulmar_batch** batch) {
    return guarded([&] {
        auto& found = empty_batch(batch);
        found = &Use<GatewayObject>(gateway)->poll();
    });
}

fulmar_status fulmar_gateway_get_state(fulmar_gateway* gateway, const fulmar_gateway_state** state) {
    return guarded([&] {
        auto& found = result(state);
        found = &Use<GatewayObject>(gateway)->state();
    });
}

fulmar_status fulmar_bookmark_text(const fulmar_bookmark* bookmark, char text[FULMAR_BOOKMARK_TEXT_SIZE]) {
    return guarded([&] {
        (void)result(text);
        const std::string written = to_string(from_c(required(bookmark, "the bookmark")));
        text[written.copy(text, FULMAR_BOOKMARK_TEXT_SIZE - 1)] = '\0';
    });
}
