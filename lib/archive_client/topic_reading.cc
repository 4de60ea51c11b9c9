#include "archive_client/topic_reading.h"

#include <algorithm>

#include "archive/turns.h"
#include "base/assert.h"
#include "base/finally.h"
#include "base/looks.h"
#include "base/plant.h"
#include "base/utc_text.h"
#include "client/inherited.h"
#include "config/raw_keys.h"
#include "config/text.h"

namespace fulmar::archive_client {
namespace {

using archive::RunFacts;
using archive::RunState;

constexpr std::int64_t kFrameLengthMax = 64 * 1024;
/// The archive decides sooner whether a stream goes on, unless it waits for a writer to fill a hole.
constexpr std::int64_t kUndecidedWaitMs = 3000;
/// A writer whose stream has broken off is expected back for so long.
constexpr std::int64_t kReturnWaitMs = 600'000;

/// Returns the time before which a run has no message. Its start alone may be from a clock that was ahead.
std::int64_t start_ms(const RunFacts& run, std::int64_t now_ms) {
    return std::min({run.began_ms, run.latest_ms, now_ms});
}

const char* why_missing(GapCause cause) {
    switch (cause) {
        case GapCause::kPurged: return "retention or a purge has deleted them: read sooner, or keep more";
        case GapCause::kDamaged: return "the archive's files are damaged: see `fulmar archive verify`";
        default: return "the archive was away or could not write: its log says which";
    }
}

}  // namespace

Result<std::unique_ptr<TopicReader>> TopicReading::open(Client& client, std::string name,
    const TopicStart& start, TopicHandler handler, TopicOptions options, TopicLink::Connect connect) {
    const std::string_view text = config::trimmed(start.cursor);
    const auto cursor = start.cursor.empty() ? TopicCursor{} : TopicCursor::parse(text);
    if (!cursor) {
        return fail(
            ErrorCode::kGeneric, "topic " + name + ": the cursor " + config::in_quotes(text) +
                                     " is damaged or cut short: give all of its text, or start at a time");
    }
    auto reading = std::make_unique<TopicReader::Core>(
        client, std::move(name), std::move(handler), std::move(options), std::move(connect));
    reading->start_ns_ = start.time_ns;
    reading->topic_id_ = cursor->topic_id;
    reading->next_run_ = cursor->next_run;
    reading->witness_ = cursor->witness;
    for (const auto& [run, position] : cursor->positions) {
        Track& track = reading->tracks_.emplace(run, position & ~TopicCursor::kBrokenOff).first->second;
        track.is_announced = track.is_broken_off = (position & TopicCursor::kBrokenOff) != 0;
    }
    return std::make_unique<TopicReader>(std::move(reading));
}

TopicReading::TopicReading(
    Client& client, std::string name, TopicHandler handler, TopicOptions options, TopicLink::Connect connect)
    : handler_(std::move(handler)),
      options_(std::move(options)),
      link_(client, std::move(name), options_.archive, std::move(connect), options_.on_error, *this) {}

TopicQuestion TopicReading::question() const {
    TopicQuestion question{archive::TopicPurpose::kRead, topic_id_, start_ns_, next_run_};
    for (const auto& [number, track] : tracks_) {
        question.runs.push_back(number);
    }
    question.witness = witness_;
    question.slices_run = slices_wanted_.run;
    question.slices_from = slices_wanted_.from;
    question.seen_turn = options_.is_live ? -1 : seen_turn_;
    question.seen_commits = link_.topic().commits;
    question.is_free = is_free_;
    return question;
}

void TopicReading::on_answer() {
    const archive::TopicState& topic = link_.topic();
    const auto unread = std::ranges::count_if(tracks_, [this](const auto& entry) {
        const RunFacts* run = facts_of(entry.first);
        return run != nullptr && entry.second.read_to < run->taken;
    });
    // An archive of release 0.5.0 has no turns. A reader of several runs needs an answer after each commit.
    is_free_ = topic.turn < 0 || (std::exchange(seen_turn_, topic.turn) == topic.turn && unread <= 1);
    if (const auto wanted = tracks_.find(std::exchange(slices_wanted_, {.run = -1}).run);
        wanted != tracks_.end()) {
        wanted->second.slices.assign(topic.slices);
        // A replay may still bring messages whose turns retention has deleted. They have no place in the
        // order.
        if (const RunFacts* run = facts_of(wanted->first);
            run != nullptr && wanted->second.read_to < run->start) {
            replays_.stop(wanted->second);
        }
    }
    if (std::exchange(topic_id_, topic.id) == 0) {
        witness_ = topic.witness;
        next_run_ = topic.next_run;
        for (const auto& [number, run] : topic.runs) {
            if (number < next_run_) {
                tracks_.emplace(number, run.entry);
            }
        }
        if (topic.lacks_marks) {
            link_.tell("a run has lost its marks of time, so it is read from its start");
        }
        if (topic.is_time_purged) {
            tell_loss({.cause = GapCause::kPurged,
                          .text = link_.about(start_ns_ == INT64_MIN
                                                  ? "messages were purged that came after the oldest one"
                                                  : "retention has deleted messages that may be from " +
                                                        base::utc_text(start_ns_) + " or later")},
                {});
        }
        return;
    }
    const auto is_forgotten = [this](const auto& entry) { return facts_of(entry.first) == nullptr; };
    const bool has_lost = next_run_ < topic.next_run || std::ranges::any_of(tracks_, is_forgotten);
    const TopicCursor before = has_lost ? cursor() : TopicCursor{};
    witness_ = topic.witness;
    next_run_ = topic.next_run;
    if (has_lost) {
        std::erase_if(tracks_, is_forgotten);
        tell_loss(
            {.cause = GapCause::kPurged,
                .text = link_.about(
                    "whole runs that were not read are gone: read sooner, keep more, or see the archive's log")},
            before);
    }
}

void TopicReading::on_lost() {
    for (auto& [number, track] : tracks_) {
        replays_.stop(track);
    }
    replays_.close();
    is_free_ = false;
}

const RunFacts* TopicReading::facts_of(std::int64_t number) const {
    const auto found = link_.topic().runs.find(number);
    return found != link_.topic().runs.end() ? &found->second : nullptr;
}

void TopicReading::tell(const Gap& gap) const {
    if (options_.events.on_gap) {
        options_.events.on_gap(gap);
    } else if (options_.on_error) {
        options_.on_error({ErrorCode::kGeneric, gap.text});
    }
}

void TopicReading::tell_loss(Gap gap, const TopicCursor& before) {
    if (link_.error()) {
        return;
    }
    if (is_loss(gap)) {
        gap.text += "; to go on without them, start at the cursor " + cursor().text();
    }
    if (!ends_at_loss_ || !is_loss(gap)) {
        return tell(gap);
    }
    before_loss_ = before;
    for (auto& [number, track] : tracks_) {
        track.resume = INT64_MAX;  // A poll that is under way delivers no more.
    }
    link_.end({ErrorCode::kGeneric,
        gap.text.substr(link_.about("").size()) +
            " or handle gaps: see \"A topic's reader ends at a loss\" in CHANGELOG.md"});
}

void TopicReading::announce(const Track& track, const RunFacts& run, bool has_come) const {
    if (options_.events.on_publisher && run.state != RunState::kOutage) {
        options_.events.on_publisher({run.session_id, has_come, track.read_to});
    }
}

void TopicReading::pass_gap(Track& track, const RunFacts& run, GapCause cause, std::int64_t until) {
    if (track.read_to >= until) {
        return;
    }
    const std::int64_t from = track.message.is_begun() ? track.position : track.read_to;
    const TopicCursor before = cursor();
    track.move_to(until);
    if (cause != GapCause::kPurged || !FULMAR_PLANTED(kGapUntold)) {
        tell_loss(
            {cause, run.session_id, from, until - from,
                link_.about(std::to_string(until - from) + " bytes of the publisher " +
                            std::to_string(run.session_id) + " are missing, because " + why_missing(cause))},
            before);
    }
}

void TopicReading::pass_overrun(const Gap& mark) {
    Track& track = tracks_.at(at_hand_.run);
    if (mark.position < track.resume) {
        return;
    }
    const std::int32_t session_id = facts_of(at_hand_.run)->session_id;
    const std::int64_t before = at_hand_.from = track.position;
    const TopicCursor place = cursor();
    track.move_to(mark.position + wire::kDataHeaderLength);
    try {
        tell_loss(
            {mark.cause, session_id, mark.position, mark.length, link_.about("at the archive, " + mark.text)},
            place);
    } catch (...) {
        track.move_to(before);
        must_start_over_ = true;
        throw;
    }
}

void TopicReading::finish(Tracks::iterator entry, const RunFacts& run) {
    Track& track = entry->second;
    replays_.stop(track);
    auto node = tracks_.extract(entry);
    if (run.state == RunState::kContinued) {
        // A message may begin in this run and end in the next. A live reader may be far into that one.
        if (!track.message.is_begun()) {
            track.position = track.resume = std::max(track.resume, run.end);
        }
        if (FULMAR_PLANTED(kRunRepeats)) {
            track.move_to(run.end);
        }
        track.is_announced = !std::exchange(track.is_broken_off, false);
        track.is_started = false;
        track.slices = {};
        node.key() = run.successor;
        tracks_.erase(run.successor);
        tracks_.insert(std::move(node));
        return;
    }
    if (std::exchange(track.is_broken_off, true)) {
        return;
    }
    // A live reader has got more than the archive, and the writer may return and send that again.
    if (track.position > run.end && run.state == RunState::kBrokenOff && run.is_of_writer(topic_id_)) {
        tracks_.insert(std::move(node));
    }
    if (run.state == RunState::kOutage) {
        tell({.cause = GapCause::kOutage,
            .text = link_.about(
                "messages of plain publishers may be missing, because the archive did not record for a while before " +
                base::utc_text(std::clamp<std::int64_t>(run.began_ms, 0, INT64_MAX / 1'000'000) * 1'000'000) +
                ": use a topic's writer, which waits for the archive")});
    } else if (run.state != RunState::kWhole && config::is_raw_channel(link_.topic().summary.channel)) {
        tell({GapCause::kNotRecorded, run.session_id, track.position, 0,
            link_.about(
                std::string("datagrams may be missing, because ") + why_missing(GapCause::kNotRecorded))});
    } else if (run.state != RunState::kWhole) {
        tell({GapCause::kBrokenOff, run.session_id, track.position, 0,
            link_.about("the stream of the publisher " + std::to_string(run.session_id) +
                        " broke off before its end, so its last messages may be missing")});
    }
    announce(track, run, false);
}

bool TopicReading::review(Tracks::iterator entry, const RunFacts& run, Instant now) {
    Track& track = entry->second;
    if (!track.is_replaying()) {
        pass_gap(track, run, GapCause::kNotRecorded, run.join);
        pass_gap(track, run, GapCause::kPurged, run.start);
        // The damage may begin inside a frame.
        if (track.failures > 2 && track.read_to + kFrameLengthMax >= run.damage_from) {
            pass_gap(track, run, GapCause::kDamaged, std::min(run.damage_to, run.end));
        }
    }
    if (link_.error()) {
        return true;
    }
    if (!run.is_open() && track.read_to >= run.end) {
        const bool may_return = track.is_broken_off && run.state == RunState::kBrokenOff &&
                                tracks_.size() < archive::kOpenRunsMax &&
                                link_.topic().now_ms - kReturnWaitMs < run.latest_ms;
        if (run.state != RunState::kUndecided && !may_return) {
            finish(entry, run);
            return true;
        }
        replays_.stop(track);
    } else if (live_.image_of(track, run) != nullptr) {
        if (track.request == -1) {
            replays_.stop(track);
        } else {
            replays_.advance(track, run, now);
        }
    } else {
        replays_.advance(track, run, now);
        is_settled_ = is_settled_ && (track.has_had_image || track.failures > 2);
    }
    return false;
}

/// An earlier run of the same stream comes first, and so does the news of whether a run has broken off. A
/// reader that does not merge also takes each ended run first, and each that was silent before this one
/// began.
bool TopicReading::must_wait(const RunFacts& run) const {
    const std::int64_t now_ms = link_.topic().now_ms;
    const std::int64_t began_ms = start_ms(run, now_ms);
    const auto comes_first = [&](const auto& entry) {
        const RunFacts* other = entry.second.is_started ? facts_of(entry.first) : nullptr;
        if (other == nullptr) {
            return false;
        }
        const bool is_unread = entry.second.read_to < other->taken;
        if (other->is_open()) {
            return !merges() && is_unread && other->latest_ms <= began_ms;
        }
        if (other->is_same_stream(run)) {
            return true;
        }
        if (entry.second.is_broken_off) {
            return false;
        }
        if (!is_unread) {
            return other->state != RunState::kUndecided ||
                   now_ms - kUndecidedWaitMs < std::min(run.began_ms, run.latest_ms);
        }
        return !merges();
    };
    return std::ranges::any_of(tracks_, comes_first);
}

bool TopicReading::merges() const {
    return !options_.is_live && !FULMAR_PLANTED(kRunsUnmerged);
}

TopicReading::Step TopicReading::next_step() {
    std::int64_t next_number = 0;
    const RunFacts* next = next_to_start(next_number);
    bool is_bound = next_number < link_.topic().run_count;  // by the next run
    Step only;
    std::size_t unread = 0;
    std::size_t busy = 0;
    for (auto& entry : tracks_) {
        const RunFacts* run = entry.second.is_started ? facts_of(entry.first) : nullptr;
        if (run != nullptr && entry.second.read_to < run->taken) {
            ++unread;
            only = {&entry, run->end};
            is_bound = is_bound && (next == nullptr || run->is_open() || !run->is_same_stream(*next));
        }
        busy += run != nullptr && (run->is_open() || entry.second.read_to < run->taken) ? 1U : 0U;
    }
    is_bound = is_bound && busy < archive::kOpenRunsMax;
    if (unread > 1 || (unread == 1 && is_bound)) {
        return step_by_slices(next_number, is_bound);
    }
    const bool is_gated = link_.topic().turn >= 0 || link_.archive() != nullptr;
    return {only.entry, is_free_ && is_gated && !is_bound ? INT64_MAX : only.limit, unread == 0};
}

TopicReading::Step TopicReading::step_by_slices(std::int64_t next_number, bool is_bound) {
    Tracks::value_type* first = nullptr;
    std::int64_t first_rank = INT64_MAX;
    std::int64_t second_rank = INT64_MAX;
    bool knows_all = true;
    for (auto& entry : tracks_) {
        Track& track = entry.second;
        const RunFacts* run = track.is_started ? facts_of(entry.first) : nullptr;
        if (run == nullptr || track.read_to >= run->taken) {
            continue;
        }
        if (const auto rank = track.slices.next_rank(track.read_to)) {
            first = *rank < first_rank ? &entry : first;
            second_rank = std::clamp(*rank, first_rank, second_rank);
            first_rank = std::min(first_rank, *rank);
            continue;
        }
        knows_all = false;
        const bool awaits_fetch = track.fetched != nullptr && !track.has_had_image;
        if (track.read_to < run->end && slices_wanted_.run < 0 && !awaits_fetch) {
            slices_wanted_ = {entry.first, track.read_to};
            link_.ask_again(true);
        }
    }
    // A run that the answer does not have may be of any time.
    const RunFacts* next = facts_of(next_number);
    const std::int64_t next_ms = next != nullptr ? start_ms(*next, link_.topic().now_ms) : INT64_MIN;
    const auto is_before_next = [&](std::int64_t rank) {
        return !is_bound ||
               rank < (rank >= archive::first_turn(0) ? archive::first_turn(next_number) : next_ms);
    };
    if (!knows_all || first == nullptr || !is_before_next(first_rank)) {
        return {.may_start = knows_all};
    }
    return {first, first->second.slices.end_of(
                       [&](std::int64_t rank) { return rank <= second_rank && is_before_next(rank); })};
}

int TopicReading::read_in_order(int frame_limit) {
    int frames = 0;
    for (Step step = merges() ? next_step() : Step{.limit = INT64_MAX}; step.limit > 0 && !link_.error();
         step = next_step()) {
        if (step.entry == nullptr) {
            for (auto& entry : tracks_) {
                frames += read(entry, step.limit, frame_limit);
            }
            break;
        }
        const Track& track = step.entry->second;
        const std::int64_t from = track.read_to;
        frames += read(*step.entry, step.limit, frame_limit - frames);
        if (frames >= frame_limit || track.read_to < step.limit || track.read_to == from) {
            break;
        }
    }
    return frames;
}

const RunFacts* TopicReading::next_to_start(std::int64_t& number) const {
    const auto waiting =
        std::ranges::find_if(tracks_, [](const auto& entry) { return !entry.second.is_started; });
    number = waiting != tracks_.end() ? std::min(waiting->first, next_run_) : next_run_;
    return facts_of(number);
}

void TopicReading::start_next() {
    std::int64_t number = 0;
    const RunFacts* run = next_to_start(number);
    if (run == nullptr || link_.error() || must_wait(*run)) {
        return;
    }
    if (tracks_.size() >= archive::kOpenRunsMax && !tracks_.contains(number)) {
        return link_.tell(
            "it has more than 64 publishers at once, so the later ones are read only when others have ended");
    }
    if (merges() && !next_step().may_start) {
        return;
    }
    Track& track = tracks_.try_emplace(number, run->entry).first->second;
    track.is_started = true;
    replays_.take_fetched(track, number);
    has_begun_fetched_ = track.fetched != nullptr && replays_.has_fetched_ahead();
    if (number >= next_run_) {
        next_run_ = number + 1;
        witness_ = run->witness();
    }
    link_.ask_again(next_run_ < link_.topic().run_count && facts_of(next_run_) == nullptr);
    is_settled_ = false;
    if (!std::exchange(track.is_announced, true)) {
        announce(track, *run, true);
    }
}

bool TopicReading::awaits(const Image& live_image) const {
    return std::ranges::any_of(tracks_, [&](const auto& entry) {
        const RunFacts* run = entry.second.is_started ? facts_of(entry.first) : nullptr;
        return run != nullptr && LiveStream::is_awaited(live_image, entry.second, *run);
    });
}

void TopicReading::deliver(Track& track, std::span<const std::byte> frame, const Header& header) {
    FULMAR_ASSERT(
        track.is_started && track.position <= track.resume, "a cursor is never ahead of its reader");
    track.resume = header.position();
    if (header.is_begin() && !header.is_end()) {
        return track.message.begin(frame, header);
    }
    if (!header.is_begin() && !(track.message.append(frame, header) && header.is_end())) {
        return;
    }
    const std::int64_t before = at_hand_.from = track.position;
    track.position = FULMAR_PLANTED(kCursorBehind) ? before : header.position();
    try {
        header.is_begin() ? handler_(frame, header)
                          : handler_(track.message.message(), track.message.finish(header));
    } catch (...) {
        track.move_to(before);
        must_start_over_ = true;  // The message's first frames have left the image.
        throw;
    }
    track.position = header.position();
    track.message.reset();
}

int TopicReading::read(Tracks::value_type& entry, std::int64_t limit, int frame_limit) {
    auto& [number, track] = entry;
    const RunFacts* run = track.is_started ? facts_of(number) : nullptr;
    if (run == nullptr) {
        return 0;
    }
    at_hand_.run = number;
    Header::Stream stream{run->session_id, link_.topic().summary.stream_id, run->initial_term_id};
    const auto on_frame = [this, &stream, &at = track](
                              std::span<const std::byte> frame, const Header& header) {
        if (header.position() > at.resume) {
            deliver(at, frame, Header(header.frame(), header.frame_length(), header.position(), stream));
        }
    };
    const bool is_live = live_.image_of(track, *run) != nullptr;
    if (const auto fetched = is_live ? nullptr : track.fetched) {
        stream.position_bits_to_shift = fetched->position_bits_to_shift();
        const int frames = fetched->poll(on_frame, stream, limit, frame_limit);
        track.read_to = std::max(track.read_to, fetched->position());
        return frames;
    }
    Subscription* source = is_live ? live_.subscription() : replays_.subscription();
    if (source == nullptr) {
        return 0;
    }
    const client::ImageSet::PollScope scope(source->image_set());
    Image* image = is_live ? live_.image_of(track, *run) : replays_.image_of(track);
    if (image == nullptr) {
        return 0;
    }
    track.has_had_image = track.has_had_image || !is_live;
    stream.position_bits_to_shift = image->position_bits_to_shift();
    const int frames = is_live ? live_.poll(*image, on_frame, frame_limit)
                               : image->bounded_poll(on_frame, limit, frame_limit);
    track.read_to = std::max(track.read_to, image->position());
    return frames;
}

int TopicReading::poll(int frame_limit) {
    if (std::exchange(is_polling_, true)) {
        return 0;
    }
    const base::Finally leave([this] { is_polling_ = false; });
    if (std::exchange(must_start_over_, false)) {
        on_lost();
    }
    const Instant now = link_.client().now();
    // The next run would make a new question out of date.
    link_.poll(now, /*may_ask=*/!std::exchange(has_begun_fetched_, false));
    if (link_.error()) {
        live_.leave();
        return 0;
    }
    is_settled_ = true;
    if (link_.archive() != nullptr) {
        for (auto entry = tracks_.begin(); entry != tracks_.end(); ++entry) {
            const RunFacts* run = entry->second.is_started ? facts_of(entry->first) : nullptr;
            if (run != nullptr && review(entry, *run, now)) {
                link_.ask_again(true);
                break;
            }
        }
        if (!link_.error()) {
            replays_.fetch_ahead(next_run_);
        }
        start_next();
        if (options_.is_live) {
            live_.join(is_caught_up());
        }
    }
    const int frames = read_in_order(frame_limit);
    if (live_.subscription() != nullptr) {
        live_.let_pass([this](const Image& image) { return awaits(image); });
    }
    return frames;
}

Instant TopicReading::next_due(Instant now) const {
    const bool is_busy = link_.has_session() && (!link_.is_steady() || !is_settled_);
    return link_.is_connecting() ? now + milliseconds(2) : base::next_look(now, !is_busy);
}

bool TopicReading::is_caught_up() const {
    return next_run_ >= link_.topic().run_count && has_read_its_runs();
}

bool TopicReading::is_crowded() const {
    return tracks_.size() >= archive::kOpenRunsMax && next_run_ < link_.topic().run_count &&
           has_read_its_runs();
}

bool TopicReading::has_read_its_runs() const {
    return link_.is_steady() && std::ranges::all_of(tracks_, [this](const auto& entry) {
        const RunFacts* run = facts_of(entry.first);
        return run != nullptr && entry.second.is_started && entry.second.read_to >= run->end &&
               (run->is_open() || run->state == RunState::kUndecided || entry.second.is_broken_off);
    });
}

TopicCursor TopicReading::cursor() const {
    TopicCursor cursor;
    copy_cursor(cursor);
    return cursor;
}

void TopicReading::copy_cursor(TopicCursor& to) const {
    if (before_loss_) {
        to = *before_loss_;
        return;
    }
    to.topic_id = topic_id_;
    to.next_run = next_run_;
    to.witness = witness_;
    to.positions.clear();
    for (const auto& [number, track] : tracks_) {
        to.positions.emplace_back(
            number, track.position | (track.is_broken_off ? TopicCursor::kBrokenOff : 0));
    }
}

}  // namespace fulmar::archive_client

namespace fulmar {

Result<TopicStart> TopicStart::parse(std::string_view text) {
    if (text == "beginning" || text == "now") {
        return text == "now" ? now() : beginning();
    }
    if (const auto time = base::parse_utc(text)) {
        return at(*time);
    }
    if (archive_client::TopicCursor::has_prefix(config::trimmed(text))) {
        return after(std::string(text));
    }
    return fail(ErrorCode::kGeneric,
        config::in_quotes(text) +
            " is no start in a topic: write beginning, now, a time such as 2026-01-31T12:34:56Z, or a reader's cursor");
}

TopicReader::TopicReader(std::unique_ptr<Core> reading) : reading_(std::move(reading)) {}

TopicReader::~TopicReader() {
    client::leave_if_inherited(reading_);
}

int TopicReader::poll(int frame_limit) {
    return reading_->poll(frame_limit);
}

Instant TopicReader::next_due(Instant now) const {
    return reading_->next_due(now);
}

bool TopicReader::is_ready() const {
    return reading_->link().topic().id != 0;
}

bool TopicReader::is_caught_up() const {
    return reading_->is_caught_up();
}

std::string TopicReader::cursor() const {
    return reading_->cursor().text();
}

const std::optional<Error>& TopicReader::error() const {
    return reading_->link().error();
}

std::string TopicReader::obstacle() const {
    return reading_->link().obstacle();
}

}  // namespace fulmar
