/// One source's way into the order: a session with the cluster, the opening of the source, and its outbox on
/// the way to whoever leads.
///
/// A session that ends is replaced by another one that opens the source by the same request. That attaches a
/// replica to its group again. A gateway goes on only while the log has not given it up, since applications
/// may have acted on its end.
/// threads: one.  errors: error() stays, and nothing is sent any more.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "cluster_client/connector.h"
#include "fulmar/sequencer.h"
#include "sequencer/application/ending.h"
#include "sequencer/client/batch_sender.h"
#include "sequencer/order/outbox.h"
#include "sequencer/order/schema.h"

namespace fulmar::sequencer {

class SourceWriter final : private cluster_client::Companion {
  public:
    struct Options {
        SequencerOptions sequencer;
        std::string name;
        SourceKind kind = SourceKind::kGateway;
        std::string replica;  ///< of a group
        /// A connect that fails before the first opening is reported and tried again, like a later one.
        bool waits_for_cluster = false;
        /// A gateway's opening stays on trial until confirm(), as schema.h describes.
        bool needs_confirmation = false;
    };
    /// What the log said when it had the opening.
    struct Opening {
        SourceId id = 0;
        std::uint32_t epoch = 0;
        std::uint64_t sequence = 0;  ///< the source's last in this epoch
        std::uint64_t previous = 0;  ///< and in the one before
        std::uint64_t previous_index = 0;
        std::uint64_t index = 0;
        std::int64_t position = 0;  ///< of the log, before the opening
    };

    /// outbox: its owner releases what it has read in the log.
    SourceWriter(Client& client, Options options, Outbox& outbox)
        : client_(client), options_(std::move(options)), outbox_(outbox) {}
    ~SourceWriter() = default;
    SourceWriter(const SourceWriter&) = delete;
    SourceWriter& operator=(const SourceWriter&) = delete;

    /// Does what is due for connection and opening, and hears the leader.
    int poll(Instant now);
    /// Sends batches that are full, and with the last call of a round the rest. Returns how many.
    int send(bool is_last_call);
    /// A short message of type M about this source. False: not now.
    template <class M, class Fill>
    bool say(Fill&& fill);
    /// The gateway's open() cannot fail any more. poll() tells the log so until is_confirmed(). Idempotent.
    void confirm();
    [[nodiscard]] bool is_confirmed() const { return confirmation_ == Confirmation::kLogged; }

    /// Its messages are taken now. While a session is replaced they are not.
    [[nodiscard]] bool is_open() const { return sender_.has_value(); }
    /// Nothing: the source was not opened yet.
    [[nodiscard]] const std::optional<Opening>& opening() const { return opening_; }
    [[nodiscard]] std::uint64_t open_id() const { return open_id_; }
    /// With the cluster, while it is open.
    [[nodiscard]] std::int64_t session_id() const { return session_->id(); }
    /// All up to this number are in the order.
    [[nodiscard]] std::uint64_t sequenced() const { return sequenced_; }
    /// Longest message; known when it was opened.  units: bytes
    [[nodiscard]] std::size_t max_length() const { return max_length_; }
    /// The log takes messages of this length. A longer one is refused in the log.  units: bytes
    void set_max_length(std::size_t length) { max_length_ = length; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    /// It is kNone until error() is set.
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }
    /// What it waits for before it is open.
    [[nodiscard]] std::string_view step() const;
    /// Somebody else knows why this source may not write any more.
    void end(const Ending& ending);

  private:
    struct Receiver;
    enum class Confirmation : std::uint8_t { kNotAsked, kAsked, kLogged };

    // ---- Companion
    [[nodiscard]] std::uint16_t schema_id() const override { return SequencerSchema::kId; }
    void on_message(std::span<const std::byte> message) override;
    void on_new_leader() override;
    [[nodiscard]] bool is_waiting() const override { return !sender_ || sender_->is_waiting(); }

    /// A new leader takes a replica's messages when the replica has read what the order had before.
    [[nodiscard]] bool has_to_read() const {
        return options_.kind == SourceKind::kGroup && now_ < read_by_ &&
               (!read_until_ || outbox_.first() <= *read_until_);
    }
    void on_answer(const sbe::Decoder<OpenAnswer>& answer);
    void on_progress(const sbe::Decoder<Progress>& progress);
    void on_denial(DenialCause cause);
    [[nodiscard]] int connect();
    void on_connect_failure(const ClusterError& why);
    void on_session_end();
    /// Deals with a message that the stream to the leader is too short for.
    [[gnu::cold]] OfferResult offer_long(std::span<const std::byte> head, std::span<const std::byte> message);
    void ask();
    /// What an opening says in the field of the replica's name.
    [[nodiscard]] std::string_view replica_or_step() const;
    void report(const Error& error) const;
    [[nodiscard]] ClusterClientOptions session_options() const;

    Client& client_;
    const Options options_;
    Outbox& outbox_;
    Instant now_{};
    std::unique_ptr<cluster_client::Connector> connector_;
    std::unique_ptr<cluster_client::Session> session_;
    std::uint64_t open_id_ = 0;
    Instant ask_at_{};
    /// Openings other than confirmations that this leader has not answered. All answers look alike.
    std::uint64_t unanswered_ = 0;
    Confirmation confirmation_ = Confirmation::kNotAsked;
    EndReason refusal_reason_ = EndReason::kRefused;
    std::optional<Opening> opening_;
    std::optional<BatchSender> sender_;
    std::int64_t told_term_ = 0;               ///< of the leader that told this writer last how far it is
    std::optional<std::uint64_t> read_until_;  ///< the last message when it began to lead; nothing: not known
    Instant read_by_{};                        ///< afterwards it sends all the same
    std::uint64_t sequenced_ = 0;
    std::size_t max_length_ = 0;
    std::optional<Error> error_;
    EndReason end_reason_ = EndReason::kNone;
};

template <class M, class Fill>
bool SourceWriter::say(Fill&& fill) {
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
