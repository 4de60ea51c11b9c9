/// The result of sending a command, a question or a gateway's message.
/// threads: value.
#pragma once

#include <cstdint>
#include <string_view>

#include "fulmar/offer_result.h"

namespace fulmar {

/// Says whether a message was taken, and gives the number under which its reply will come.
class [[nodiscard]] SendResult {
  public:
    /// The result for a message that was taken.
    static constexpr SendResult taken(std::uint64_t number) {
        return SendResult(static_cast<std::int64_t>(number));
    }
    /// The result while too many messages are open.
    static constexpr SendResult back_pressured() { return SendResult(OfferResult::kBackPressured); }
    /// The result after the session's end.
    static constexpr SendResult closed() { return SendResult(OfferResult::kClosed); }
    /// The result for a message that is too long.
    static constexpr SendResult bad_length() { return SendResult(OfferResult::kBadLength); }

    /// It was taken, and is repeated until there is a reply.
    [[nodiscard]] constexpr bool is_ok() const { return raw_ > 0; }
    /// The same as is_ok().
    constexpr explicit operator bool() const { return is_ok(); }
    /// The message's number in its session, from 1 on.
    [[nodiscard]] constexpr std::uint64_t number() const { return static_cast<std::uint64_t>(raw_); }

    /// The limit of open messages is reached. Poll, and try again.
    [[nodiscard]] constexpr bool is_back_pressured() const { return raw_ == OfferResult::kBackPressured; }
    /// The session has ended.
    [[nodiscard]] constexpr bool is_closed() const { return raw_ == OfferResult::kClosed; }
    /// It is longer than the ingress takes.
    [[nodiscard]] constexpr bool is_bad_length() const { return raw_ == OfferResult::kBadLength; }
    /// Describes the result, as in `back pressured`.
    [[nodiscard]] constexpr std::string_view to_string() const {
        return is_ok() ? "ok" : OfferResult(raw_).to_string();
    }

  private:
    constexpr explicit SendResult(std::int64_t raw) : raw_(raw) {}
    std::int64_t raw_;
};

}  // namespace fulmar
