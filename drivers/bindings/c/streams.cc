// The C library's publications and subscriptions.
#include <utility>

#include "connecting/links.h"
#include "drivers/bindings/c/batch.h"
#include "drivers/bindings/c/client.h"
#include "fulmar/fragment_assembler.h"
#include "sequencer/client/ends.h"

namespace fulmar::c {
namespace {

class StreamObject : public LoopObject {
  protected:
    StreamObject(Kind kind, std::shared_ptr<Loop> owner, const Pin& caller)
        : LoopObject(kind, std::move(owner)) {
        (void)loop()->await_driver(caller, loop()->now() + loop()->connect_timeout(), false);
        client_ = loop()->client().get();
    }

    [[nodiscard]] Client& client() const { return *client_; }

    /// Waits for what an async_add has asked for.
    template <class Stream>
    std::unique_ptr<Stream> await(const Pin& caller, Result<std::int64_t> asked,
        Result<std::unique_ptr<Stream>> (Client::*find)(std::int64_t)) {
        const std::int64_t id = checked(std::move(asked));
        try {
            for (;; loop()->pause(caller, loop()->now() + milliseconds(1))) {
                if (auto stream = checked((client().*find)(id))) {
                    return stream;
                }
            }
        } catch (...) {
            client().cancel(id);
            throw;
        }
    }

    [[noreturn]] void raise_end() const {
        const sequencer::Ending ending = sequencer::without_driver(client());
        raise(FULMAR_ENDED, ending.message, ending.reason);
    }

  private:
    template <class T>
    static T checked(Result<T> step) {
        const bool is_mistake = !step && step.error().code == ErrorCode::kInvalidChannel;
        return value_or_raise(std::move(step), is_mistake ? FULMAR_INVALID : FULMAR_FAILED);
    }

    std::shared_ptr<Client> client_;
};

class PublicationObject final : public StreamObject {
  public:
    static constexpr Kind kKind = Kind::kPublication;

    PublicationObject(
        std::shared_ptr<Loop> owner, const Pin& caller, const std::string& channel, std::int32_t stream_id)
        : StreamObject(kKind, std::move(owner), caller),
          publication_(await(caller, client().async_add_exclusive_publication(channel, stream_id),
              &Client::find_exclusive_publication)),
          is_confined_(loop()->own_driver() != nullptr && channel.starts_with("aeron:ipc")) {
        if (OwnDriver* driver = loop()->own_driver()) {
            driver->drain_at_end();
        }
    }

    fulmar_status offer(std::span<const std::byte> bytes, std::uint64_t* position) {
        look_for_late_driver();
        OfferResult offered = publication_->offer(bytes);
        while (offered.is_admin_action()) {
            offered = publication_->offer(bytes);
        }
        if (!offered) {
            return explain(offered, bytes.size());
        }
        if (position != nullptr) {
            *position = static_cast<std::uint64_t>(offered.position());
        }
        loop()->add_work(1);
        return FULMAR_OK;
    }

  private:
    void look_for_late_driver() {
        if (OwnDriver* driver = loop()->own_driver()) {
            if (const Instant now = loop()->now(); now >= next_driver_look_) {
                next_driver_look_ = now + seconds(1);
                driver->look_for_late_driver(now);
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
        if (offered.is_not_connected()) {
            return refuse(FULMAR_NOT_CONNECTED,
                is_confined_
                    ? "the stream has no subscriber, and no other process can become one, because this one has "
                      "a driver of its own: start fulmard first, or use an aeron:udp channel"
                    : why_not_connected());
        }
        if (offered.is_bad_length()) {
            return refuse(FULMAR_TOO_LONG, "the message has " + std::to_string(length) +
                                               " bytes, and the stream takes " +
                                               std::to_string(publication_->max_message_length()) +
                                               ": send it in parts, or raise the channel's term-length");
        }
        if (offered.is_max_position_exceeded()) {
            return refuse(FULMAR_ENDED, "the stream has used up its positions: open a new publication",
                EndReason::kOther);
        }
        raise_end();
    }

    const std::unique_ptr<ExclusivePublication> publication_;
    const bool is_confined_;
    Instant next_driver_look_;
    Instant next_look_;
    std::string why_not_connected_;
};

class SubscriptionObject final : public StreamObject {
  public:
    static constexpr Kind kKind = Kind::kSubscription;

    SubscriptionObject(
        std::shared_ptr<Loop> owner, const Pin& caller, const std::string& channel, std::int32_t stream_id)
        : StreamObject(kKind, std::move(owner), caller),
          subscription_(await(
              caller, client().async_add_subscription(channel, stream_id), &Client::find_subscription)) {}

    const fulmar_batch& poll() {
        constexpr int kFragmentsPerPoll = 256;
        loop()->add_work(subscription_->poll(whole_, kFragmentsPerPoll));
        if (batch_.is_empty() && subscription_->is_closed()) {
            raise_end();
        }
        return batch_.show();
    }

  private:
    struct Collect {
        void operator()(std::span<const std::byte> bytes, const Header& header) const {
            batch.add(to_c({.index = static_cast<std::uint64_t>(header.position()), .bytes = bytes})).source =
                header.session_id();
        }
        Batch& batch;
    };

    const std::unique_ptr<Subscription> subscription_;
    Batch batch_;
    FragmentAssembler<Collect> whole_{Collect{batch_}};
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
    return guarded(
        [&] { return Use<PublicationObject>(publication)->offer(bytes_at(data, length), position); });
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
        found = &Use<SubscriptionObject>(subscription)->poll();
    });
}
