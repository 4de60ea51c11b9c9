/// Reads the feed for a gateway, and passes its messages to the gateway's Inbox.
///
/// The inbox can match an answer to its request only after reading that request. A gateway that resumes in
/// the middle of the log may meet an answer to a request from before its starting place. This class then
/// rewinds to the request, and delivers nothing twice. If the members purge that part of the log meanwhile,
/// reading continues from the oldest place that is left.
/// threads: single-threaded.
/// errors: error() is permanent.
#pragma once

#include <cstdint>
#include <optional>

#include "fulmar/sequencer.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/gateway/gateway_guard.h"
#include "sequencer/client/gateway/gateway_start.h"
#include "sequencer/client/gateway/inbox.h"
#include "sequencer/client/locator.h"

namespace fulmar::sequencer {

class GatewayFeed {
  public:
    /// The client, the visitor and the options must outlive this object. The writer must be open, and `start`
    /// finished.
    GatewayFeed(Client& client, cluster_client::Visitor& visitor, const GatewayOptions& options,
        const SourceWriter& writer, const GatewayStart& start, Inbox::OnLongAnswer on_long_answer = {});

    /// Returns true once the first message has arrived. The message is not consumed.
    [[nodiscard]] bool await(Instant now);
    /// Reads up to `messages_max` messages of the log, and returns how many.
    int poll(Instant now, const Gateway::Handler& handler, int messages_max) {
        if (causes_until_ != 0 || turned_at_ != 0) [[unlikely]] {
            return poll_for_causes(now, handler, messages_max);
        }
        return reader_->poll(
            now,
            [this, &handler](
                std::span<const std::byte> message, std::int64_t) { return take(message, handler); },
            messages_max);
    }

    [[nodiscard]] const Inbox& inbox() const { return inbox_; }
    [[nodiscard]] const FeedReader& reader() const { return *reader_; }
    [[nodiscard]] Bookmark bookmark() const;
    [[nodiscard]] const std::optional<Ending>& error() const {
        if (inbox_.error() || is_overtaken()) {
            return inbox_.error();
        }
        return guard_.error() ? guard_.error() : reader_->error();
    }

  private:
    /// Passes a message to the inbox. Returns false if it belongs to another history than the gateway's
    /// opening.
    [[nodiscard]] bool take(std::span<const std::byte> message, const Gateway::Handler& handler) {
        if (!guard_.admits(message)) [[unlikely]] {
            return false;
        }
        (void)inbox_.take(message, handler);
        return true;
    }
    /// Whether the log was purged at the reader's position during a rewind, where the handler needs no
    /// messages.
    [[nodiscard]] bool is_overtaken() const {
        return reader_->error() && reader_->error()->reason == EndReason::kLogPurged &&
               reader_->position() < turned_at_;
    }
    void read_from(const Trace& trace, std::uint64_t index);
    int poll_for_causes(Instant now, const Gateway::Handler& handler, int messages_max);
    void locate_oldest();
    void go_back();
    void evade_purge();

    Client& client_;
    cluster_client::Visitor& visitor_;
    const GatewayOptions& options_;
    const SourceWriter::Opening opening_;
    std::uint64_t seed_;
    const std::int64_t first_position_;
    GatewayGuard guard_;
    Inbox inbox_;
    std::optional<FeedReader> reader_;
    /// The last index at which an earlier run of this gateway may have a message that the inbox has not read.
    /// It is 0 if there is no such message, or if the feed will not rewind any more.
    std::uint64_t causes_until_ = 0;
    /// The position that the feed had reached when it rewound. It is 0 once the feed is back there.
    std::int64_t turned_at_ = 0;
    std::optional<Locator> locator_;
    bool is_locating_oldest_ = false;
};

}  // namespace fulmar::sequencer
