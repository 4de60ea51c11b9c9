/// Reads the order for a gateway, and passes its messages to the gateway's Inbox. They come from the feed, or
/// from the members' selection for this gateway (inbox_reader.h).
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
#include "sequencer/client/gateway/inbox_reader.h"
#include "sequencer/client/locator.h"

namespace fulmar::sequencer {

class GatewayFeed {
  public:
    /// The client, the visitor, the options and the writer must outlive this object. The writer must be open,
    /// and `start` finished.
    GatewayFeed(Client& client, cluster_client::Visitor& visitor, const GatewayOptions& options,
        SourceWriter& writer, const GatewayStart& start, Inbox::OnLongAnswer on_long_answer = {});

    /// Returns true once something has arrived. No message is consumed.
    [[nodiscard]] bool await(Instant now);
    /// Reads up to `messages_max` messages of the log, and returns how many.
    int poll(Instant now, const Gateway::Handler& handler, int messages_max) {
        if (causes_until_ != 0 || turned_at_ != 0) [[unlikely]] {
            return poll_for_causes(now, handler, messages_max);
        }
        return read(
            now, [&](std::span<const std::byte> message) { return take(message, handler); }, messages_max);
    }

    void want(Receipts receipts) {
        if (selected_) {
            selected_->want(receipts);
        }
    }
    /// The outbox must keep the gateway's messages from this number on, since receipts lack them.
    [[nodiscard]] std::uint64_t needed_from() const {
        return selected_ ? inbox_.sequenced() + 1 : UINT64_MAX;
    }

    [[nodiscard]] const Inbox& inbox() const { return inbox_; }
    [[nodiscard]] static bool takes_inbox(Reads wanted, const SourceWriter::Opening& opening) {
        return opening.is_tenant || (wanted != Reads::kDefault && wanted != Reads::kFeed);
    }
    [[nodiscard]] bool reads_feed() const { return !selected_; }
    [[nodiscard]] bool is_live() const { return selected_ ? selected_->is_live() : reader_->is_live(); }
    /// Whether the writer should leave the leader's messages in their stream for now.
    [[nodiscard]] bool is_full() const { return selected_ && selected_->is_full() && !locator_; }
    /// The length of the log's terms, once await() has returned true.
    [[nodiscard]] std::int32_t term_length() const {
        return selected_ ? opening_.log_term_length : reader_->term_length();
    }
    [[nodiscard]] Bookmark bookmark() const;
    [[nodiscard]] const std::optional<Ending>& error() const {
        if (inbox_.error() || is_overtaken()) {
            return inbox_.error();
        }
        return guard_.error() ? guard_.error() : reader_error();
    }

  private:
    template <class Take>
    int read(Instant now, Take&& take_one, int messages_max) {
        if (selected_) {
            return selected_->poll(now, take_one, messages_max);
        }
        return reader_->poll(
            now, [&take_one](std::span<const std::byte> message, std::int64_t) { return take_one(message); },
            messages_max);
    }
    [[nodiscard]] const std::optional<Ending>& reader_error() const {
        return selected_ ? selected_->error() : reader_->error();
    }
    /// How far the reader has come: a position of the feed, or an index of the selection.
    [[nodiscard]] std::int64_t progress() const {
        return selected_ ? static_cast<std::int64_t>(selected_->index()) : reader_->position();
    }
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
        return reader_error() && reader_error()->reason == EndReason::kLogPurged && progress() < turned_at_;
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
    // Exactly one of these two is set.
    std::optional<FeedReader> reader_;
    std::optional<InboxReader> selected_;
    /// The last index at which an earlier run of this gateway may have a message that the inbox has not read.
    /// It is 0 if there is no such message, or if the feed will not rewind any more.
    std::uint64_t causes_until_ = 0;
    /// The progress() when the feed rewound. It is 0 once the feed is back there.
    std::int64_t turned_at_ = 0;
    std::optional<Locator> locator_;
    bool is_locating_oldest_ = false;
};

}  // namespace fulmar::sequencer
