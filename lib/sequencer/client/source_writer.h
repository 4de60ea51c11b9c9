/// Writes one source's messages into the order. It keeps a session with the cluster, opens the source, and
/// sends the pending messages to the current leader.
///
/// When the session ends, the writer connects again and repeats its opening. A replica then simply continues.
/// A gateway continues too, unless the leader has meanwhile logged the end of its session (a Gone event). The
/// gateway must then stop, because applications may have acted on that event.
/// threads: single-threaded.
/// errors: error() is permanent, and nothing is sent after it is set.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "base/looks.h"
#include "cluster/history.h"
#include "cluster_client/connector.h"
#include "cluster_client/endpoints.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/batch_sender.h"
#include "sequencer/client/denial_watch.h"
#include "sequencer/client/queue_news.h"
#include "sequencer/order/inbox_schema.h"
#include "sequencer/order/outbox.h"

namespace fulmar::sequencer {

class SourceWriter final : private cluster_client::Companion {
  public:
    /// The leader's answer to the first open request.
    struct Opening {
        SourceId id = 0;
        std::uint32_t epoch = 0;
        std::uint64_t sequence = 0;  ///< the source's last message in this epoch
        std::uint64_t previous = 0;  ///< the source's last message in the previous epoch
        std::uint64_t previous_index = 0;
        std::uint64_t index = 0;
        std::int64_t position = 0;     ///< the log position before the opening
        cluster::HistoryId history{};  ///< Set only for a gateway.
        std::int64_t term = 0;         ///< Set only for a gateway.
        SourceId recipient = kEverybody;
        std::int32_t log_term_length = 0;  ///< Set only for a gateway.
        bool is_tenant = false;
    };
    /// The conditions that a requester's gateway puts on its opening (OpenFor).
    struct Terms {
        bool needs_recipient;  ///< Write to one application: Options::application, or else the only one.
        bool needs_free_name;  ///< Fail instead of fencing a connected gateway.
        std::optional<Opening> after;  ///< Open only if no other gateway has opened since this opening.
        std::uint64_t open_id;         ///< the open id of an unanswered attempt to repeat, or 0
    };
    struct Options {
        SequencerOptions sequencer;
        std::string name;
        SourceKind kind = SourceKind::kGateway;
        std::string replica;  ///< the replica's name, if the source is a group
        /// If true, a connect that times out is reported and retried.
        bool waits_for_cluster = false;
        /// A gateway's opening stays on trial until confirm(), as schema.h describes.
        bool needs_confirmation = false;
        std::string application{};  ///< the only recipient of a gateway's messages, if there is one
        bool is_eager = false;      ///< If true, batches leave room for an EagerBatch prefix.
        Terms terms{};
        bool wants_inbox = false;  ///< The gateway means to get its inbox on the session's egress.
    };
    using OnDelivery = std::function<void(const sbe::Decoder<Delivery>&, std::span<const std::byte> bytes)>;

    /// Says that an eager replica has read uncommitted entries of `term` after `after_index`. Only that
    /// term's leader may accept the answers to them.
    struct Uncommitted {
        std::int64_t term;  ///< 0: the replica has read no uncommitted entry
        std::uint64_t after_index;
    };

    /// `outbox` holds the messages to send. The caller releases those that it has seen in the log.
    SourceWriter(Client& client, Options options, Outbox& outbox)
        : client_(client), options_(std::move(options)), outbox_(outbox) {}
    ~SourceWriter() = default;
    SourceWriter(const SourceWriter&) = delete;
    SourceWriter& operator=(const SourceWriter&) = delete;

    /// Connects, opens the source, and processes the leader's messages.
    int poll(Instant now, int fragments_max = cluster_client::Session::kFragmentsPerPoll);
    /// Sets the function that poll() calls for each Delivery.
    void on_delivery(OnDelivery handler) { on_delivery_ = std::move(handler); }
    [[nodiscard]] Instant next_due(Instant now) const {
        return is_open() && !is_widening_ ? session_->next_due(now) : now + base::kUnsteadyLook;
    }
    /// Sends all full batches. With is_last_call it also sends a partial one. Returns the number sent.
    int send(bool is_last_call, Uncommitted read = {});
    /// Sends the whole outbox again. Call this when the outbox's messages were renumbered.
    void rewind(Instant now) {
        if (sender_) {
            sender_->on_new_leader(now);
        }
    }
    /// Sends a short message of type M about this source. Returns false if it cannot be sent now.
    template <class M, class Fill>
    bool send_control(Fill&& fill);
    /// Call this when the gateway's open() can no longer fail. poll() then sends the confirmation until
    /// is_confirmed(). Idempotent.
    void confirm();
    [[nodiscard]] bool is_confirmed() const { return confirmation_ == Confirmation::kLogged; }

    /// True if messages can be sent now. It is false while the session is being replaced.
    [[nodiscard]] bool is_open() const { return sender_.has_value(); }
    [[nodiscard]] const Outbox& outbox() const { return outbox_; }
    /// Empty until the source has been opened.
    [[nodiscard]] const std::optional<Opening>& opening() const { return opening_; }
    /// It differs from Options::name once the leader has picked a free one.
    [[nodiscard]] const std::string& name() const { return options_.name; }
    /// The name for errors. It is the shared name until the gateway has a number of its own.
    [[nodiscard]] std::string shown_name() const;
    /// Why the writer has last had a message refused that the log would take, or empty.
    [[nodiscard]] const std::string& why_unsent() const { return why_unsent_; }
    [[nodiscard]] std::uint64_t open_id() const { return open_id_; }
    /// The id of Options::application, once the source has been opened.
    [[nodiscard]] SourceId recipient() const { return recipient_; }
    /// It is open, its leader can be reached, and nothing waits for that leader.
    [[nodiscard]] bool is_idle() const {
        return is_open() && session_->is_idle() && !is_waiting() && !is_widening_;
    }
    /// The id of the cluster session. Valid only while is_open().
    [[nodiscard]] std::int64_t session_id() const { return session_->id(); }
    /// The term of the leader that the writer sends to. Valid only while is_open().
    [[nodiscard]] std::int64_t leader_term() const { return session_->leader().leadership_term_id; }
    /// All messages up to this number are in the order.
    [[nodiscard]] std::uint64_t sequenced() const { return sequenced_; }
    /// The leader has appended the messages up to this number. Valid only while is_open().
    [[nodiscard]] std::uint64_t taken() const { return std::max(sender_->taken(), outbox_.first() - 1); }
    [[nodiscard]] const QueueNews& queue() const { return queue_; }
    /// How long the last open request has taken.
    [[nodiscard]] Duration round_trip() const { return round_trip_; }
    /// The longest message allowed. It is known once the source has been opened.  units: bytes
    [[nodiscard]] std::size_t max_length() const { return max_length_; }
    /// Sets the longest message that the log accepts. A longer one is refused in the log.  units: bytes
    void set_max_length(std::size_t length) { max_length_ = length; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// Why the writer has ended. It is kNone until error() is set.
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }
    /// Describes what the writer is waiting for before it is open.
    [[nodiscard]] std::string_view step() const;
    /// Ends the writer for a reason that its owner has found.
    void end(const Ending& ending);
    /// Connects again, and thereby learns whether the source is still its own. Valid only while is_open().
    void replace_session(std::string why) { session_->give_up(std::move(why)); }
    /// From now on the writer connects to the members in `known` instead of the configured ones, once `known`
    /// lists any.
    void follow_members(std::shared_ptr<cluster_client::KnownMembers> known) { known_ = std::move(known); }

  private:
    struct Receiver;
    enum class Confirmation : std::uint8_t { kNotRequested, kRequested, kLogged };

    // ---- Companion
    [[nodiscard]] std::uint16_t schema_id() const override { return SequencerSchema::kId; }
    void on_message(std::span<const std::byte> message) override;
    void on_new_leader() override;
    /// A held writer does not search for another leader between two assurances.
    [[nodiscard]] bool is_waiting() const override {
        return !sender_ ||
               (sender_->is_waiting() && (queue_.hold == Hold::kNone || now_ - queue_.heard_at > seconds(1)));
    }

    /// True while a replica must wait before it sends. A new leader accepts a replica's messages only after
    /// the replica has read its group's earlier messages in the order.
    [[nodiscard]] bool must_catch_up() const {
        return options_.kind == SourceKind::kGroup && now_ < catch_up_deadline_ &&
               (!catch_up_to_ || outbox_.first() <= *catch_up_to_);
    }
    [[nodiscard]] bool needs_recipient() const {
        return options_.terms.needs_recipient || !options_.application.empty();
    }
    void on_answer(const sbe::Decoder<OpenAnswer>& answer);
    void on_progress(const sbe::Decoder<Progress>& progress, std::span<const std::byte> message);
    void on_queue(std::span<const std::byte> progress);
    void on_denial(DenialCause cause);
    /// Ends a gateway if the leader expects a message that was already committed, which means that the log
    /// has lost it. Returns whether the gateway has ended.
    [[nodiscard]] bool end_if_lost(std::uint64_t next);
    [[nodiscard]] int connect();
    void on_connect_failure(const ClusterError& why);
    void on_session_end();
    /// Handles a message that is too long for the current stream to the leader.
    [[gnu::cold]] OfferResult offer_long(std::span<const std::byte> head, std::span<const std::byte> message);
    /// Whether the outbox has nothing further for this message's recipient and cause.
    [[nodiscard, gnu::cold]] bool is_last_answer(std::uint64_t number) const;
    void note_leader();
    [[gnu::noinline]] void tell_placement();
    void send_open();
    /// The value of the open request's `replica` field. A gateway puts its step of the opening there.
    [[nodiscard]] std::string_view replica_or_step() const;
    void report(const Error& error) const;
    [[nodiscard]] ClusterClientOptions session_options() const;

    Client& client_;
    Options options_;
    Outbox& outbox_;
    DenialWatch denial_{client_};
    Instant now_{};
    std::unique_ptr<cluster_client::Connector> connector_;
    std::unique_ptr<cluster_client::Session> session_;
    std::shared_ptr<cluster_client::KnownMembers> known_;
    std::uint64_t open_id_ = options_.terms.open_id;
    SourceId recipient_ = options_.terms.after ? options_.terms.after->recipient : kEverybody;
    bool lacks_offer_ = false;
    Instant resend_at_{};
    Instant connect_at_{};       ///< when the present attempt has begun, or the next one may
    Duration connect_spread_{};  ///< the longest random pause after the driver was slow
    /// The number of open requests, not counting confirmations, that this leader has not answered. The count
    /// tells which answer belongs to the confirmation, because all answers look alike.
    std::uint64_t unanswered_ = 0;
    Confirmation confirmation_ = Confirmation::kNotRequested;
    EndReason refusal_reason_ = EndReason::kRefused;
    cluster::HistoryId history_;  ///< This and the next four arrive before the leader's OpenAnswer.
    std::int64_t answer_term_ = 0;
    std::int32_t log_term_length_ = 0;
    bool is_tenant_ = false;
    std::string offered_name_;
    OnDelivery on_delivery_;
    std::optional<Opening> opening_;
    std::optional<BatchSender> sender_;
    std::int64_t progress_term_ = 0;                 ///< the term of the latest progress report
    std::optional<std::uint64_t> catch_up_to_;       ///< the last sequenced message when this term started
    Instant catch_up_deadline_{};                    ///< when must_catch_up() stops waiting
    std::optional<std::int32_t> placement_counter_;  ///< looked up once (layout/placement.h)
    std::int32_t told_placement_ = 0;                ///< to the present leader
    Instant placement_due_ = Instant::never();
    std::uint64_t sequenced_ = 0;
    QueueNews queue_;
    Instant opened_at_{};  ///< when the oldest unanswered open request was sent
    Duration round_trip_{};
    std::size_t max_length_ = 0;
    bool is_widening_ = false;  ///< The next message waits for a stream with longer terms.
    Instant widen_at_{};        ///< when the driver may be asked for that stream again
    std::string why_unsent_;
    std::optional<Error> error_;
    EndReason end_reason_ = EndReason::kNone;
};

template <class M, class Fill>
bool SourceWriter::send_control(Fill&& fill) {
    constexpr std::size_t kNamesMax = 512;
    if (!is_open()) {
        return false;
    }
    std::array<std::byte, sbe::encoded_length<M> + kNamesMax> buffer;
    sbe::Encoder<M> message(buffer);
    message.template set<"clusterSessionId">(session_->id()).template set<"source">(opening_->id);
    fill(message);
    const auto encoded = message.finish();
    if (!encoded) {
        return false;
    }
    const std::span<const std::byte> bytes = *encoded;
    return session_->offer_as_is({&bytes, 1}).is_ok();
}

}  // namespace fulmar::sequencer
