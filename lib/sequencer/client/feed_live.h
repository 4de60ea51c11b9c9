/// Merges the live feeds of several members into one image. The first copy of each frame is used, whichever
/// member sent it.
///
/// The reader subscribes to a majority of the members, so at least one of its feeds continues as long as a
/// quorum runs. It can avoid the leader's feed to spare the leader, or prefer it for lower latency. If a
/// member shares the reader's media driver, the reader uses a spy on that member's feed instead of the
/// network.
/// threads: single-threaded.
/// errors: a request that the driver refuses is kept in driver_error() and retried.
#pragma once

#include <cstdint>
#include <optional>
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

    /// own: the reader's channel, with its endpoint. If its port is not 0, the feeds arrive on the ports that
    /// follow it.
    /// first: the index of the first member to subscribe to. Readers with different values spread the load.
    FeedLive(
        Client& client, const config::ChannelUri& own, const std::vector<Feed>& feeds, std::size_t first);

    /// Replaces the feeds after a change of the membership. `feeds` must not be empty.
    void set_feeds(const std::vector<Feed>& feeds);
    /// Shows this pass to the members, or none if it is 0. While it is unknown, only a spy is opened.
    void set_pass(std::optional<std::int64_t> pass);
    /// Opens any missing subscription or destination. next: the position that the reader has reached.
    void poll(Instant now, std::int64_t next);
    /// The merged image. It is null until a feed has arrived.
    [[nodiscard]] Image* image() const { return is_spying_ ? spy_.image() : image_from_network(); }
    /// The subscription that image() belongs to, or null.
    [[nodiscard]] Subscription* subscription() const {
        return is_spying_ ? spy_.subscription() : subscription_.get();
    }
    /// True if the image is a member's own memory, which is overwritten without waiting for this reader.
    [[nodiscard]] bool is_spying() const { return is_spying_; }
    /// False if what was read from this position on may have been overwritten.
    [[nodiscard]] bool is_intact(std::int64_t position) const {
        return !is_spying_ || spy_.is_intact(position);
    }
    /// Drops the pointer to a spied image that has closed. Call this after each handler, because a handler
    /// may run for longer than a closed image stays in memory.
    void forget_if_closed() { spy_.forget_if_closed(); }
    /// Drops an image that has fallen behind, and subscribes to other members at their current position.
    void resubscribe(Instant now);
    /// Subscribes to all members, until a majority is chosen again. Call this when none of the chosen members
    /// sends.
    void want_all();
    /// Drops the spied image and the one from the network, and subscribes again.
    void drop_images(Instant now);
    /// Uses this member's feed only if there are not enough other members.
    void spare(std::int32_t member) { single_out(member, -1); }
    /// Always uses this member's feed.
    void prefer(std::int32_t member) { single_out(-1, member); }
    /// Among three members, uses the feeds of the two others, and this member's too unless both of those
    /// arrive. Among more or fewer it acts as prefer().
    void fall_back_on(std::int32_t member) { single_out(member, member); }
    /// Adds or drops the feed of fall_back_on(). Call this every few milliseconds.
    void check_fallback(Instant now);
    /// Uses only this member's feed, in place of a majority's. -1 ends that.
    void keep_to(std::int32_t member);

    /// True if data beyond this position has arrived. A reader that cannot advance is then waiting for a gap.
    [[nodiscard]] bool has_gap_after(std::int64_t position);
    /// True if the driver has dropped packets outside a receiver window since note_overruns(). The driver has
    /// one such counter for all streams.
    [[nodiscard]] bool has_overruns() const { return !is_spying_ && overruns() != overruns_; }
    void note_overruns() { overruns_ = overruns(); }
    [[nodiscard]] const std::string& driver_error() const { return driver_error_; }

  private:
    struct Destination {
        std::int32_t member = -1;
        std::string channel;
        std::string feed;
        bool is_member = true;
        bool is_wanted = false;
        std::int64_t request = -1;
        bool is_added = false;
        Instant retry_at{};
    };

    [[nodiscard]] Image* image_from_network() const;
    void add(const Feed& feed);
    void close_network();
    void single_out(std::int32_t spared, std::int32_t preferred);
    /// Returns the destination of fall_back_on() if that applies, or null.
    [[nodiscard]] Destination* fallback();
    void choose_members();
    void open(Destination& destination, Instant now);
    void close_unwanted(Instant now);
    [[nodiscard]] std::int64_t overruns() const;

    Client& client_;
    const config::ChannelUri own_;
    FeedSpy spy_;
    bool is_spying_ = false;
    std::optional<std::int64_t> pass_ = 0;
    bool has_large_window_ = true;
    client::Requested<Subscription> subscription_;
    std::vector<Destination> destinations_;
    std::size_t first_;  // index of the first member that is used; the others follow it
    std::int32_t spared_ = -1;
    std::int32_t preferred_ = -1;
    std::int32_t only_ = -1;
    Instant close_unwanted_at_ = Instant::never();
    Instant lacks_follower_since_ = Instant::never();
    Instant retry_at_{};
    std::int64_t counted_image_ = -1;  ///< correlation id of the image that hwm_id_ belongs to
    std::int32_t hwm_id_ = kNullCounterId;
    std::int64_t overruns_ = 0;
    std::string driver_error_;
};

}  // namespace fulmar::sequencer
