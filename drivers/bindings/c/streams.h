/// The base classes of the C library's streams and topics.
/// threads: one at a time, by the client's turnstile.
#pragma once

#include <cstdio>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "drivers/bindings/c/batch.h"
#include "drivers/bindings/c/client.h"
#include "fulmar/stream_event.h"
#include "sequencer/client/ends.h"

namespace fulmar::c {

inline void warn(const Error& error) {
    (void)std::fputs(("fulmar: " + error.message + "\n").c_str(), stderr);
}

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

class Offering : public StreamObject {
  public:
    static constexpr Kind kKind = Kind::kPublication;

    Offering(std::shared_ptr<Loop> owner, const Pin& caller) : StreamObject(kKind, std::move(owner), caller) {
        if (OwnDriver* driver = loop()->own_driver()) {
            driver->drain_at_end();
        }
    }

    virtual fulmar_status offer(
        std::span<const std::byte> bytes, std::int64_t reserved_value, std::uint64_t* position) = 0;
    /// Offers some first messages more quickly than offer() does, and returns how many.
    virtual std::size_t offer_first(std::span<const fulmar_bytes> /*messages*/) { return 0; }

  protected:
    fulmar_status accept(OfferResult offered, std::uint64_t* position) {
        if (position != nullptr) {
            *position = static_cast<std::uint64_t>(offered.position());
        }
        loop()->add_work(1);
        return FULMAR_OK;
    }
    /// Explains a refusal that waiting does not end.
    [[nodiscard]] fulmar_status refuse_for_good(
        OfferResult offered, std::size_t length, const ExclusivePublication& publication) const;
};

class Receiving : public StreamObject {
  public:
    static constexpr Kind kKind = Kind::kSubscription;

    Receiving(std::shared_ptr<Loop> owner, const Pin& caller)
        : StreamObject(kKind, std::move(owner), caller) {}

    virtual const fulmar_batch& poll() = 0;

  protected:
    static constexpr int kFragmentsPerPoll = 256;

    void add(std::span<const std::byte> bytes, const Header& header) {
        fulmar_message& message =
            batch_.add(to_c({.index = static_cast<std::uint64_t>(header.position()), .bytes = bytes}));
        message.source = header.session_id();
        message.reserved_value = header.reserved_value();
    }
    /// They add to the batch. They are empty unless the client wants events.
    [[nodiscard]] StreamHandlers event_handlers();

    Batch batch_;
};

}  // namespace fulmar::c
