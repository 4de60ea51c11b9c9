/// Reads the lines of an input, and tells a failed read from the input's end.
#pragma once

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <fmt/format.h>
#include <functional>
#include <optional>
#include <poll.h>
#include <string>
#include <system_error>
#include <unistd.h>

#include "apps/fulmar/command.h"
#include "base/units.h"
#include "wire/frame.h"

namespace fulmar::cli {

class LineInput {
  public:
    /// `width` is the number of characters for each byte of a message.
    explicit LineInput(int descriptor = STDIN_FILENO, std::size_t width = 1)
        : descriptor_(descriptor), length_max_(width * wire::kMessageLengthMax) {}

    /// Returns the next line without its end, or nothing at the input's end or after a signal. It is valid
    /// until the next call. `meanwhile` is called while the input is silent.
    /// errors: a read has failed, or the line is longer than any message.
    Result<std::optional<std::string_view>> next(const std::function<void()>& meanwhile = {}) {
        for (std::size_t searched = begin_; !stop_requested();) {
            const std::size_t end = std::min(bytes_.find('\n', searched), bytes_.size());
            if (end - begin_ > length_max_) {
                return failure(fmt::format(
                    "the next one is longer than any message, with over {} bytes: split it", length_max_));
            }
            if (end < bytes_.size() || (has_ended_ && end > begin_)) {
                ++lines_;
                const std::size_t begin = std::exchange(begin_, std::min(end + 1, bytes_.size()));
                return std::optional(std::string_view(bytes_).substr(begin, end - begin));
            }
            if (has_ended_) {
                break;
            }
            searched = bytes_.erase(0, std::exchange(begin_, 0)).size();
            FULMAR_TRY_VOID(read_more(meanwhile));
        }
        return std::optional<std::string_view>();
    }

    /// Returns whether next() has a line without a further read.
    [[nodiscard]] bool has_line() const {
        return has_ended_ || bytes_.find('\n', begin_) != std::string::npos;
    }
    /// Returns whether next() has a line, or can read at once.
    [[nodiscard]] bool is_ready() const { return has_line() || is_readable(0); }

  private:
    [[nodiscard]] bool is_readable(int wait_ms) const {
        pollfd input{descriptor_, POLLIN, 0};
        return ::poll(&input, 1, wait_ms) > 0;
    }
    Status read_more(const std::function<void()>& meanwhile) {
        constexpr int kSignalLookMs = 50;
        if (!is_readable(kSignalLookMs)) {
            meanwhile ? meanwhile() : void();
            return Done{};
        }
        std::array<char, 65'536> piece;
        const ssize_t length = ::read(descriptor_, piece.data(), piece.size());
        if (length < 0 && errno != EINTR && errno != EAGAIN) {
            return failure(std::generic_category().message(errno) + ": correct that, and send the rest");
        }
        has_ended_ = length == 0;
        bytes_.append(piece.data(), static_cast<std::size_t>(std::max<ssize_t>(length, 0)));
        return Done{};
    }
    [[nodiscard]] Unexpected<Error> failure(const std::string& why) const {
        return fail(ErrorCode::kGeneric,
            fmt::format("cannot read the input after {}: {}", base::count_text(lines_, "line"), why));
    }

    int descriptor_;
    std::size_t length_max_;
    std::string bytes_;
    std::size_t begin_ = 0;
    std::int64_t lines_ = 0;
    bool has_ended_ = false;
};

}  // namespace fulmar::cli
