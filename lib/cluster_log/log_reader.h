/// The committed log in order, message by message, for who applies it: out of an image's memory while that
/// still holds it, out of the files otherwise, whichever it was the last time.
///
/// The files are read ahead and checked by their checksums; from memory a message of one frame is handed out
/// where it lies. The log may go on, end and be cut behind what is committed meanwhile.
/// threads: one owner, which polls store and hub too. Takes no memory for a message, but as long as those of
/// several frames grow.  errors: error(), which stays: a file that is gone or is not what was written.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "cluster_log/frame_reader.h"
#include "cluster_log/log_store.h"
#include "fulmar/image.h"

namespace fulmar::cluster {

class LogReader {
  public:
    /// `position`: where a message begins. The store outlives the reader.
    LogReader(archive::StorageHub& hub, const LogStore& store, std::int64_t position)
        : hub_(hub), store_(store), position_(position), next_(position), cuts_(store.cuts()) {}

    /// Hands out messages that end at or before `limit`, which is committed, and up to `messages_max` of
    /// them: handler(std::span<const std::byte> message, std::int64_t position) → bool, with the position
    /// behind it. False: not now; it comes again. `image`: the one that the store takes from, or null.
    /// Returns how many were taken.
    template <class Handler>
    int poll(Instant now, std::int64_t limit, Image* image, int messages_max, Handler&& handler);

    /// Begins to read the files up to `until`, which need not be committed, so that a later poll() finds the
    /// messages in memory. Call it in each turn until then.
    void read_ahead(Instant now, std::int64_t until) { (void)prepare_files(now, until); }

    /// Behind the last message that was taken.
    [[nodiscard]] std::int64_t position() const { return position_; }
    /// Whether messages came from the files the last time.
    [[nodiscard]] bool reads_files() const { return files_ != nullptr; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }

    /// Nothing more is wanted. True: no file is open any more, and it may be destroyed.
    [[nodiscard]] bool close();

  private:
    template <class Handler>
    [[nodiscard]] bool take_fragment(
        std::span<const std::byte> payload, std::uint8_t flags, std::int64_t end, Handler& handler);
    template <class Handler>
    [[nodiscard, gnu::noinline]] bool take_part(
        std::span<const std::byte> payload, std::uint8_t flags, std::int64_t end, Handler& handler);
    template <class Handler>
    int read_memory(Image& image, std::int64_t limit, int messages_max, Handler& handler);
    template <class Handler>
    int read_files(std::int64_t limit, int messages_max, Handler& handler);

    [[nodiscard]] bool prepare_files(Instant now, std::int64_t limit);

    archive::StorageHub& hub_;
    const LogStore& store_;
    std::int64_t position_;
    std::int64_t next_;  // behind the last frame; the message that it belongs to is in message_
    std::vector<std::byte> message_;
    bool is_refused_ = false;  // by the handler, in this poll
    std::unique_ptr<FrameReader> files_;
    std::unique_ptr<FrameReader> closing_;
    std::uint64_t cuts_;
    std::optional<Error> error_;
};

template <class Handler>
int LogReader::poll(Instant now, std::int64_t limit, Image* image, int messages_max, Handler&& handler) {
    is_refused_ = false;
    if (next_ < limit && image != nullptr && image->position() <= next_) {
        const std::int64_t from = next_;
        const int messages = read_memory(*image, limit, messages_max, handler);
        if (next_ > from || is_refused_) [[likely]] {
            if (files_ != nullptr || closing_ != nullptr) {
                (void)close();
            }
            return messages;
        }
    }
    return prepare_files(now, limit) ? read_files(limit, messages_max, handler) : 0;
}

/// False: the handler does not take the message that ends with it.
template <class Handler>
inline bool LogReader::take_fragment(
    std::span<const std::byte> payload, std::uint8_t flags, std::int64_t end, Handler& handler) {
    if ((flags & wire::flag::kUnfragmented) == wire::flag::kUnfragmented) [[likely]] {
        if (!handler(payload, end)) {
            is_refused_ = true;
            return false;
        }
        position_ = next_ = end;
        return true;
    }
    return take_part(payload, flags, end, handler);
}

/// The same for a frame of a message that has several.
template <class Handler>
bool LogReader::take_part(
    std::span<const std::byte> payload, std::uint8_t flags, std::int64_t end, Handler& handler) {
    if ((flags & wire::flag::kBegin) != 0) {
        message_.clear();
    }
    const std::size_t before = message_.size();
    message_.insert(message_.end(), payload.begin(), payload.end());
    if ((flags & wire::flag::kEnd) != 0) {
        if (!handler(std::span<const std::byte>(message_), end)) {
            message_.resize(before);
            is_refused_ = true;
            return false;
        }
        position_ = end;
    }
    next_ = end;
    return true;
}

template <class Handler>
int LogReader::read_memory(Image& image, std::int64_t limit, int messages_max, Handler& handler) {
    int messages = 0;
    const auto on_fragment = [&](std::span<const std::byte> payload, const Header& header) {
        if (!take_fragment(payload, header.flags(), header.position(), handler)) {
            return ControlledAction::kAbort;
        }
        messages += header.is_end() ? 1 : 0;
        return messages == messages_max ? ControlledAction::kBreak : ControlledAction::kCommit;
    };
    while (messages < messages_max && next_ < limit) {
        const std::int64_t from = next_;
        const std::int64_t reached = image.controlled_peek(from, on_fragment, limit);
        next_ = std::max(next_, reached);  // behind padding
        if (next_ == from) {
            break;
        }
    }
    return messages;
}

template <class Handler>
int LogReader::read_files(std::int64_t limit, int messages_max, Handler& handler) {
    int messages = 0;
    while (messages < messages_max) {
        const FrameReader::Frame frame = files_->peek(limit);
        if (frame.bytes.empty()) {
            break;
        }
        if (frame.is_padding) {
            next_ += frame.length;
        } else {
            const wire::FrameHeader header = wire::read_frame_header(frame.bytes.data());
            const auto length = static_cast<std::size_t>(header.frame_length);
            if (!take_fragment(frame.bytes.first(length).subspan(wire::kDataHeaderLength), header.flags,
                    next_ + frame.length, handler)) {
                break;
            }
            messages += (header.flags & wire::flag::kEnd) != 0 ? 1 : 0;
        }
        files_->pass(frame);
    }
    return messages;
}

}  // namespace fulmar::cluster
