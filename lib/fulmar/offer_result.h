/// What offering a message answered: the new stream position, or why it was not taken.
/// threads: value.  source: Aeron publication return codes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace fulmar {

/// The result of an offer. Each failure is an expected outcome. Only back pressure and an admin action are
/// worth an immediate retry.
class [[nodiscard]] OfferResult {
  public:
    /// Wraps a position, or one of the negative constants.
    constexpr explicit OfferResult(std::int64_t raw) : raw_(raw) {}

    /// The message is in the log; position() is the stream position after it.
    [[nodiscard]] constexpr bool is_ok() const { return raw_ >= 0; }
    /// The same as is_ok().
    constexpr explicit operator bool() const { return is_ok(); }
    /// The stream's position after the message, if is_ok().
    [[nodiscard]] constexpr std::int64_t position() const { return raw_; }

    /// Nobody subscribes (yet), or receivers went away.
    [[nodiscard]] constexpr bool is_not_connected() const { return raw_ == kNotConnected; }
    /// Subscribers are behind by the whole window; poll something else and try again.
    [[nodiscard]] constexpr bool is_back_pressured() const { return raw_ == kBackPressured; }
    /// The log went on to its next term; try again at once.
    [[nodiscard]] constexpr bool is_admin_action() const { return raw_ == kAdminAction; }
    /// The publication or its client was closed, or the publication was revoked.
    [[nodiscard]] constexpr bool is_closed() const { return raw_ == kClosed; }
    /// The stream has used up its 2^31 terms; close it and add a new publication.
    [[nodiscard]] constexpr bool is_max_position_exceeded() const { return raw_ == kMaxPositionExceeded; }
    /// The message is longer than this publication takes, or its length is negative.
    [[nodiscard]] constexpr bool is_bad_length() const { return raw_ == kBadLength; }
    /// Back pressure or an admin action.
    [[nodiscard]] constexpr bool is_worth_retrying() const {
        return is_back_pressured() || is_admin_action();
    }

    /// The position, or one of the negative constants.
    [[nodiscard]] constexpr std::int64_t raw() const { return raw_; }
    /// Describes the result, as in `back pressured`.
    [[nodiscard]] constexpr std::string_view to_string() const {
        switch (raw_) {
            case kNotConnected: return "not connected";
            case kBackPressured: return "back pressured";
            case kAdminAction: return "admin action";
            case kClosed: return "closed";
            case kMaxPositionExceeded: return "max position exceeded";
            case kBadLength: return "bad length";
            default: return is_ok() ? "ok" : "unknown";
        }
    }

    static constexpr std::int64_t kNotConnected = -1;         ///< see is_not_connected()
    static constexpr std::int64_t kBackPressured = -2;        ///< see is_back_pressured()
    static constexpr std::int64_t kAdminAction = -3;          ///< see is_admin_action()
    static constexpr std::int64_t kClosed = -4;               ///< see is_closed()
    static constexpr std::int64_t kMaxPositionExceeded = -5;  ///< see is_max_position_exceeded()
    static constexpr std::int64_t kBadLength = -6;            ///< see is_bad_length()

  private:
    std::int64_t raw_;
};

/// What offer_many answered.
struct [[nodiscard]] OfferManyResult {
    /// The first `count` messages are in the log, and the others are not.
    std::size_t count;
    /// Ok if all were taken, with the position after the last. Otherwise why message `count` was refused.
    OfferResult result;

    /// All messages were taken.
    constexpr explicit operator bool() const { return result.is_ok(); }
};

}  // namespace fulmar
