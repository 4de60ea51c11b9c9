/// A gateway that reopens after the cluster has ended its session, or after its media driver has ended
/// (lib/decisions/0099). It never blocks, and is the core of a Requester. The caller connects to the media
/// driver, and passes each new Client to use().
/// threads: single-threaded.
/// errors: error() is permanent.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "fulmar/requester.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/gateway/open_requests.h"
#include "sequencer/client/gateway/request_window.h"

namespace fulmar::sequencer {

class LastingGateway {
  public:
    using Awaits = OpenRequests::Awaits;
    /// Where the first gateway begins to read, as in GatewayOptions. on_message then also receives the
    /// messages that earlier gateways of this name have written.
    struct Resumption {
        std::uint64_t from;
        std::optional<Bookmark> bookmark;
        bool may_take_inbox;  ///< See Gateway::Core::Owner. on_error gets the warning.
    };
    /// What the first opening has found.
    struct Beginning {
        std::uint64_t index = 0;     ///< the index of the opening
        std::uint64_t previous = 0;  ///< Earlier gateways of this name have no message after this index.
        std::optional<Gateway::Survived> survived{};
    };

    explicit LastingGateway(RequesterOptions options, const Resumption& resumption = {});
    /// Offers the unsent requests to the driver, as far as it has room.
    ~LastingGateway();
    LastingGateway(const LastingGateway&) = delete;
    LastingGateway& operator=(const LastingGateway&) = delete;

    /// False until use(), and again after the driver has ended. The former client may then be destroyed.
    [[nodiscard]] bool has_client() const { return client_ != nullptr; }
    /// Returns the members learned from the cluster, or else those in the options.
    [[nodiscard]] std::string members() const { return known_->endpoints(options_.sequencer.members); }
    /// Sets the client of the media driver. `channel` is where the members reach this client.
    void use(Client& client, std::string channel);

    /// Queues a request. Call this only after has_opened(). A timeout of 0 has the deadline
    /// OpenRequests::kAtOnce.
    /// errors: as for Requester::request().
    [[nodiscard]] Status request(std::span<const std::byte> bytes, Instant deadline,
        Requester::Callback callback, Awaits awaits = Awaits::kAnswer);
    /// Opens, sends, receives and expires requests. Rethrows the first exception of a callback.
    int poll(Instant now);
    [[nodiscard]] Instant next_due(Instant now) const;

    [[nodiscard]] bool has_opened() const { return max_length_ != 0; }
    /// Explains in one line why no gateway has opened yet.
    [[nodiscard]] std::string why_closed() const;
    [[nodiscard]] std::size_t open_requests() const { return requests_.size(); }
    /// Prepares the end. It calls `step`, which must poll this gateway and return the time, until all
    /// requests are in the order, or for `patience` without progress. They do not time out, and get no
    /// callbacks. Returns a line about those that may be lost, with `lost` earlier ones, or nothing.
    [[nodiscard]] std::string deliver(
        Instant now, Duration patience, const std::function<Instant()>& step, std::size_t lost = 0);
    [[nodiscard]] std::size_t max_length() const { return max_length_; }
    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] SourceId id() const { return epoch_ ? epoch_->id : kEverybody; }
    [[nodiscard]] const Beginning& beginning() const { return beginning_; }
    /// The place after the last message that was read. Inside a callback, that includes present().
    [[nodiscard]] Bookmark bookmark() const {
        return is_open_ ? gateway_->bookmark() : bookmark_.value_or(Bookmark{});
    }
    /// Inside a callback: the message that is being read, or null. For a timeout, it may be a later message
    /// that is unrelated to the request.
    [[nodiscard]] const Sequenced* present() const { return present_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }

  private:
    /// A gateway that shares its name gives up after it has lost so many names in a row.
    static constexpr std::uint64_t kNameLossesMax = 512;

    static constexpr Duration kRetryPause = milliseconds(100);

    /// After kPause without a poll, answers may be waiting in the feed. Timeouts are then delayed for up to
    /// kCatchUp, so that those answers are read first.
    static constexpr Duration kPause = milliseconds(250);
    static constexpr Duration kCatchUp = seconds(1);

    /// Whether the leader has lately said that this gateway waits for its turn.
    [[nodiscard]] bool awaits_turn(Instant now) const {
        return is_open_ && gateway_->writer().queue().awaits_turn(now);
    }
    [[nodiscard]] int expire(Instant now);
    [[nodiscard]] std::string link_refusal() const;
    void open();
    /// Called when the leader has confirmed an opening. Returns whether the feed must be replayed from the
    /// bookmark.
    [[nodiscard]] bool on_epoch(const SourceWriter::Opening& opening);
    [[nodiscard]] int serve(Instant now);
    /// Gives the waiting requests their numbers, as far as the window allows, or refuses them. Returns 1
    /// after a refusal.
    int send_waiting(Instant now);
    [[nodiscard]] bool may_send() const {
        return requests_.has_unsent() && (window_.has_room() || requests_.has_urgent());
    }
    void explain_hold();
    /// Counts requests that were given up while the gateway was held. Those of an overload are reported to
    /// the leader.
    void count_refusals(std::uint64_t count);
    void on_message(const Sequenced& message);
    void on_long_answer(SourceId from, const LongAnswer& answer);
    void on_gateway_end(Instant now);
    /// Starts over under another of the shared names.
    void change_name(const Ending& why);
    void end(const Ending& ending);

    RequesterOptions options_;
    std::string name_;
    std::uint64_t names_tried_ = 0;
    Client* client_ = nullptr;
    const std::shared_ptr<cluster_client::KnownMembers> known_ =
        std::make_shared<cluster_client::KnownMembers>();
    std::unique_ptr<Gateway::Core> gateway_;
    const Gateway::Handler handler_ = [this](const Sequenced& message) {
        present_ = &message;
        on_message(message);
        present_ = nullptr;
    };
    const Sequenced* present_ = nullptr;
    const Resumption resumption_;
    Beginning beginning_;
    bool is_open_ = false;                        // gateway_->begin() has succeeded
    std::optional<SourceWriter::Opening> epoch_;  // this requester's latest opening
    std::uint64_t unanswered_id_ = 0;   // the open id of an unanswered opening, which may be in the log
    std::optional<Bookmark> bookmark_;  // the bookmark of the last gateway that was open
    std::uint64_t forgotten_ = 0;       // No replay goes back before this index.
    Instant polled_at_{};
    std::optional<Instant> caught_up_at_;
    Instant retry_at_{};
    std::string last_failure_;
    bool is_replay_lost_ = false;  // The members have purged what follows the bookmark.
    std::size_t max_length_ = 0;
    std::size_t lost_ = 0;  // the requests that have ended outside the order during deliver()
    OpenRequests requests_;
    Receipts receipts_ = Receipts::kWithAnswers;  ///< until a caller awaits only the order
    RequestWindow window_;
    Hold last_hold_ = Hold::kNone;
    std::string why_held_;
    std::uint32_t untold_refusals_ = 0;
    Instant tell_refusals_at_{};
    std::optional<Error> error_;
    EndReason end_reason_ = EndReason::kNone;
};

}  // namespace fulmar::sequencer
