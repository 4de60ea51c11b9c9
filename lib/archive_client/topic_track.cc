#include "archive_client/topic_track.h"

#include "archive_client/channels.h"
#include "client/wildcard_port.h"
#include "config/aliases.h"
#include "fulmar/route.h"

namespace fulmar::archive_client {
namespace {

/// The archive holds two pieces of this length for each replay.
constexpr std::int32_t kTopicReadLength = 128 * 1024;
/// A reader with a slow handler takes so many before a fetch times out.
constexpr std::int64_t kBytesAhead = 2 * archive::kShortRunMax;
/// Retention, or a live stream that was ahead, makes a request fail now and then.
constexpr int kQuietFailures = 4;

}  // namespace

Result<bool> TrackReplays::subscribe(const ArchiveClient& archive) {
    if (!channel_.empty()) {
        return true;
    }
    if (!subscription_.is_asked()) {
        const ArchiveClientOptions& options = archive.options();
        const bool is_local = link_.is_local();
        FULMAR_TRY(
            uri, config::ChannelUri::parse(
                     is_local ? "aeron:ipc" : reachable_replay_channel(std::string(kLocalChannel), options)));
        uri.set("alias", config::kTopicReplayAlias);
        const std::string own = is_local ? uri.text() : prepare_replay(link_.client(), uri, options);
        unresolved_ = uri.text();
        // On aeron:ipc, readers of one stream would hold each other's replays back.
        stream_id_ =
            static_cast<std::int32_t>(0x4000'0000 | (link_.client().next_correlation_id() & 0x3fff'ffff));
        const auto on_image = [on_overrun = on_overrun_](Image& image) {
            image.expect_overruns();
            image.on_gap(on_overrun);
        };
        FULMAR_TRY_VOID(subscription_.ask(
            link_.client(), own, stream_id_, SubscriptionHandlers{on_image, [](Image&) {}}));
    }
    FULMAR_TRY_VOID(subscription_.look());
    FULMAR_TRY(unresolved, config::ChannelUri::parse(unresolved_));
    const auto resolved =
        subscription_ != nullptr ? client::resolve_port(unresolved, *subscription_) : std::nullopt;
    if (resolved) {
        FULMAR_TRY(uri, config::ChannelUri::parse(for_archive(*resolved)));
        uri.set("sparse", "true");
        uri.set("linger", "200ms");  // The reader asks again for an end that it has lost.
        channel_ = uri.text();
    }
    return resolved.has_value();
}

ArchiveStatus TrackReplays::request(Track& track, const archive::RunFacts& run, Instant now) {
    ArchiveClient& archive = *link_.archive();
    if (track.request != -1) {
        FULMAR_TRY(replay_id, archive.find_response(track.request));
        if (replay_id) {
            track.request = -1;
            track.replay_id = *replay_id;
            has_served_ = true;
            track.due = now + archive.options().message_timeout;
        }
        return Done{};
    }
    track.asked_from = track.read_to;
    FULMAR_TRY(has_channel, subscribe(archive));
    if (has_channel) {
        track.resume = std::max(track.resume, run.start);
        // A replay that fails takes its unread messages with it, so it ends before known damage.
        const std::int64_t length = track.read_to < run.damage_from ? run.damage_from - track.resume
                                    : run.is_open()                 ? kReplayAllAndFollow
                                                                    : run.end - track.resume;
        FULMAR_TRY(
            asked, archive.async_start_replay(run.recording_id, channel_, stream_id_,
                       {.position = track.resume, .length = length, .file_io_max_length = kTopicReadLength}));
        track.request = asked;
    }
    return Done{};
}

void TrackReplays::fetch_ahead(std::int64_t next_run) {
    ArchiveClient& archive = *link_.archive();
    for (; !ahead_.empty() && ahead_.begin()->first < next_run; ahead_.erase(ahead_.begin())) {
        ahead_.begin()->second->cancel(archive);
    }
    // Requests that leave together share their wake-ups.
    if (ahead_.size() > archive::kFetchesAhead / 2 || !archive::knows_fetches(archive.protocol_version())) {
        return;
    }
    std::int64_t bytes = 0;
    for (const auto& [number, fetched] : ahead_) {
        bytes += fetched->length();
    }
    const auto& runs = link_.topic().runs;
    for (auto next = runs.lower_bound(std::max(next_run, next_fetch_));
         next != runs.end() && ahead_.size() < archive::kFetchesAhead && bytes < kBytesAhead; ++next) {
        const auto& [number, run] = *next;
        next_fetch_ = number + 1;
        if (run.is_short() && run.entry == run.start && run.start < run.end) {
            if (auto fetched = FetchedRun::ask(archive, number, run)) {
                bytes += fetched->length();
                ahead_.emplace(number, std::move(fetched));
            }
        }
    }
}

void TrackReplays::take_fetched(Track& track, std::int64_t number) {
    if (const auto found = ahead_.find(number);
        found != ahead_.end() && found->second->position() == track.read_to) {
        track.fetched = std::move(ahead_.extract(found).mapped());
        look_at_fetched(track);
    }
}

void TrackReplays::look_at_fetched(Track& track) {
    if (link_.archive() == nullptr || !track.fetched->look(*link_.archive())) {
        return;
    }
    if (!track.fetched->has_frame() || track.fetched->position() != track.read_to) {
        return stop(track);
    }
    if (!std::exchange(track.has_had_image, true)) {
        track.slices.assign(track.fetched->slices());
        has_served_ = true;
    }
}

void TrackReplays::advance(Track& track, const archive::RunFacts& run, Instant now) {
    if (track.fetched != nullptr) {
        return look_at_fetched(track);
    }
    if (track.replay_id != -1) {
        if (image_of(track) != nullptr) {
            track.has_had_image = true;
        } else if (track.has_had_image || now >= track.due) {
            if (!track.has_had_image) {
                link_.tell(
                    "a replay did not come to " + channel_ + ": check that the archive can send there");
            }
            give_up(track, now);
        }
        return;
    }
    if (link_.archive() == nullptr || (track.request == -1 && now < track.due)) {
        return;
    }
    if (const ArchiveStatus done = request(track, run, now); !done) {
        const ArchiveErrorCode code = done.error().archive_code;
        const bool is_passing =
            code == ArchiveErrorCode::kInvalidPosition || code == ArchiveErrorCode::kUnknownRecording;
        if (code == ArchiveErrorCode::kMaxReplays && !has_served_ && track.failures > kQuietFailures) {
            link_.end({ErrorCode::kGeneric,
                "the archive has no room for another reader: " + done.error().message +
                    "; end a reader, or give the archive more memory or a higher max-replays"});
        } else if (code != ArchiveErrorCode::kNotConnected &&
                   (!is_passing || track.failures >= kQuietFailures)) {
            link_.tell(done.error().message + "; the reader keeps trying");
        }
        give_up(track, now);
    }
}

void TrackReplays::give_up(Track& track, Instant now) {
    stop(track);
    track.failures = track.read_to > track.asked_from ? 0 : std::min(track.failures + 1, 7);
    track.due = now + milliseconds(8 << track.failures);
    link_.ask_again(true);
}

void TrackReplays::stop(Track& track) {
    if (ArchiveClient* archive = link_.archive()) {
        archive->cancel(track.request);
        if (track.fetched != nullptr) {
            track.fetched->cancel(*archive);
        }
        if (track.replay_id != -1) {
            const auto asked = archive->async_stop_replay(track.replay_id);
            archive->cancel(asked ? *asked : -1);
        }
    }
    track.fetched.reset();
    track.request = track.replay_id = -1;
    track.has_had_image = false;
    track.due = {};
}

void TrackReplays::close() {
    subscription_ = {};
    channel_.clear();
    for (const auto& [number, fetched] : std::exchange(ahead_, {})) {
        if (ArchiveClient* archive = link_.archive()) {
            fetched->cancel(*archive);
        }
    }
    next_fetch_ = 0;
}

Image* TrackReplays::image_of(const Track& track) const {
    return track.replay_id != -1 && subscription_ != nullptr
               ? subscription_->image_by_session_id(static_cast<std::int32_t>(track.replay_id))
               : nullptr;
}

}  // namespace fulmar::archive_client
