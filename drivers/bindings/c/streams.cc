// The C library's publications and subscriptions.
#include "drivers/bindings/c/streams.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "connecting/links.h"
#include "drivers/client_runtime/stream_events.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::c {
namespace {

class PublicationObject final : public Offering {
  public:
    PublicationObject(
        std::shared_ptr<Loop> owner, const Pin& caller, const std::string& channel, std::int32_t stream_id)
        : Offering(std::move(owner), caller),
          publication_(await(caller, client().async_add_exclusive_publication(channel, stream_id),
              &Client::find_exclusive_publication)),
          is_confined_(loop()->own_driver() != nullptr && channel.starts_with("aeron:ipc")) {}

    fulmar_status offer(
        std::span<const std::byte> bytes, std::int64_t reserved_value, std::uint64_t* position) override {
        look_for_late_driver();
        OfferResult offered = publication_->offer(bytes, reserved_value);
        while (offered.is_admin_action()) {
            offered = publication_->offer(bytes, reserved_value);
        }
        return offered ? accept(offered, position) : explain(offered, bytes.size());
    }

    std::size_t offer_first(std::span<const fulmar_bytes> messages) override {
        look_for_late_driver();
        spans_.clear();
        for (const fulmar_bytes& message : messages.first(std::min(messages.size(), kMessagesAtOnce))) {
            if (message.data == nullptr) {
                break;  // offer() judges it.
            }
            spans_.push_back(bytes_at(message.data, message.length));
        }
        const std::size_t taken = publication_->offer_many(spans_).count;
        loop()->add_work(static_cast<int>(taken));
        return taken;
    }

  private:
    static constexpr std::size_t kMessagesAtOnce = 256;

    void look_for_late_driver() {
        if (OwnDriver* driver = loop()->own_driver()) {
            if (const Instant now = loop()->now(); now >= next_driver_look_) {
                if (const auto failure = driver->look_for_late_driver(now)) {
                    raise(FULMAR_ENDED, *failure, EndReason::kOther);
                }
                next_driver_look_ = now + seconds(1);
            }
        }
    }

    /// A program may offer at full speed while nobody listens, so the driver is seldom asked.
    [[nodiscard]] std::string_view why_not_connected() {
        if (const Instant now = loop()->now(); now >= next_look_) {
            next_look_ = now + milliseconds(250);
            why_not_connected_ =
                "the stream has no subscriber: start one, or see why `fulmar errors` on its machine refuses this "
                "stream, and offer it again" +
                connecting::refusal_during(client(), connecting::kRefusalAge);
        }
        return why_not_connected_;
    }

    [[nodiscard]] fulmar_status explain(OfferResult offered, std::size_t length) {
        if (offered.is_back_pressured()) {
            return refuse(
                FULMAR_BACK_PRESSURED, "the subscribers are a whole window behind: wait, and offer it again");
        }
        if (offered.is_not_connected() && publication_->is_raw()) {
            return refuse(FULMAR_ENDED, "the stream has stopped at a damaged frame: open a new publication",
                EndReason::kOther);
        }
        if (offered.is_not_connected()) {
            return refuse(FULMAR_NOT_CONNECTED,
                is_confined_
                    ? "the stream has no subscriber, and no other process can become one, because this one has "
                      "a driver of its own: start fulmard first, or use an aeron:udp channel"
                    : why_not_connected());
        }
        return refuse_for_good(offered, length, *publication_);
    }

    const std::unique_ptr<ExclusivePublication> publication_;
    const bool is_confined_;
    Instant next_driver_look_;
    Instant next_look_;
    std::string why_not_connected_;
    std::vector<std::span<const std::byte>> spans_;
};

class SubscriptionObject final : public Receiving {
  public:
    SubscriptionObject(
        std::shared_ptr<Loop> owner, const Pin& caller, const std::string& channel, std::int32_t stream_id)
        : Receiving(std::move(owner), caller),
          events_(std::make_shared<drivers::StreamEvents>(event_handlers(), warn)),
          subscription_(
              await(caller, client().async_add_subscription(channel, stream_id, events_->image_handlers()),
                  &Client::find_subscription)) {}

    const fulmar_batch& poll() override {
        events_->deliver();
        loop()->add_work(subscription_->poll(whole_, kFragmentsPerPoll));
        if (batch_.is_empty() && subscription_->is_closed()) {
            raise_end();
        }
        return batch_.show();
    }

  private:
    struct Collect {
        void operator()(std::span<const std::byte> bytes, const Header& header) const {
            owner.add(bytes, header);
        }
        SubscriptionObject& owner;
    };

    const std::shared_ptr<drivers::StreamEvents> events_;
    const std::unique_ptr<Subscription> subscription_;
    FragmentAssembler<Collect> whole_{Collect{*this}};
};

template <class Stream, class Handle>
fulmar_status open_stream(
    fulmar_client* client, const char* channel, std::int32_t stream_id, Handle** stream) {
    return guarded([&] {
        auto& handle = result(stream);
        const Use<ClientObject> use(client);
        open_handle(
            std::make_unique<Stream>(use->loop(), use.pin(), &required(channel, "the channel"), stream_id),
            handle);
    });
}

}  // namespace

fulmar_status Offering::refuse_for_good(
    OfferResult offered, std::size_t length, const ExclusivePublication& publication) const {
    if (offered.is_bad_length()) {
        return refuse(
            FULMAR_TOO_LONG, "the message has " + std::to_string(length) + " bytes, and the stream takes " +
                                 std::to_string(publication.max_message_length()) + ": send it in parts" +
                                 (publication.is_raw() ? "" : ", or raise the channel's term-length"));
    }
    if (offered.is_max_position_exceeded()) {
        return refuse(
            FULMAR_ENDED, "the stream has used up its positions: open a new publication", EndReason::kOther);
    }
    raise_end();
}

StreamHandlers Receiving::event_handlers() {
    if (!loop()->wants_events()) {
        return {};
    }
    const auto add_event = [this](fulmar_kind kind, std::int32_t session_id, std::int64_t position,
                               std::string_view text) -> fulmar_message& {
        loop()->add_work(1);
        fulmar_message& event = batch_.add(to_c(
            {.index = static_cast<std::uint64_t>(position), .bytes = std::as_bytes(std::span(text))}, kind));
        event.source = session_id;
        return event;
    };
    return {[add_event](const Gap& gap) {
                fulmar_message& event = add_event(FULMAR_GAP, gap.session_id, gap.position, gap.text);
                event.cause = static_cast<std::uint64_t>(gap.cause);
                event.number = static_cast<std::uint64_t>(gap.length);
            },
        [add_event](const PublisherChange& change) {
            (void)add_event(change.has_come ? FULMAR_PUBLISHER_CAME : FULMAR_PUBLISHER_WENT,
                change.session_id, change.position, "");
        }};
}

}  // namespace fulmar::c

using namespace fulmar::c;

fulmar_status fulmar_publication_open(
    fulmar_client* client, const char* channel, int32_t stream_id, fulmar_publication** publication) {
    return open_stream<PublicationObject>(client, channel, stream_id, publication);
}

void fulmar_publication_close(fulmar_publication* publication) {
    close_handle(publication, Kind::kPublication);
}

fulmar_status fulmar_publication_offer(
    fulmar_publication* publication, const void* data, size_t length, uint64_t* position) {
    return fulmar_publication_offer_reserved(publication, data, length, 0, position);
}

fulmar_status fulmar_publication_offer_reserved(fulmar_publication* publication, const void* data,
    size_t length, int64_t reserved_value, uint64_t* position) {
    return guarded(
        [&] { return Use<Offering>(publication)->offer(bytes_at(data, length), reserved_value, position); });
}

fulmar_status fulmar_publication_offer_many(
    fulmar_publication* publication, const fulmar_bytes* messages, size_t count, size_t* taken) {
    return guarded([&] {
        std::size_t& done = result(taken);
        const Use<Offering> use(publication);
        const std::span all(count > 0 ? &required(messages, "the array of messages") : messages, count);
        while (done < count) {
            const std::size_t first = use->offer_first(all.subspan(done));
            if (first == 0) {
                const fulmar_status status =
                    use->offer(bytes_at(all[done].data, all[done].length), 0, nullptr);
                if (status != FULMAR_OK) {
                    return status;
                }
            }
            done += std::max<std::size_t>(first, 1);
        }
        return FULMAR_OK;
    });
}

fulmar_status fulmar_subscription_open(
    fulmar_client* client, const char* channel, int32_t stream_id, fulmar_subscription** subscription) {
    return open_stream<SubscriptionObject>(client, channel, stream_id, subscription);
}

void fulmar_subscription_close(fulmar_subscription* subscription) {
    close_handle(subscription, Kind::kSubscription);
}

fulmar_status fulmar_subscription_poll(fulmar_subscription* subscription, const fulmar_batch** batch) {
    return guarded([&] {
        auto& found = empty_batch(batch);
        found = &Use<Receiving>(subscription)->poll();
    });
}
