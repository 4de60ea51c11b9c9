#include "archive_server/topic.h"

#include <algorithm>
#include <bit>

#include "base/assert.h"
#include "base/plant.h"
#include "config/channel_uri.h"
#include "config/raw_keys.h"

namespace fulmar::archive {
namespace {

/// A stream that goes on has a new run within this time, once the archive subscribes.
constexpr Duration kContinuationWait = seconds(2);
/// Readers of a later run wait only so long to learn whether there is a gap before it.
constexpr Duration kContinuationWaitBeforeOthers = milliseconds(250);
constexpr Duration kTopicCountInterval = milliseconds(250);
/// Tails must be released as fast as all of a topic's writers together can end runs.
constexpr std::size_t kReleasesMax = 64;

}  // namespace

Topic::Topic(const TopicParts& parts, const std::string& name, TopicNote& note)
    : LastingRecording(parts.context, parts.recordings, name, "topic " + name),
      parts_(parts),
      name_(name),
      note_(note),
      retention_(parts, note),
      resends_(parts.context, parts.recordings, *this),
      due_(parts.agenda.emplace(Instant{}, this)),
      shown_(note.run_count),
      may_have_missed_(!context_.options.has_own_driver),
      unsettled_at_(context_.now),
      deaf_at_(context_.now),
      recovered_(context_.catalog.commit()) {
    constexpr std::array kLabels{"bytes", "oldest message in ms", "newest message in ms", "readers", "gaps"};
    for (std::size_t i = 0; i < counters_.size(); ++i) {
        counters_[i] =
            archive_counter(context_.client, counter_type::kTopicBytes + static_cast<std::int32_t>(i),
                std::string(kLabels[i]) + ": topic=" + name, context_.archive_id);
    }
    for (auto& [number, run] : note.runs) {
        // A catalog that was not synced may have lost the id.
        if (run.state != RunState::kOutage) {
            context_.catalog.catalog().reserve_id(run.recording_id);
        }
        // A driver counts its ids up, so a higher one than the archive's is that of an earlier driver.
        run.image_id = run.image_id < context_.client.client_id() ? run.image_id : -1;
        const bool was_open = run.is_open();
        if (was_open || run.state == RunState::kUndecided) {
            run.state = RunState::kUndecided;
            undecided_[number] = context_.now;
        }
        refresh(run, parts, was_open);
        if (was_open) {
            unreleased_.push_back(run.recording_id);
            parts.file.save();
        }
        link(number);
    }
}

void Topic::configure(const TopicSettings* settings) {
    settings_ = settings != nullptr ? std::optional(*settings) : std::nullopt;
    std::optional<StreamNote> stream;
    if (settings_) {
        stream = {settings_->channel, settings_->stream_id.value_or(note_.own_stream_id),
            settings_->is_remote ? SourceLocation::kRemote : SourceLocation::kLocal};
    }
    if (!std::exchange(was_configured_, true) && stream && (!note_.runs.empty() || note_.run_count == 0)) {
        look_for_lost_runs(*stream);
    }
    want(std::move(stream));
    may_have_missed_ = may_have_missed_ || (!is_recording() && (!settings_ || settings_->is_remote));
    ++version_;
    poll_at({});
}

/// Notes from a backup lack the later runs. Their numbers must not return, so that readers get a gap for
/// them.
void Topic::look_for_lost_runs(const StreamNote& stream) {
    const Catalog& catalog = context_.catalog.catalog();
    std::int64_t last = -1;
    for (const auto& [number, run] : note_.runs) {
        last = std::max(last, run.recording_id);
    }
    std::int64_t first_lost = -1;
    for (std::size_t index = catalog.size(); index > 0 && catalog.id_at(index - 1) > last; --index) {
        const Recording other = context_.recording_at(index - 1);
        if (other.stream_id == stream.stream_id && other.original_channel == stream.channel &&
            other.stop_position > other.start_position) {
            first_lost = other.id;
        }
    }
    if (first_lost >= 0 && note_.runs.empty()) {
        context_.report(ErrorCode::kGeneric, "topic " + name_ + " begins empty, although recordings from " +
                                                 std::to_string(first_lost) + " on have its stream: if " +
                                                 kTopicsFileName +
                                                 " was lost, stop the archive and restore that file");
    } else if (first_lost >= 0 && last >= 0) {
        shown_ = note_.run_count += catalog.next_recording_id() - last;
        parts_.file.save();
        context_.report(ErrorCode::kGeneric,
            "topic " + name_ + " lacks recordings of its stream from " + std::to_string(first_lost) +
                " on, as after a restore of an old " + kTopicsFileName +
                ", so its readers get a gap: replay and purge those by their ids");
    }
}

/// Retention deletes whole segments, and each publisher has two that it does not fill yet.
std::int32_t Topic::segment_length() const {
    constexpr std::int64_t kLengthMax = 16 << 20;
    constexpr std::int64_t kSegmentsKept = 16;
    const std::int64_t share =
        settings_ && settings_->keep_bytes ? *settings_->keep_bytes / kSegmentsKept : kLengthMax;
    const auto length = std::clamp<std::int64_t>(share, wire::kTermLengthMin, kLengthMax);
    return std::min(context_.options.segment_file_length,
        static_cast<std::int32_t>(std::bit_floor(static_cast<std::uint64_t>(length))));
}

/// Each attempt with too little room adds empty runs. But the publishers may have become fewer.
std::int64_t Topic::room_needed() const {
    return std::max(LastingRecording::room_needed(), context_.now - unsettled_at_ < seconds(30) ? room_ : 0);
}

std::string Topic::why_kept() const {
    return "it is that of the topic " + name_ +
           ", which is recorded while the archive's table `topics` has it";
}

std::int64_t Topic::earlier_run(const Recording& recording, std::int64_t image_id) const {
    for (auto each = note_.runs.rbegin(); each != note_.runs.rend(); ++each) {
        const auto& [number, run] = *each;
        if (run.state == RunState::kOutage || run.session_id != recording.session_id ||
            run.initial_term_id != recording.initial_term_id) {
            continue;
        }
        if (is_named(recording)) {
            return number;
        }
        // A publisher that fixes both ids begins again at 0, and none of its messages may pass for a repeat.
        const std::int64_t overlap = std::max(run.end, run.entry) - recording.start_position;
        const bool is_same = overlap <= 0 || run.image_id == image_id ||
                             (recording.start_position > 0 && overlap <= recording.term_buffer_length);
        const bool has_ended = run.state == RunState::kWhole && run.image_id != image_id && overlap != 0;
        return is_same && !has_ended ? number : -1;
    }
    return -1;
}

bool Topic::is_named(const Recording& recording) const {
    return recording.session_id == writer_session_id(id(), recording.initial_term_id);
}

std::optional<std::int32_t> Topic::reserve(std::int64_t session, std::int32_t draw) {
    if (!reserved_.contains(session) && open_.size() + reserved_.size() >= kOpenRunsMax) {
        return std::nullopt;
    }
    const auto uri = config::ChannelUri::parse(settings_ ? settings_->channel : "");
    const bool is_free = uri && !uri->find("session-id") && !uri->find("init-term-id") && !uri->find("tags");
    return reserved_[session] = is_free ? draw : 0;
}

/// A writer without an id cannot be told from a plain publisher that comes at the same moment.
void Topic::note_publisher(const Recording& recording) {
    const std::int32_t writer_id = is_named(recording) ? recording.initial_term_id : 0;
    const auto place =
        std::ranges::find_if(reserved_, [writer_id](const auto& each) { return each.second == writer_id; });
    if (place != reserved_.end()) {
        reserved_.erase(place);
    } else if (writer_id == 0 && !is_raw()) {
        note_.has_had_plain = true;
    }
}

void Topic::forget_session(std::int64_t session) {
    readers.erase(session);
    reserved_.erase(session);
}

std::uint32_t Topic::witness_before(std::int64_t number) const {
    const auto run = number > 0 ? note_.runs.find(number - 1) : note_.runs.end();
    return run != note_.runs.end() ? run->second.witness() : 0;
}

std::int64_t Topic::add_run(const TopicRun& run) {
    const std::int64_t number = note_.run_count++;
    refresh(note_.runs.emplace(number, run).first->second, parts_);
    beginning_.push_back({number, FULMAR_PLANTED(kRunNotedLate) ? 0 : parts_.file.save()});
    retention_.look_soon();
    poll_at({});
    return number;
}

/// A publisher may have come and gone while there was no subscription. A writer by name waits instead.
void Topic::watch_outage() {
    if (!is_recording() || !std::exchange(may_have_missed_, false) || !note_.has_had_plain || is_raw()) {
        return;
    }
    TopicRun outage;
    outage.state = RunState::kOutage;
    outage.began_ms = outage.latest_ms = context_.clock.epoch_ms();
    add_run(outage);
}

/// A recording's marks never go back, so only a new one can have the right time again. It also has new
/// numbers for its turns.
void Topic::watch_clock() {
    for (const auto& [recording_id, number] : open_) {
        const TopicRun* run = look_at(number);
        if (run != nullptr &&
            (run->latest_ms > context_.clock.epoch_ms() + kClockStepMs || turns->is_used_up(number))) {
            recordings_.renew(recording_id);
        }
    }
}

bool Topic::admit(const Recording& recording, std::int64_t image_id) {
    if (const auto known = open_.find(recording.id); known != open_.end()) {
        return known->second < shown_;
    }
    watch_outage();
    TopicRun run;
    run.earlier = earlier_run(recording, image_id);
    if (run.earlier >= 0 && is_named(recording) && wanted() && !resends_.adopt(recording)) {
        TopicRun& earlier = note_.runs.at(run.earlier);
        refresh(earlier, parts_);
        if (resends_.holds(recording, std::max(earlier.end, earlier.entry), earlier.is_open(), *wanted())) {
            return false;
        }
    }
    unsettled_at_ = context_.now;
    if (run.earlier < 0) {
        note_publisher(recording);
    } else {
        const TopicRun& earlier = note_.runs.at(run.earlier);
        if (earlier.is_open() && !recordings_.is_ending(earlier.recording_id) && !is_named(recording) &&
            earlier.image_id != image_id && recordings_.has_image(earlier.recording_id)) {
            run.earlier = -1;  // Two senders have the same ids.
        } else if (earlier.is_open()) {
            return false;
        } else {
            run.entry = std::max(earlier.end, earlier.entry);
        }
    }
    run.recording_id = recording.id;
    run.image_id = image_id;
    run.session_id = recording.session_id;
    run.initial_term_id = recording.initial_term_id;
    run.began_ms = recording.start_timestamp;
    run.join = run.start = run.end = recording.start_position;
    open_.emplace(recording.id, add_run(run));
    room_ = std::int64_t{2} * recording.segment_file_length * std::ssize(open_);
    return false;
}

void Topic::prepare(RecordingSession::Init& init) {
    init.turns = turns;
    init.run = open_.at(init.recording_id);
}

void Topic::link(std::int64_t number) {
    last_stream_ = note_.runs.at(number).state != RunState::kOutage ? number : last_stream_;
    const std::int64_t before = note_.runs.at(number).earlier;
    if (const auto earlier = note_.runs.find(before); earlier != note_.runs.end()) {
        earlier->second.successor = number;
        earlier->second.state = RunState::kContinued;
        undecided_.erase(before);
    }
}

void Topic::on_failure() {
    LastingRecording::on_failure();
    poll_at({});
}

void Topic::on_end(std::int64_t recording_id, bool is_whole) {
    is_whole = !resends_.on_end(recording_id) && is_whole;  // The writer's own stream goes on.
    retention_.look_soon();
    poll_at({});
    const auto known = open_.extract(recording_id);
    if (known.empty()) {
        return;
    }
    TopicRun& run = note_.runs.at(known.mapped());
    FULMAR_ASSERT(run.is_open(), "a run ends once");
    run.state = is_whole ? RunState::kWhole : RunState::kUndecided;
    if (!is_whole) {
        undecided_[known.mapped()] = context_.now;
    }
    refresh(run, parts_, true);
    unreleased_.push_back(recording_id);
    parts_.file.save();
    ++version_;
}

int Topic::show_begun() {
    int work = 0;
    for (; !beginning_.empty() && parts_.file.is_saved(beginning_.front().ticket); beginning_.pop_front()) {
        FULMAR_ASSERT(beginning_.front().number >= shown_, "runs show in the order of their numbers");
        link(beginning_.front().number);
        turns->on_run(beginning_.front().number);
        shown_ = beginning_.front().number + 1;
        ++work;
    }
    if (!beginning_.empty()) {
        unsettled_at_ = context_.now;
        if (parts_.file.failure()) {
            on_failure();
        }
    }
    return work;
}

void Topic::decide_ends() {
    const Instant now = context_.now;
    deaf_at_ = is_recording() ? deaf_at_ : now;
    version_ += static_cast<std::int64_t>(std::erase_if(undecided_, [&](const auto& entry) {
        // Other publishers' runs may keep beginning for ever.
        const Instant since =
            std::clamp(unsettled_at_, entry.second, std::max(entry.second, deaf_at_) + kContinuationWait);
        const auto run = note_.runs.find(entry.first);
        // A writer waits for the archive, and then fills its hole.
        const bool is_resent = run != note_.runs.end() && run->second.is_of_writer(id()) &&
                               (now - deaf_at_ < kContinuationWait || !beginning_.empty() ||
                                   resends_.expects(run->second.initial_term_id));
        const bool is_over =
            !settings_ ||
            (!is_resent && (now - std::max(since, deaf_at_) >= kContinuationWait ||
                               (entry.first < last_stream_ && now - since >= kContinuationWaitBeforeOthers)));
        if (is_over && run != note_.runs.end()) {
            run->second.state = RunState::kBrokenOff;
            parts_.file.save();
        }
        return is_over;
    }));
}

int Topic::drain() {
    for (TailRelease& release : releases_) {
        release.poll();
    }
    return static_cast<int>(releases_.remove_if([](const TailRelease& each) { return each.is_done(); }));
}

void Topic::release_tails() {
    const Catalog& catalog = context_.catalog.catalog();
    for (; !unreleased_.empty() && releases_.size() < kReleasesMax; unreleased_.pop_front()) {
        const std::int64_t id = unreleased_.front();
        if (!context_.catalog.is_persisted(recovered_) || recordings_.is_ending(id)) {
            return;
        }
        if (const std::size_t index = catalog.find(id);
            index != catalog.size() && !context_.damaged.contains(id) && !recordings_.is_active(id)) {
            releases_.emplace_back(context_.storage, catalog.at(index));
        }
    }
}

void Topic::poll_at(Instant due) {
    auto entry = parts_.agenda.extract(due_);
    entry.key() = due;
    due_ = parts_.agenda.insert(std::move(entry));
}

int Topic::poll() {
    const bool was_recording = is_recording();
    const int changes = show_begun() + keep_up(parts_.file.failure());
    may_have_missed_ = may_have_missed_ || (was_recording && !is_recording()) || is_troubled();
    watch_outage();
    version_ += changes;
    decide_ends();
    release_tails();
    if (context_.now >= next_count_) {
        watch_clock();
        count();
    }
    const int work = changes + drain() + retention_.poll(settings_ ? &*settings_ : nullptr, shown_);
    const bool is_busy = work > 0 || !beginning_.empty() || !undecided_.empty() || !unreleased_.empty() ||
                         !releases_.empty() || (wanted() && !is_recording());
    poll_at(is_busy ? Instant{} : earlier(next_count_, retention_.next_due()));
    return work;
}

const TopicRun* Topic::look_at(std::int64_t number) {
    const auto found = note_.runs.find(number);
    if (found == note_.runs.end() || number >= shown_) {
        return nullptr;
    }
    refresh(found->second, parts_);
    return &found->second;
}

bool Topic::has_recording(std::int64_t recording_id) const {
    return std::ranges::any_of(
        note_.runs, [&](const auto& entry) { return entry.second.recording_id == recording_id; });
}

bool Topic::is_raw() const {
    return settings_ && config::is_raw_channel(settings_->channel);
}

bool Topic::is_raw(const TopicRun& run) const {
    const Catalog& catalog = context_.catalog.catalog();
    const std::size_t index = catalog.find(run.recording_id);
    return index != catalog.size() && config::is_raw_channel(catalog.at(index).stripped_channel);
}

TopicSummary Topic::short_summary() const {
    return {.name = name_,
        .channel = wanted() ? wanted()->channel : "",
        .stream_id = wanted() ? wanted()->stream_id : 0,
        .is_remote = is_raw() || (settings_ && settings_->is_remote),
        .is_recorded = is_recording(),
        .readers = std::ssize(readers)};
}

TopicSummary Topic::summary() {
    TopicSummary summary = short_summary();
    for (auto& [number, run] : note_.runs) {
        if (run.is_open() || context_.last_damage.contains(run.recording_id)) {
            refresh(run, parts_);
        }
        summary.gaps += run.state == RunState::kOutage && summary.oldest_ms >= 0 ? 1 : 0;
        if (run.is_deleted) {
            continue;
        }
        summary.bytes += run.bytes();
        summary.gaps += run.last_gap >= run.start ? run.gaps : 0;
        summary.gaps += (run.join > run.entry && run.start == run.join ? 1 : 0) +
                        (run.state == RunState::kBrokenOff ? 1 : 0) + (run.damage_to > run.start ? 1 : 0);
        if (run.end > run.start) {
            const std::int64_t first_ms = run.at_most_its_end(std::max(run.first_ms, run.began_ms), context_);
            summary.oldest_ms = summary.oldest_ms < 0 ? first_ms : std::min(summary.oldest_ms, first_ms);
            summary.newest_ms = std::max(summary.newest_ms, run.at_most_its_end(run.newest_ms, context_));
        }
    }
    return summary;
}

void Topic::count() {
    next_count_ = context_.now + kTopicCountInterval;
    const TopicSummary now = summary();
    if (std::exchange(saved_gaps_, now.gaps) != now.gaps && is_raw()) {
        parts_.file.save();
    }
    const std::array values{now.bytes, now.oldest_ms, now.newest_ms, now.readers, now.gaps};
    for (std::size_t i = 0; i < counters_.size(); ++i) {
        if (counters_[i].poll()) {
            counters_[i].set(values[i]);
        } else {
            next_count_ = context_.now;
        }
    }
}

}  // namespace fulmar::archive
