/// The implementation of a gateway: a writer into the order and a reader of it. Code that must not
/// block, such as the simulator, polls this class directly.
/// threads: single-threaded.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "fulmar/sequencer.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/gateway/gateway_feed.h"
#include "sequencer/client/gateway/gateway_start.h"
#include "sequencer/client/gateway/gateway_trouble_counter.h"
#include "sequencer/client/process_counters.h"
#include "sequencer/client/source_writer.h"
#include "sequencer/order/outbox.h"

namespace fulmar {

class Gateway::Core {
  public:
    /// The options and callbacks of a requester that owns this gateway.
    struct Owner {
        sequencer::SourceWriter::Terms terms;
        /// Called when the leader has confirmed the opening. If it returns false, nothing is replayed,
        /// regardless of the options.
        std::function<bool(const sequencer::SourceWriter::Opening&)> on_opening;
        sequencer::Inbox::OnLongAnswer on_long_answer;
        std::shared_ptr<cluster_client::KnownMembers> known;
        /// A gateway that cannot get the feed opens with Reads::kInboxAndPublished. One that loses the feed
        /// later ends with kTimedOut, so that its owner opens another.
        bool may_take_inbox;
        void (*on_left)(const Error&);
    };

    Core(Client& client, GatewayOptions options, Owner owner = {});
    [[nodiscard]] Client& client() const { return client_; }

    /// Waits until begin() succeeds, for at most connect_timeout.
    [[nodiscard]] Result<Done, sequencer::Ending> await_opening();
    /// Waits until all open messages are in the order, and gives up after kDeliveryTimeout without progress.
    /// Any that remain or were refused are reported to on_error, or else to Owner::on_left.
    void await_delivery();
    /// Makes progress with the opening. Returns true once the source is open and the feed has arrived. Do not
    /// call send(), flush(), poll(), survived() or bookmark() before that.
    [[nodiscard]] bool begin(Instant now);
    /// Describes what begin() is waiting for.
    [[nodiscard]] std::string step() const;
    /// Whether the members have confirmed the opening and the bookmark. begin() then only awaits a message.
    [[nodiscard]] bool knows_start() const { return feed_.has_value(); }
    /// The warning of a gateway that has taken its inbox for lack of the feed. It is empty otherwise.
    [[nodiscard]] const std::string& why_inbox() const { return why_inbox_; }
    /// Explains why begin() waits, if the gateway's own driver lacks space. It is empty otherwise.
    [[nodiscard]] std::string lack_of_space() const;

    SendResult send(std::span<const std::byte> message);
    /// Returns the number of batches sent.
    int flush();
    int poll(Instant now, const Handler& handler);
    [[nodiscard]] Instant next_due(Instant now) const;

    /// It may be called before begin(). The default is Receipts::kAtOnce.
    void want(sequencer::Receipts receipts);
    /// Tells the leader how many requests were given up in an overload. Returns false if the stream has no
    /// room.
    [[nodiscard]] bool tell_refusals(std::uint32_t count, bool shares_name);
    void end(const sequencer::Ending& ending) { writer_.end(ending); }

    /// Inside the handler: whether the present message was sent by an application's timer.
    [[nodiscard]] bool is_of_timer() const { return feed_->inbox().is_of_timer(); }
    [[nodiscard]] const Previous& previous() const { return previous_; }
    [[nodiscard]] const std::optional<Survived>& survived() const { return start_->survived(); }
    [[nodiscard]] Bookmark bookmark() const { return feed_->bookmark(); }
    [[nodiscard]] const sequencer::SourceWriter& writer() const { return writer_; }
    [[nodiscard]] std::uint64_t open_messages() const { return outbox_.size(); }
    [[nodiscard]] const std::optional<Error>& error() const { return writer_.error(); }

  private:
    static constexpr int kMessagesPerPoll = 64;
    /// send() checks for a full batch only after this many bytes, which is about one frame. Checking after
    /// every message would cost more than writing the message.
    static constexpr std::size_t kUnsentMax = 1'300;
    static constexpr Duration kShowInterval = milliseconds(250);
    /// After this many intervals without a message from the feed, which has a tick every second, the gateway
    /// reports the silence to the leader. That must happen within the 5 s for which a publication without
    /// status messages still accepts data. A pause of this process counts as one interval.
    static constexpr std::int64_t kSilentIntervalsMax = seconds(3).ns / kShowInterval.ns;
    /// A gateway without a feed repeats its recipient to the same leader only this often.
    static constexpr Duration kRecipientInterval = seconds(5);
    /// An idle gateway without a feed only has to keep its session alive.
    static constexpr Duration kIdleLook = milliseconds(100);
    static constexpr Duration kDeliveryTimeout = seconds(5);
    /// A gateway that may take its inbox waits this long for the feed, or for half of connect_timeout.
    static constexpr Duration kFeedTimeout = seconds(5);

    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): only an open gateway asks
    [[nodiscard]] bool can_take_inbox() const { return owner_.may_take_inbox && feed_->reads_feed(); }
    /// Ends the gateway with the error of its start, and returns false.
    [[nodiscard]] bool fail_to_resume();
    void begin_reading(Reads reads);
    /// Takes the inbox if one leader has served for a while, and the feed has not come.
    void take_inbox_if_overdue(Instant now);
    /// Idles for one round of a blocking wait.
    void pause(Waiter& waiter);
    /// Updates the counter that shows held or refused messages, and calls tell_leader().
    [[gnu::noinline]] void show(Instant now);
    [[nodiscard]] bool owes_recipient(Instant now) const;
    /// Reports to the leader which application the gateway writes to, and whether its feed is silent.
    void tell_leader(Instant now);

    Client& client_;
    GatewayOptions options_;
    sequencer::Outbox outbox_;
    std::size_t unsent_bytes_ = 0;  ///< bytes added to the outbox since the writer last sent
    std::uint64_t first_unflushed_ = 1;
    sequencer::SourceWriter writer_;
    cluster_client::Visitor visitor_;
    std::optional<sequencer::GatewayStart> start_;
    std::optional<sequencer::GatewayFeed> feed_;
    std::optional<sequencer::ProcessCounters> counters_;
    Instant read_at_{};  ///< when the feed last had a message
    Previous previous_;
    sequencer::GatewayTroubleCounter trouble_counter_{client_, options_.name};
    Instant show_at_{};
    Instant told_at_{};  ///< when a leader was last told the recipient
    std::int64_t told_term_ = -1;
    std::int64_t silent_intervals_ = 0;
    sequencer::Receipts receipts_ = sequencer::Receipts::kAtOnce;
    bool has_complained_ = false;
    Instant awaits_feed_since_{};
    std::int64_t awaits_feed_in_term_ = -1;
    std::string why_inbox_;
    Owner owner_;
};

}  // namespace fulmar
