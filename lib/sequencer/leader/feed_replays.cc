#include "sequencer/leader/feed_replays.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "cluster/tagged_request.h"
#include "cluster_member/channels.h"
#include "cluster_member/peers.h"
#include "config/call_tag.h"
#include "wire/frame.h"

namespace fulmar::sequencer {
namespace {

constexpr std::string_view kReaderChannel = "aeron:udp?endpoint=";
/// A replay runs only this far ahead of what it has sent, because its reader may want a single message.
constexpr std::int32_t kReplayWindow = 512 * 1024;
constexpr Duration kReplayReaderTimeout = seconds(1);
constexpr Duration kTicketCheckInterval = milliseconds(100);

/// Returns the `host:port` of a channel that has only an endpoint, and otherwise nothing. The other
/// parameters of a replay must be the log's.
std::string_view reader_address(std::string_view channel) {
    if (!channel.starts_with(kReaderChannel) || channel.find('|') != std::string_view::npos) {
        return {};
    }
    return channel.substr(kReaderChannel.size());
}

}  // namespace

void FeedReplays::on_request(
    const sbe::Decoder<ReplayRequest>& request, std::span<const std::byte> message, std::string_view peer) {
    const std::span<const std::byte> ticket = message.subspan(request.encoded_length());
    const auto session_id = request.get<"sessionId">();
    const bool is_known = std::any_of(replays_.begin(), replays_.end(),
        [session_id](const Replay& replay) { return replay.session_id == session_id; });
    if (is_known || replays_.size() == kReplaysMax || log_.is_cutting()) {
        return;
    }
    if (!tickets_.check(ticket, peer)) {
        return;  // The reader's visitor tells it the reason.
    }
    const std::int64_t position = std::max(request.get<"position">(), log_.begin_position());
    const std::string_view address = reader_address(request.data<"channel">());
    if (position % wire::kFrameAlignment != 0 || address.empty()) {
        return report("a reader of the feed asks for a replay from position " + std::to_string(position) +
                      " to a channel that is not aeron:udp?endpoint=host:port, or from within a frame");
    }
    auto replay = std::make_unique<cluster::LogReplay>(client_, storage_,
        cluster::LogReplay::Log{log_.shape(), log_.recording_id(), log_.begin_position(), committed_},
        position, kReplayReaderTimeout);
    const Status opened =
        replay->open(cluster::catchup_channel(options_, std::string(address), session_id, position) +
                         config::call_tag_parameter(cluster::call_tag_in<ReplayRequest>(message)) +
                         cluster::owner_parameter(options_, peer) +
                         "|pub-wnd=" + std::to_string(std::min(kReplayWindow, options_.log_term_length / 2)),
            options_.feed_stream_id);
    if (!opened) {
        return report("a reader of the feed cannot be reached: " + opened.error().message);
    }
    replays_.push_back({session_id, std::string(peer), {ticket.begin(), ticket.end()}, std::move(replay)});
}

void FeedReplays::on_stop(const sbe::Decoder<ReplayStop>& stop, std::string_view peer) {
    for (const Replay& replay : replays_) {
        if (replay.session_id == stop.get<"sessionId">() && replay.peer == peer) {
            replay.replay->stop();
        }
    }
}

int FeedReplays::poll(Instant now, std::int64_t commit) {
    // SYNC(recording.position): release; the bytes below are in the files.
    committed_->position.store(std::min(commit, log_.written()), std::memory_order_release);
    const bool checks_tickets = now >= check_tickets_at_;
    check_tickets_at_ = checks_tickets ? now + kTicketCheckInterval : check_tickets_at_;
    int work = 0;
    for (const Replay& replay : replays_) {
        // A cut may take the data that it has read ahead. A replay has no end, so it must end with its login.
        if (log_.is_cutting() || (checks_tickets && !tickets_.check(replay.ticket, replay.peer))) {
            replay.replay->stop();
        }
        work += replay.replay->poll(now);
    }
    std::erase_if(replays_, [this](const Replay& replay) {
        const bool is_over = replay.replay->is_over();
        if (is_over && !replay.replay->trouble().empty()) {
            report("the replay to a reader of the feed from position " +
                   std::to_string(replay.replay->begin_position()) +
                   " has failed: " + replay.replay->trouble());
        }
        return is_over;
    });
    return work;
}

void FeedReplays::report(const std::string& what) const {
    if (options_.on_error) {
        options_.on_error({ErrorCode::kGeneric, what});
    }
}

}  // namespace fulmar::sequencer
