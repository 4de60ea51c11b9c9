/// A publication or subscription from the moment that the driver is asked for it: null until it is there. Who
/// drops it before has the driver remove what it may yet make.
/// Its destructor calls no handler, so its owner may declare its members in any order. Assigning to it closes
/// the subscription, which calls the handler of unavailable images.
/// threads: the client's.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "config/raw_keys.h"
#include "fulmar/client.h"

namespace fulmar::client {

template <class T>
class Requested {
  public:
    static_assert(std::is_same_v<T, ExclusivePublication> || std::is_same_v<T, Subscription>);

    Requested() = default;
    Requested(Requested&& other) noexcept { swap(other); }
    Requested& operator=(Requested&& other) noexcept {
        Requested former(std::move(other));
        former.swap(*this);
        former.close();
        return *this;
    }
    ~Requested() {
        if (request_ != kNone) {
            client_->cancel(request_);
        }
    }

    /// Asks for one, in place of what was here. `more`: what else the client's async_add_ takes.
    /// errors: the client's, such as a channel that is none.
    template <class... More>
    [[nodiscard]] Status ask(
        Client& client, const std::string& channel, std::int32_t stream_id, More&&... more) {
        *this = {};
        if constexpr (std::is_same_v<T, Subscription>) {
            FULMAR_TRY(
                id, client.async_add_subscription(channel, stream_id, quiet(std::forward<More>(more)...)));
            request_ = id;
        } else {
            // Servers publish to the channels that their clients name, and a raw one needs no receiver's
            // consent.
            if (config::is_raw_channel(channel)) {
                return fail(ErrorCode::kInvalidChannel,
                    "archives, clusters and their clients do not send on a raw channel: leave out raw=true");
            }
            FULMAR_TRY(
                id, client.async_add_exclusive_publication(channel, stream_id, std::forward<More>(more)...));
            request_ = id;
        }
        client_ = &client;
        return Done{};
    }
    /// Looks whether it is there by now, where it was asked for and is not.
    /// errors: the driver's. Then nothing is asked for any more.
    [[nodiscard]] Status look() {
        if (request_ == kNone) {
            return Done{};
        }
        auto found = find();
        if (!found || *found != nullptr) {
            request_ = kNone;
        }
        FULMAR_TRY(made, std::move(found));
        made_ = std::move(made);
        return Done{};
    }

    /// Asks for one unless that was done, and looks. False: it is not there yet, or the driver wants to be
    /// asked again, which the next call does.
    template <class... More>
    [[nodiscard]] Result<bool> await(
        Client& client, const std::string& channel, std::int32_t stream_id, More&&... more) {
        if (!is_asked()) {
            FULMAR_TRY_VOID(ask(client, channel, stream_id, std::forward<More>(more)...));
        }
        if (const Status looked = look(); !looked) {
            return looked.error().code == ErrorCode::kResourceTemporarilyUnavailable
                       ? Result<bool>(false)
                       : Unexpected{looked.error()};
        }
        return made_ != nullptr;
    }

    /// It was asked for, and nobody has said no.
    [[nodiscard]] bool is_asked() const { return request_ != kNone || made_ != nullptr; }
    /// At the driver, from ask() on.
    [[nodiscard]] std::int64_t registration_id() const {
        return made_ != nullptr ? made_->registration_id() : request_;
    }
    [[nodiscard]] T* get() const { return made_.get(); }
    [[nodiscard]] std::unique_ptr<T> take() { return std::move(made_); }
    T& operator*() const { return *made_; }
    T* operator->() const { return made_.get(); }
    friend bool operator==(const Requested& requested, std::nullptr_t) { return requested.made_ == nullptr; }

  private:
    static constexpr std::int64_t kNone = -1;

    static SubscriptionHandlers quiet(SubscriptionHandlers handlers = {}) {
        handlers.quiet_destruction = true;
        return handlers;
    }
    void close() {
        if constexpr (std::is_same_v<T, Subscription>) {
            // The driver may have answered, and announced images, since the last look.
            (void)look();
            if (made_ != nullptr) {
                made_->close();
            }
        }
    }
    void swap(Requested& other) noexcept {
        std::swap(client_, other.client_);
        std::swap(request_, other.request_);
        std::swap(made_, other.made_);
    }
    Result<std::unique_ptr<T>> find() {
        if constexpr (std::is_same_v<T, Subscription>) {
            return client_->find_subscription(request_);
        } else {
            return client_->find_exclusive_publication(request_);
        }
    }

    Client* client_ = nullptr;
    std::int64_t request_ = kNone;
    std::unique_ptr<T> made_;
};

}  // namespace fulmar::client
