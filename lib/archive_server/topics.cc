#include "archive_server/topics.h"

#include <algorithm>

#include "archive/checksum.h"
#include "archive_server/channels.h"
#include "config/aliases.h"
#include "config/channel_params.h"
#include "config/channel_uri.h"
#include "config/input_limits.h"
#include "config/text.h"

namespace fulmar::archive {
namespace {

Status check_topic(const TopicSettings& topic) {
    const auto refuse = [&topic](const std::string& why) {
        return fail(ErrorCode::kGeneric, "the topic " + config::in_quotes(topic.name) + " " + why);
    };
    constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    if (topic.name.empty() || topic.name.size() > config::kTopicNameMax ||
        topic.name.find_first_not_of(kAllowed) != std::string::npos) {
        return refuse("needs another name: use 1 to 64 letters, digits, dots, dashes and underscores");
    }
    const auto uri = config::ChannelUri::parse(topic.channel);
    const auto params = config::parse_channel(topic.channel);
    const Status known = params ? config::check_strict(*params) : Status(Unexpected{params.error()});
    if (!known || topic.channel.size() > kTopicChannelMax || uri->is_spy()) {
        return refuse("needs its publishers' channel, such as aeron:udp?endpoint=239.1.1.1:40123" +
                      (known ? "" : ": " + known.error().message));
    }
    const std::int32_t stream = topic.stream_id.value_or(0);
    if (uri->media() == config::Media::kIpc &&
        (stream == 10 || stream == 20 || stream == config::kTopicAnswersStream)) {
        return refuse("would record the archive's own requests or answers: give it another `stream`");
    }
    if (topic.is_remote && uri->media() == config::Media::kIpc) {
        return refuse("is remote, so it needs a UDP channel: give one, or remove `remote`");
    }
    return Done{};
}

/// The ids lie far from those that people choose.
std::int32_t own_stream_id_for(const std::string& name, const Notes& notes) {
    auto id = static_cast<std::int32_t>(0x2000'0000 + (crc32c(std::as_bytes(std::span(name))) & 0x0fff'ffff));
    while (std::ranges::any_of(
        notes.topics, [id](const auto& other) { return other.second.own_stream_id == id; })) {
        ++id;
    }
    return id;
}

}  // namespace

Status check_topics(std::span<const TopicSettings> table) {
    std::map<std::string, std::string> names;  // by stream
    for (const TopicSettings& topic : table) {
        FULMAR_TRY_VOID(check_topic(topic));
        if (!topic.stream_id) {
            continue;
        }
        FULMAR_TRY(channel, recording_channel(topic.channel, *topic.stream_id, SourceLocation::kLocal));
        if (const auto [other, is_new] = names.emplace(channel.key, topic.name); !is_new) {
            return fail(
                ErrorCode::kGeneric, "the topics " + other->second + " and " + topic.name +
                                         " have the same channel and stream: give one another `stream`");
        }
    }
    return Done{};
}

Topics::Topics(ServerContext& context, Recordings& recordings, Replays& replays, SegmentOps& segments,
    std::uint64_t seed)
    : file_(context),
      times_(context, recordings),
      fetches_(context),
      parts_{context, recordings, replays, segments, times_, file_, agenda_},
      detached_(context, recordings, file_),
      table_(context.options.topics),
      draws_(seed, 2) {}

void Topics::configure(std::vector<TopicSettings> table) {
    table_ = std::move(table);
    if (is_resumed_) {
        apply_table();
    }
}

void Topics::resume() {
    is_resumed_ = true;
    auto& notes = file_.notes().topics;
    if (parts_.context.catalog.catalog().size() == 0) {
        // The archive was emptied, so no cursor may fit.
        std::erase_if(notes, [](const auto& entry) { return entry.second.run_count > 0; });
    }
    for (auto& [name, note] : notes) {
        topics_.try_emplace(name, parts_, name, note);
    }
    (void)parts_.context.catalog.commit();  // the ids that they have reserved
    detached_.resume();
    apply_table();
}

void Topics::apply_table() {
    Notes& notes = file_.notes();
    for (const TopicSettings& settings : table_) {
        if (!topics_.contains(settings.name)) {
            const TopicNote note{
                .id = draws_.next() >> 16 | 1, .own_stream_id = own_stream_id_for(settings.name, notes)};
            topics_.try_emplace(settings.name, parts_, settings.name, notes.topics[settings.name] = note);
            table_ticket_ = file_.save();
        }
    }
    for (auto& [name, topic] : topics_) {
        const auto found = std::ranges::find(table_, name, &TopicSettings::name);
        topic.configure(found != table_.end() ? &*found : nullptr);
    }
}

Result<int> Topics::poll() {
    FULMAR_TRY(work, file_.poll());
    work += times_.poll() + fetches_.poll();
    if (!file_.is_read()) {
        return work;
    }
    if (!is_resumed_ && !is_closing_) {
        resume();
    }
    due_.clear();
    for (auto next = agenda_.begin();
         next != agenda_.end() && (is_closing_ || next->first <= parts_.context.now); ++next) {
        due_.push_back(next->second);
    }
    for (Topic* topic : due_) {
        work += is_closing_ ? topic->drain() : topic->poll();
    }
    is_ready_ = is_ready_ || file_.is_saved(table_ticket_) || file_.failure();
    return work + (is_closing_ ? 0 : detached_.poll());
}

bool Topics::is_idle() const {
    return file_.is_idle() && times_.is_idle() && fetches_.is_idle() &&
           std::ranges::all_of(topics_, [](const auto& entry) { return entry.second.is_idle(); });
}

std::size_t Topics::reader_count() const {
    std::size_t count = 0;
    for (const auto& [name, topic] : topics_) {
        count += topic.readers.size();
    }
    return count;
}

std::int32_t Topics::draw_writer_id() {
    // A restart may repeat the seed.
    const auto time = static_cast<std::uint64_t>(parts_.context.clock.epoch_ns());
    return static_cast<std::int32_t>(draws_.next() ^ time) | 1;
}

void Topics::forget_session(std::int64_t control_session_id) {
    for (auto& [name, topic] : topics_) {
        topic.forget_session(control_session_id);
    }
}

}  // namespace fulmar::archive
