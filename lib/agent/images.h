/// Images: made when a SETUP arrives for a stream that somebody subscribes, and let go when the receiver is
/// done with them.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "agent/conductor_services.h"
#include "agent/driver_state.h"
#include "agent/index.h"
#include "agent/sign.h"
#include "agent/subscriptions.h"
#include "agent/turns.h"
#include "layout/commands.h"
#include "layout/path_counters.h"

namespace fulmar::agent {

/// More are refused, with an error that names it.
inline constexpr std::size_t kImagesMax = 16 * 1024;
inline constexpr std::size_t kPendingImagesMax = 512;

class Images {
  public:
    /// What images lose comes by `losses` and goes into the report.
    Images(ConductorServices& services, SubscriberLinks& links, Subscriptions& subscriptions,
        LossBridge& losses, observe::LossReport& report)
        : services_(services),
          links_(links),
          subscriptions_(subscriptions),
          losses_(losses),
          report_(report) {}

    [[nodiscard]] std::size_t size() const { return images_.size(); }
    /// Returns the active images of a stream.
    [[nodiscard]] auto of_stream(const ReceiveChannelEndpoint& endpoint, std::int32_t stream_id) const {
        return active_by_stream_.of({&endpoint, stream_id});
    }
    /// Null: none.
    [[nodiscard]] ImageState* find(std::int64_t correlation_id) const;

    /// The receiver asks for an image, which begins with a log file.
    void on_request(const ImageRequest& request);
    /// False: the task was none of ours.
    bool on_log_created(Instant now, ResourceTask& task);
    /// Its publisher hears the reason. Nothing happens for one that is over or was rejected before.
    void reject(ImageState& image, std::string_view reason);

    void report_losses();
    /// Tells the sender of each image that this driver lacks space. It may be waiting for a stream back.
    void tell_senders_of_no_space();
    /// Advances the life cycles of images, of many some in turn. Returns work done.
    int reap(Instant now);

    /// Lets go of all, and makes no more. Each holds a reference to its endpoint until it is gone.
    void shut_down();
    /// Whether an image has lost its last reader, and has not begun to tell its sender.
    [[nodiscard]] bool has_deserted() const;
    [[nodiscard]] bool is_shut_down() const { return images_.empty() && pending_.empty(); }

  private:
    /// A SETUP that waits for its log file.
    struct PendingImage {
        std::uint64_t task_id = 0;
        std::int64_t correlation_id = 0;
        ReceiveTransport* transport = nullptr;
        ReceiveChannelEndpoint* endpoint = nullptr;  ///< the transport's
        wire::Setup setup;
        port::Endpoint source;
        const LinkPeer* peer = nullptr;
        std::int32_t window_length = 0;
        bool is_sparse = false;  ///< as its first subscription has it
    };

    [[nodiscard]] Status check(const ImageRequest& request, std::int32_t& window) const;
    [[nodiscard]] bool has_all_sessions(const ReceiveChannelEndpoint& endpoint, std::int32_t stream_id) const;
    [[nodiscard]] bool has_image(const ReceiveChannelEndpoint& endpoint, const wire::Setup& setup) const;
    void tell_failed(ReceiveChannelEndpoint& endpoint, const wire::Setup& setup);
    void tell_no_space(ReceiveChannelEndpoint& endpoint, std::int32_t stream_id, std::int32_t session_id,
        const port::Endpoint& sender);
    [[nodiscard]] transport::ReceiveWindow::Options window_rules(
        const PendingImage& pending, const config::ChannelParams& asked) const;
    void show_hindrance(Instant now, const ImageState& image);
    void create(Instant now, const PendingImage& pending, LogFile log);
    [[nodiscard]] layout::LogBuffer create_log(
        const ImageState& image, const PendingImage& pending, const SubscriptionState& subscription) const;
    [[nodiscard]] bool allocate_counters(
        ImageState& image, std::int64_t position, transport::ImageCounters& counters);
    void release(ImageState& image);
    [[nodiscard]] bool advance(Instant now, ImageState& image);

    ConductorServices& services_;
    SubscriberLinks& links_;
    Subscriptions& subscriptions_;
    LossBridge& losses_;
    observe::LossReport& report_;
    std::vector<std::unique_ptr<ImageState>> images_;
    Index<std::int64_t, ImageState> by_id_;
    Index<std::pair<const ReceiveChannelEndpoint*, std::int32_t>, ImageState> active_by_stream_;
    Index<std::tuple<const ReceiveChannelEndpoint*, std::int32_t, std::int32_t>, ImageState>
        active_by_session_;
    Turns turns_;
    std::vector<PendingImage> pending_;
    std::map<std::int64_t, observe::LossEntry> reported_;  ///< by the image's correlation id
    static constexpr Duration kLimitShownFor = seconds(10);
    Sign window_limit_{
        layout::counter_type::kWindowLimit, "socket buffer that limits a window", kLimitShownFor};
    Sign long_packets_lost_{
        layout::counter_type::kLongPacketsLost, "MTU of a stream whose long packets are lost", seconds(2)};
    Sign steady_loss_{
        layout::counter_type::kSteadyLoss, "percent that a stream loses at a small window", kLimitShownFor};
    bool shutting_down_ = false;
};

}  // namespace fulmar::agent
