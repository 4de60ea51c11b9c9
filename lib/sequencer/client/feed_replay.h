/// What a reader has missed of the feed: asked of one member after another, until one sends it on a stream of
/// its own.
/// threads: one.  errors: gone_from(), when the members have it no more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "client/requested.h"
#include "cluster_client/ingress.h"
#include "config/channel_uri.h"
#include "fulmar/client.h"
#include "fulmar/time.h"

namespace fulmar::sequencer {

class FeedReplay {
  public:
    /// own: the reader's channel, with its endpoint.  ingress: streams to all members.
    FeedReplay(Client& client, config::ChannelUri own, std::unique_ptr<cluster_client::Ingress> ingress,
        std::uint64_t seed);

    void poll(Instant now);
    /// Wants the feed from this position on: of the member that sent it last, or of another one if that did
    /// not help. Members that were asked before and may yet answer stay asked until the first one begins.
    void ask(std::int64_t position, Instant now);
    /// That is enough.
    void stop();
    [[nodiscard]] bool is_asked() const { return asked_.session_id != 0; }
    [[nodiscard]] Instant asked_at() const { return asked_at_; }
    /// Members that were asked since anything came.
    [[nodiscard]] std::size_t tries() const { return tries_; }
    /// Null while nobody has answered.
    [[nodiscard]] Image* image();
    /// The subscription that image() belongs to; null without one.
    [[nodiscard]] Subscription* subscription() const { return subscription_.get(); }
    /// It has ended, or the member begins behind what was asked for.
    [[nodiscard]] bool is_in_vain() const { return is_in_vain_; }
    /// All members were asked, and the log of those that answered begins there or later.
    [[nodiscard]] std::optional<std::int64_t> gone_from() const;
    /// Something has come: who was asked before counts no more.
    void on_progress() {
        has_helped_ = has_helped_ || has_image_;
        tries_ = 0;
        first_there_.reset();
    }
    [[nodiscard]] const std::string& trouble() const { return trouble_; }

  private:
    struct Asked {
        std::size_t member = 0;
        std::int32_t session_id = 0;  ///< of the replay; 0: none
    };

    [[nodiscard]] std::size_t another_member() const;
    [[nodiscard]] Image* image_of(const Asked& asked);
    void send_request(Instant now);
    void send_stop(const Asked& asked);
    void stop_earlier();
    void discard_abandoned();
    void look_at_earlier();
    void look_at_image();

    Client& client_;
    const config::ChannelUri own_;
    const std::unique_ptr<cluster_client::Ingress> ingress_;
    base::Prng draws_;
    client::Requested<Subscription> subscription_;
    Instant retry_at_{};
    std::string address_;  // where this process listens for replays

    Asked asked_;
    std::vector<Asked> earlier_;  // none of them has begun
    std::int64_t position_ = 0;
    Instant asked_at_;
    Instant sent_at_;
    bool has_image_ = false;
    bool has_helped_ = false;
    bool is_in_vain_ = false;
    std::size_t tries_ = 0;
    std::optional<std::int64_t> first_there_;
    std::string trouble_;
};

}  // namespace fulmar::sequencer
