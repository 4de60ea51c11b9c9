// Fulmar's own requests: topics, times and detached recordings.
#include <algorithm>

#include "archive_server/requests.h"
#include "config/text.h"

namespace fulmar::archive {
namespace {

constexpr Duration kAnswerHeld = seconds(1);

class TopicAnswering final : public Listing {
  public:
    TopicAnswering(Topic& topic, TimeLookups& times, const sbe::Decoder<TopicRequest>& request, Instant now)
        : topic_(topic),
          times_(times),
          correlation_id_(request.get<"correlationId">()),
          time_ns_(request.get<"timeNs">()),
          seen_version_(request.get<"seenVersion">()),
          awaited_run_(request.get<"awaitedRun">()),
          awaited_position_(request.get<"awaitedPosition">()),
          held_until_(now + kAnswerHeld),
          is_listing_(static_cast<TopicPurpose>(request.get<"purpose">()) == TopicPurpose::kList),
          must_choose_(request.get<"topicId">() == 0) {
        state_.next_run = request.get<"nextRun">();
        for (const auto& run : request.group<"runs">()) {
            if (asked_.size() < kOpenRunsMax) {
                asked_.push_back(run.get<"number">());
            }
        }
    }

    bool poll(Responder& responder, Instant now) override {
        if (must_choose_ && (time_ns_ == INT64_MAX || times_.has_come(time_ns_))) {
            must_choose_ = false;
            choose_runs();
        }
        if (must_choose_ || !find_entries() ||
            (topic_.version() == seen_version_ && now < held_until_ && !is_awaited())) {
            return false;
        }
        complete();
        responder.send<TopicAnswer>(
            [this](sbe::Encoder<TopicAnswer>& answer) {
                put_topic(answer.set<"correlationId">(correlation_id_), state_);
            },
            now);
        return true;
    }

  private:
    /// A start passes all runs that began before its time, or that retention has touched. It enters those of
    /// them that may have later messages.
    void choose_runs() {
        const std::int64_t time_ms = time_ns_ / 1'000'000;
        state_.next_run = topic_.run_count();
        std::int64_t first_end_ms = INT64_MAX;  // of the runs that are kept
        for (const auto& [number, run] : topic_.runs()) {
            if (!run.is_deleted && !run.is_open() && run.end > run.start) {
                first_end_ms = std::min(first_end_ms, run.latest_ms);
            }
            if (number < topic_.run_count() && (run.is_deleted || run.start > run.join)) {
                // An operator has purged a run that came after one that is kept.
                state_.is_time_purged |=
                    run.end > run.join && run.began_ms > first_end_ms && time_ns_ == INT64_MIN;
                note_purged(run.is_deleted && run.end > run.join && run.latest_ms >= time_ms);
                state_.next_run = topic_.run_count();
            } else if (run.began_ms >= time_ms) {
                state_.next_run = std::min(state_.next_run, number);
            }
        }
        for (const auto& [number, run] : topic_.runs()) {
            // The last run of a raw topic before that time may end with an outage that lasts beyond it.
            const bool has_outage = number + 1 == state_.next_run && topic_.is_raw(run);
            if (number < state_.next_run && !run.is_deleted &&
                (run.is_open() || run.latest_ms >= time_ms || has_outage)) {
                if (unentered_.size() == kOpenRunsMax) {
                    state_.next_run = number;
                } else {
                    unentered_.push_back(number);
                }
            }
        }
    }

    /// The beginning is whatever retention has left.
    void note_purged(bool is_so) {
        state_.is_time_purged = state_.is_time_purged || (is_so && time_ns_ != INT64_MIN);
    }

    [[nodiscard]] bool find_entries() {
        for (; !unentered_.empty(); unentered_.pop_back()) {
            const TopicRun* run = topic_.look_at(unentered_.back());
            if (run == nullptr || run->is_deleted) {
                note_purged(true);
                search_.reset();
                continue;
            }
            const auto found = time_ns_ == INT64_MIN
                                   ? TimeLookups::Position{run->start}
                                   : times_.position_at(run->recording_id, time_ns_, search_);
            if (!found) {
                return false;
            }
            (state_.runs[unentered_.back()] = *run).entry = std::max(found->position, run->entry);
            note_purged(!found->is_after_a_mark && run->start > run->join);
            state_.lacks_marks = state_.lacks_marks || found->lacks_marks;
        }
        return true;
    }

    [[nodiscard]] bool is_awaited() {
        const TopicRun* run = topic_.look_at(awaited_run_);
        return run != nullptr && run->end >= awaited_position_;
    }

    void complete() {
        auto next = topic_.runs().lower_bound(state_.next_run);
        state_.next_run =
            next != topic_.runs().end() ? std::min(next->first, topic_.run_count()) : topic_.run_count();
        for (std::size_t i = 0; i < kNextRunsMax && next != topic_.runs().end(); ++i, ++next) {
            asked_.push_back(next->first);
        }
        for (const std::int64_t number : asked_) {
            if (const TopicRun* run = topic_.look_at(number)) {
                state_.runs[number] = *run;
            }
        }
        state_.summary = is_listing_ ? topic_.summary() : topic_.short_summary();
        state_.id = topic_.id();
        state_.version = topic_.version();
        state_.run_count = topic_.run_count();
    }

    Topic& topic_;
    TimeLookups& times_;
    const std::int64_t correlation_id_;
    const std::int64_t time_ns_;
    const std::int64_t seen_version_;
    const std::int64_t awaited_run_;
    const std::int64_t awaited_position_;
    const Instant held_until_;
    const bool is_listing_;
    bool must_choose_;
    std::vector<std::int64_t> asked_;
    std::vector<std::int64_t> unentered_;
    TimeLookups::Search search_;
    TopicState state_;
};

/// Answers with the first result of a function, which is asked in each round.
template <class Find>
class WhenFound final : public Listing {
  public:
    WhenFound(std::int64_t correlation_id, Find find)
        : correlation_id_(correlation_id), find_(std::move(find)) {}

    bool poll(Responder& responder, Instant now) override {
        const ArchiveResult<std::optional<std::int64_t>> found = find_();
        if (!found) {
            responder.error(correlation_id_, found.error().archive_code, found.error().message, now);
        } else if (*found) {
            responder.ok(correlation_id_, **found, now);
        }
        return !found || *found;
    }

  private:
    const std::int64_t correlation_id_;
    Find find_;
};

template <class Find>
std::unique_ptr<Listing> when_found(Asker asker, Find find) {
    return std::make_unique<WhenFound<Find>>(asker.correlation_id, std::move(find));
}

std::string why_no_topic(std::string_view name, Topics& topics) {
    std::vector<std::string_view> known;
    for (const auto& [other, topic] : topics.all()) {
        known.emplace_back(other);
    }
    const std::string similar = config::suggestion(name, known);
    return "the archive has no topic " + config::in_quotes(name) +
           (similar.empty()
                   ? ": add it to the archive's table `topics`, or start the archive with --topic NAME"
                   : similar);
}

ArchiveStatus check_start(const sbe::Decoder<TopicRequest>& request, const Topic& topic, Topics& topics) {
    if (request.get<"topicId">() == 0) {
        const std::int64_t time_ns = request.get<"timeNs">();
        return time_ns == INT64_MAX ? ArchiveStatus(Done{}) : topics.times().check(time_ns);
    }
    if (request.get<"topicId">() != topic.id() || request.get<"nextRun">() > topic.run_count()) {
        return fail(ArchiveErrorCode::kInvalidPosition,
            "the cursor is of another topic or archive, or the archive was emptied or restored since: start at "
            "the beginning, now or at a time");
    }
    return Done{};
}

}  // namespace

void Requests::handle(ControlSession& session, Asker asker, const sbe::Decoder<TopicRequest>& request) {
    const auto purpose = static_cast<TopicPurpose>(request.get<"purpose">());
    const std::string_view name = request.data<"name">();
    auto& all = topics_.all();
    const auto found = purpose == TopicPurpose::kList ? all.upper_bound(name) : all.find(name);
    if (found == all.end()) {
        return context_.sessions.error(
            asker, ArchiveErrorCode::kUnknownRecording, why_no_topic(name, topics_));
    }
    Topic& topic = found->second;
    if (const ArchiveStatus sound = check_start(request, topic, topics_); !sound) {
        return context_.sessions.error(asker, sound.error().archive_code, sound.error().message);
    }
    if (purpose == TopicPurpose::kWrite && topic.is_raw()) {
        return context_.sessions.error(asker, ArchiveErrorCode::kUnauthorisedAction,
            "it records a raw channel, and a writer would send to that feed's address: write to another topic");
    }
    if (purpose == TopicPurpose::kWrite && request.get<"topicId">() == 0 &&
        topic.open_count() >= kOpenRunsMax) {
        return context_.sessions.error(asker, ArchiveErrorCode::kMaxRecordings,
            "the topic has its " + std::to_string(kOpenRunsMax) +
                " publishers: end one, or use a second topic");
    }
    if (purpose == TopicPurpose::kRead && !topic.readers.contains(session.id())) {
        const auto limit = static_cast<std::size_t>(context_.options.max_topic_replays);
        if (topics_.reader_count() >= limit) {
            return context_.sessions.error(asker, ArchiveErrorCode::kMaxReplays,
                "the archive has its " + std::to_string(limit) + " readers: end one, or raise max-replays");
        }
        topic.readers.insert(session.id());
    }
    session.begin_listing(std::make_unique<TopicAnswering>(topic, topics_.times(), request, context_.now));
}

void Requests::handle(ControlSession& session, Asker asker, const sbe::Decoder<TimeRequest>& request) {
    const std::int64_t id = request.get<"recordingId">();
    const std::int64_t time_ns = request.get<"timeNs">();
    if (const ArchiveStatus sound = topics_.times().check(time_ns); !sound) {
        return context_.sessions.error(asker, sound.error().archive_code, sound.error().message);
    }
    if (may_list(session, asker) && exists(asker, id)) {
        session.begin_listing(
            when_found(asker, [this, id, time_ns, search = TimeLookups::Search()]() mutable {
                const auto found = topics_.times().position_at(id, time_ns, search);
                return found ? std::optional(found->lacks_marks ? kNullValue : found->position)
                             : std::nullopt;
            }));
    }
}

void Requests::handle(
    ControlSession& session, Asker asker, const sbe::Decoder<KeepRecordingRequest>& request) {
    Recordings::Subscriber* subscriber = recordings_.find_subscriber(request.get<"subscriptionId">());
    if (subscriber == nullptr || subscriber->asker.control_session_id != session.id() ||
        subscriber->auto_stop || subscriber->extends >= 0) {
        return context_.sessions.error(asker, ArchiveErrorCode::kUnknownSubscription,
            "only a subscription of this session can be kept, and none that extends or stops by itself");
    }
    if (!may_list(session, asker)) {
        return;
    }
    const NotesFile::Ticket ticket = topics_.detached().keep(*subscriber);
    session.begin_listing(
        when_found(asker, [&file = topics_.file(), ticket]() -> ArchiveResult<std::optional<std::int64_t>> {
            if (!file.is_saved(ticket) && file.failure()) {
                return fail(ArchiveErrorCode::kGeneric, file.failure()->message);
            }
            return file.is_saved(ticket) ? std::optional<std::int64_t>(0) : std::nullopt;
        }));
}

void Requests::on_own_message(const Image& image, std::span<const std::byte> message) {
    using Own = sbe::Messages<TopicRequest, TimeRequest, KeepRecordingRequest>;
    report_fault(image, sbe::dispatch<Own>(message, [&]<class M>(const sbe::Decoder<M>& request) {
        // Roles and authorisers know Aeron's requests, so each of these counts as one of those.
        const std::uint16_t counted_as =
            std::is_same_v<M, KeepRecordingRequest> ? StartRecordingRequest::kId : ListRecordingRequest::kId;
        const Asker asker{
            request.template get<"controlSessionId">(), request.template get<"correlationId">()};
        ControlSession* session = session_of(image, asker.control_session_id, counted_as);
        if (session != nullptr && is_authorised(*session, counted_as, asker)) {
            handle(*session, asker, request);
        }
    }));
}

}  // namespace fulmar::archive
