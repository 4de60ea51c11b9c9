/// Members' feeds as they come, in one image: the first copy of each frame counts, whichever member it is
/// from. So many feeds are taken that one of them goes on as long as a quorum of the members does. A member
/// can be spared, as the leader has most to do. Where a member has the reader's media driver, its feed is
/// read there instead, and none comes over the network.
/// threads: one.  errors: what the driver refuses is kept in trouble() and tried again.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/requested.h"
#include "config/channel_uri.h"
#include "fulmar/client.h"
#include "fulmar/time.h"
#include "sequencer/client/feed_spy.h"

namespace fulmar::sequencer {

class FeedLive {
  public:
    struct Feed {
        std::int32_t member = -1;
        std::string endpoint;
    };

    /// own: the reader's channel, with its endpoint. With a port that is not 0 the members' feeds come to the
    /// ports behind it.
    /// first: of those that are taken; readers that begin with different ones share the members' work.
    FeedLive(
        Client& client, const config::ChannelUri& own, const std::vector<Feed>& feeds, std::size_t first);

    /// Opens what is not open. next: the position that the reader has reached.
    void poll(Instant now, std::int64_t next);
    /// Null while none has come.
    [[nodiscard]] Image* image() const { return is_beside_ ? beside_.image() : image_from_network(); }
    /// The subscription that image() belongs to; null without one.
    [[nodiscard]] Subscription* subscription() const {
        return is_beside_ ? beside_.subscription() : subscription_.get();
    }
    /// The image is a member's own memory, which the member overwrites without waiting for this reader.
    [[nodiscard]] bool is_beside() const { return is_beside_; }
    /// False: what was read from this position of the image on may have been overwritten.
    [[nodiscard]] bool is_intact(std::int64_t position) const {
        return !is_beside_ || beside_.is_intact(position);
    }
    /// Call it after a handler, which may have taken longer than an image that ends stays in memory.
    void forget_if_closed() { beside_.forget_if_closed(); }
    /// Begins anew where the members are now, with other ones: the image was left behind.
    void renew(Instant now);
    /// Takes this member's feed only if there are not enough others.
    void spare(std::int32_t member);

    /// Something has come that lies behind this position, though not what follows it.
    [[nodiscard]] bool has_more(std::int64_t position);
    /// Since note_overruns() packets have found no room. They may belong to any stream of the driver, which
    /// does not count them apart.
    [[nodiscard]] bool has_overruns() const { return !is_beside_ && overruns() != overruns_; }
    void note_overruns() { overruns_ = overruns(); }
    [[nodiscard]] const std::string& trouble() const { return trouble_; }

  private:
    struct Destination {
        std::int32_t member = -1;
        std::string channel;
        bool is_wanted = false;
        std::int64_t request = -1;
        bool is_there = false;
        Instant retry_at{};
    };

    [[nodiscard]] Image* image_from_network() const;
    void close_network();
    void choose();
    void open(Destination& destination, Instant now);
    void close_unwanted(Instant now);
    [[nodiscard]] std::int64_t overruns() const;

    Client& client_;
    FeedBeside beside_;
    bool is_beside_ = false;
    std::string channel_;
    const std::string small_channel_;  ///< with the driver's own window
    client::Requested<Subscription> subscription_;
    std::vector<Destination> destinations_;
    std::size_t first_;  // of the members whose feeds are taken; the others follow it
    std::int32_t spared_ = -1;
    Instant close_unwanted_at_ = Instant::never();
    Instant retry_at_{};
    std::int64_t image_seen_ = -1;
    std::int32_t hwm_id_ = kNullCounterId;  // of that image
    std::int64_t overruns_ = 0;
    std::string trouble_;
};

}  // namespace fulmar::sequencer
