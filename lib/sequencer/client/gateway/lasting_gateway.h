/// The protocol of a Requester: it opens a gateway, and opens the next one when the cluster has declared it
/// gone or its driver has ended (lib/decisions/0099). It never blocks, and its owner brings the driver.
/// threads: one.  errors: error() is permanent.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/prng.h"
#include "fulmar/requester.h"
#include "sequencer/client/gateway/gateway_core.h"
#include "sequencer/client/gateway/open_requests.h"

namespace fulmar::sequencer {

class LastingGateway {
  public:
    using Awaits = OpenRequests::Awaits;
    /// As in GatewayOptions, for the first opening. on_message then also gets the name's earlier messages.
    struct Resumption {
        std::uint64_t from;
        std::optional<Bookmark> bookmark;
    };
    /// What the first opening has found.
    struct Beginning {
        std::uint64_t index = 0;     ///< of the opening
        std::uint64_t previous = 0;  ///< The order has no earlier gateway's message after this index.
        std::optional<Gateway::Survived> survived{};
    };

    /// The seed chooses among shared names.
    LastingGateway(RequesterOptions options, std::uint64_t seed, const Resumption& resumption = {});
    /// It hands the requests that wait to the driver, as far as that has room.
    ~LastingGateway();
    LastingGateway(const LastingGateway&) = delete;
    LastingGateway& operator=(const LastingGateway&) = delete;

    /// False at first, and after the driver has ended. The former client may then be destroyed.
    [[nodiscard]] bool has_client() const { return client_ != nullptr; }
    /// Returns the members that it has learnt, or those of the options.
    [[nodiscard]] std::string members() const { return known_->endpoints(options_.sequencer.members); }
    /// channel: where the members reach this client.
    void use(Client& client, std::string channel);

    /// Call it only after has_opened().  errors: as Requester::request().
    [[nodiscard]] Status request(std::span<const std::byte> bytes, Instant deadline,
        Requester::Callback callback, Awaits awaits = Awaits::kAnswer);
    /// It throws what a callback has thrown.
    int poll(Instant now);
    [[nodiscard]] Instant next_due(Instant now) const;

    [[nodiscard]] bool has_opened() const { return max_length_ != 0; }
    /// Says in one line why it has not opened yet.
    [[nodiscard]] std::string why_closed() const;
    [[nodiscard]] std::size_t open_requests() const { return requests_.size(); }
    [[nodiscard]] std::size_t unordered_requests() const { return requests_.unordered(); }
    /// From now on the open requests do not time out, their ends go to this callback, and no other message
    /// goes anywhere.
    void redirect(const Requester::Callback& callback);
    [[nodiscard]] std::size_t max_length() const { return max_length_; }
    [[nodiscard]] const std::string& name() const { return name_; }
    [[nodiscard]] SourceId id() const { return epoch_ ? epoch_->id : kEverybody; }
    [[nodiscard]] const Beginning& beginning() const { return beginning_; }
    /// The place after the last message that it has read. In a callback, that includes present().
    [[nodiscard]] Bookmark bookmark() const {
        return is_open_ ? gateway_->bookmark() : bookmark_.value_or(Bookmark{});
    }
    /// In a callback: the message that it is reading, or null. A timeout may come with a later message.
    [[nodiscard]] const Sequenced* present() const { return present_; }
    [[nodiscard]] const std::optional<Error>& error() const { return error_; }
    [[nodiscard]] EndReason end_reason() const { return end_reason_; }

  private:
    /// So many processes can share a name. A search for a free one ends after twice as many attempts.
    static constexpr std::uint64_t kSharedNamesMax = 256;

    static constexpr Duration kRetryPause = milliseconds(100);

    /// After so long without a poll, answers may be waiting. Timeouts then wait until those are read.
    static constexpr Duration kPause = milliseconds(250);
    static constexpr Duration kCatchUp = seconds(1);

    [[nodiscard]] int expire(Instant now);
    [[nodiscard]] std::string link_refusal() const;
    void open();
    /// The leader has answered. Returns whether the feed must replay what follows the bookmark.
    [[nodiscard]] bool on_epoch(const SourceWriter::Opening& opening);
    [[nodiscard]] int serve(Instant now);
    void send_waiting();
    void on_message(const Sequenced& message);
    void on_long_answer(SourceId from, const LongAnswer& answer);
    void on_gateway_end(Instant now);
    /// Begins again under another of the shared names.
    void change_name(const Ending& why);
    void end(const Ending& ending);

    RequesterOptions options_;
    base::Prng random_;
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
    bool is_open_ = false;                        // gateway_ has begun
    std::optional<SourceWriter::Opening> epoch_;  // the latest of this requester
    std::uint64_t unanswered_id_ = 0;             // of an opening that the log may have
    std::optional<Bookmark> bookmark_;            // of the latest gateway that has begun
    std::uint64_t forgotten_ = 0;                 // No replay goes back before this index.
    Instant polled_at_{};
    std::optional<Instant> caught_up_at_;
    Instant retry_at_{};
    std::string last_failure_;
    bool is_replay_lost_ = false;  // The members have purged what follows the bookmark.
    std::size_t max_length_ = 0;
    OpenRequests requests_;
    std::optional<Error> error_;
    EndReason end_reason_ = EndReason::kNone;
};

}  // namespace fulmar::sequencer
