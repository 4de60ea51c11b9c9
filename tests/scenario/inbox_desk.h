/// The programs of the scenes about inboxes: a gateway that checks all that it gets, and an application that
/// answers it.
///
/// A request describes itself, so that any reader can check it:
///
///     number u32 | length u32 | is to be published u8 | a fixed pattern
///
/// threads: one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/replica/follower_core.h"
#include "tests/sim/sim_process.h"
#include "tests/sim/snapshot_shelf.h"

namespace fulmar::scenario {

struct DeskRequest {
    static constexpr std::size_t kLengthAt = 4;
    static constexpr std::size_t kPublishAt = 8;
    static constexpr std::size_t kPatternAt = 9;

    /// Returns at least so many bytes of the pattern.
    static const std::byte* pattern(std::size_t length) {
        static std::vector<std::byte> bytes;
        while (bytes.size() < length) {
            bytes.push_back(static_cast<std::byte>(bytes.size() % 251));
        }
        return bytes.data();
    }
    /// Returns a request's number, or 0 if these bytes are not a whole request.
    static std::uint64_t number_of(std::span<const std::byte> bytes) {
        const std::size_t length = bytes.size();
        const bool is_whole =
            length >= kPatternAt && base::load_le<std::uint32_t>(bytes.data(), kLengthAt) == length &&
            std::memcmp(bytes.data() + kPatternAt, pattern(length) + kPatternAt, length - kPatternAt) == 0;
        return is_whole ? base::load_le<std::uint32_t>(bytes.data(), 0) : 0;
    }
};

/// Answers each request with the same bytes, and publishes those that ask for it.
struct Switchboard final : sim::SimProcess::Life, Application {
    Switchboard(Client& client, FollowerOptions options)
        : core(client, std::move(options), std::make_unique<sim::SnapshotShelf>(files)) {
        core.add("board", 1, *this);
    }
    int poll(Instant now) override { return is_paused ? 0 : core.poll(now); }
    [[nodiscard]] std::string end() const override { return core.error() ? core.error()->message : ""; }

    void on_message(const Sequenced& message, Turn& turn) override {
        if (message.bytes[DeskRequest::kPublishAt] != std::byte{0}) {
            turn.publish(message.bytes);
        }
        turn.reply(message.bytes);
    }
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        writer.write("no state");
        return true;
    }
    [[nodiscard]] Status load_snapshot(
        std::span<const std::byte> /*record*/, std::uint32_t /*version*/) override {
        return Done{};
    }
    [[nodiscard]] std::uint64_t state_hash() const override { return 0; }

    bool is_paused = false;
    sim::SnapshotShelf::Files files;
    Follower::Core core;
};

/// A gateway that sends numbered requests to everybody. It expects its own messages, their answers and the
/// messages of one publisher, each once and in order.
class Desk final : public sim::SimProcess::Life {
  public:
    Desk(Client& client, GatewayOptions options) : core(std::in_place, client, std::move(options)) {}

    int poll(Instant now) override {
        if (!core || is_paused || now < next_poll_) {
            return 0;
        }
        next_poll_ = now + poll_interval;
        if (!is_open) {
            is_open = core->begin(now);
            return 0;
        }
        const int work = send_wanted();
        try {
            return work + core->poll(now, handler_);
        } catch (const Thrown&) {
            return 1;
        }
    }
    [[nodiscard]] std::string end() const override { return ""; }

    /// Sends so many more requests, as fast as the gateway takes them.
    void ask(std::uint64_t count, std::size_t length = 64, bool is_published = false) {
        const std::byte* const pattern = DeskRequest::pattern(length);
        request_.assign(pattern, pattern + length);
        base::store_le(request_.data(), DeskRequest::kLengthAt, static_cast<std::uint32_t>(length));
        request_[DeskRequest::kPublishAt] = static_cast<std::byte>(is_published);
        wanted += count;
    }
    [[nodiscard]] SourceId id() const { return core->writer().opening()->id; }
    [[nodiscard]] EndReason end_reason() const { return core->writer().end_reason(); }
    /// Says what has gone wrong first, or is empty.
    [[nodiscard]] std::string trouble() const {
        return fault.empty() && core->error() ? core->error()->message : fault;
    }

    std::optional<Gateway::Core> core;  ///< Resetting it closes the gateway.
    bool is_open = false;
    bool is_paused = false;  ///< Its client goes on.
    Duration poll_interval{};
    std::uint64_t throws_every = 0;  ///< The handler throws after each message whose number is a multiple.

    std::uint64_t wanted = 0;
    // The numbers of the last messages that the handler has had.
    std::uint64_t own = 0;
    std::uint64_t answered = 0;
    std::uint64_t published = 0;
    std::string fault;  ///< describes the first message that was not as expected

  private:
    struct Thrown {};

    int send_wanted() {
        int work = 0;
        for (; sent_ < wanted; ++sent_, ++work) {
            base::store_le(request_.data(), 0, static_cast<std::uint32_t>(sent_ + 1));
            if (!core->send(request_).is_ok()) {
                break;
            }
        }
        return work;
    }
    void on_message(const Sequenced& message) {
        const std::uint64_t number = DeskRequest::number_of(message.bytes);
        const SourceId self = id();
        const bool is_next = message.from == self ? number == ++own && message.sequence == number
                             : message.to == self ? number == ++answered && message.answers == number
                                                  : number == ++published && message.to == kEverybody;
        const bool is_later = message.index > std::exchange(index_, message.index);
        if ((!is_next || !is_later || core->bookmark().index != message.index) && fault.empty()) {
            fault = "index " + std::to_string(message.index) + " from " + std::to_string(message.from) +
                    " to " + std::to_string(message.to) + " is request " + std::to_string(number) +
                    " and answers " + std::to_string(message.answers) + ", with the bookmark at " +
                    std::to_string(core->bookmark().index) + "; expected own " + std::to_string(own) +
                    ", answer " + std::to_string(answered) + " or published " + std::to_string(published);
        }
        if (throws_every != 0 && number % throws_every == 0) {
            throw Thrown{};
        }
    }

    const Gateway::Handler handler_ = [this](const Sequenced& message) { on_message(message); };
    std::vector<std::byte> request_;
    std::uint64_t sent_ = 0;
    std::uint64_t index_ = 0;
    Instant next_poll_{};
};

}  // namespace fulmar::scenario
