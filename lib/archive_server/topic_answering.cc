#include "archive_server/topic_answering.h"

#include <algorithm>

namespace fulmar::archive {
namespace {

constexpr Duration kAnswerHeld = seconds(1);
/// A reader of release 0.5.0 passes messages on without a look at their times while its answer is younger
/// than kSliceMsMax.
constexpr Duration kMergingAnswerHeld = milliseconds(400);

class TopicAnswering final : public Listing {
  public:
    TopicAnswering(const ServerContext& context, Topic& topic, TimeLookups& times,
        const sbe::Decoder<TopicRequest>& request, std::int32_t writer_id)
        : context_(context),
          topic_(topic),
          times_(times),
          correlation_id_(request.get<"correlationId">()),
          time_ns_(request.get<"timeNs">()),
          seen_version_(request.get<"seenVersion">()),
          awaited_run_(request.get<"awaitedRun">()),
          awaited_position_(request.get<"awaitedPosition">()),
          slices_run_(request.get<"slicesRun">().value_or(-1)),
          slices_from_(request.get<"slicesFrom">().value_or(0)),
          seen_turn_(request.get<"seenTurn">().value_or(-1)),
          seen_commits_(request.get<"seenCommits">().value_or(0)),
          is_free_(request.get<"isFree">() == 1),
          asked_at_(context.now),
          held_until_(
              context.now + (static_cast<TopicPurpose>(request.get<"purpose">()) == TopicPurpose::kRead &&
                                        request.get<"slicesRun">()
                                    ? kMergingAnswerHeld
                                    : kAnswerHeld)),
          is_listing_(static_cast<TopicPurpose>(request.get<"purpose">()) == TopicPurpose::kList),
          must_choose_(request.get<"topicId">() == 0) {
        state_.next_run = request.get<"nextRun">();
        state_.writer_id = writer_id;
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
        if (must_choose_ || !find_entries() || !find_slices(now) ||
            (topic_.version() == seen_version_ && now < held_until_ && !is_awaited())) {
            return false;
        }
        state_.held_ns = (now - asked_at_).ns;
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
            if (number < topic_.run_count() && run.state != RunState::kOutage &&
                (run.is_deleted || run.start > run.join)) {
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

    [[nodiscard]] bool find_slices(Instant now) {
        const TopicRun* run = topic_.look_at(slices_run_);
        const bool has_turns = seen_turn_ >= 0;
        if (run == nullptr || run->is_deleted || !state_.slices.empty() ||
            std::max(slices_from_, run->start) >= (has_turns ? run->end : run->taken)) {
            return true;
        }
        if (marks_ == nullptr) {
            marks_ = times_.list(
                *run, std::max(slices_from_, run->start), has_turns ? turn_origin(slices_run_) : 0);
            listed_ = *run;
        }
        if (marks_ == nullptr || !marks_->is_done()) {
            return false;
        }
        const auto done = std::exchange(marks_, nullptr);
        std::vector<Slice> slices = done->slices();
        if (slices.empty() && done->has_failed()) {
            return true;  // The reader asks again.
        }
        if (slices.empty()) {
            slices.push_back({done->end(), run->began_ms});
        }
        // The newest mark may still be on its way to the disk.
        if (!has_turns && listed_.is_open() && slices.back().until == listed_.taken && now < held_until_ &&
            listed_.latest_ms - slices.back().rank > kSliceMsMax) {
            slices.pop_back();
        }
        for (Slice& slice : slices) {
            slice.rank = slice.rank < first_turn(0) ? run->at_most_its_end(slice.rank, context_) : slice.rank;
        }
        state_.slices = std::move(slices);
        return !state_.slices.empty();
    }

    [[nodiscard]] bool is_awaited() {
        if (seen_turn_ >= 0) {
            return topic_.turns->commits() != seen_commits_ &&
                   !(is_free_ && topic_.turns->turn() == seen_turn_);
        }
        const TopicRun* run = topic_.look_at(awaited_run_);
        return run != nullptr && run->end >= awaited_position_;
    }

    void complete() {
        state_.now_ms = context_.clock.epoch_ms();
        state_.commits = topic_.turns->commits();
        auto next = topic_.runs().lower_bound(state_.next_run);
        state_.next_run =
            next != topic_.runs().end() ? std::min(next->first, topic_.run_count()) : topic_.run_count();
        // Short runs take the room of slices, since a reader fetches many at once.
        const auto has_room = [this](const TopicRun& run) {
            return slices_run_ < 0 && run.is_short() &&
                   state_.runs.size() + asked_.size() < kOpenRunsMax + kNextRunsMax;
        };
        for (std::size_t i = 0; next != topic_.runs().end() && (i < kNextRunsMax || has_room(next->second));
             ++i, ++next) {
            asked_.push_back(next->first);
        }
        for (const std::int64_t number : asked_) {
            if (const TopicRun* run = topic_.look_at(number)) {
                (state_.runs[number] = *run).latest_ms = run->at_most_its_end(run->latest_ms, context_);
            }
        }
        // Whatever has an earlier turn than a message below any run's end was taken before this look.
        for (auto& [number, run] : state_.runs) {
            if (const TopicRun* later = run.is_open() ? topic_.look_at(number) : nullptr) {
                run.taken = later->taken;
            }
        }
        state_.turn = topic_.turns->turn();
        state_.summary = is_listing_ ? topic_.summary() : topic_.short_summary();
        state_.slices.resize(std::min(state_.slices.size(), slices_max(state_.runs.size())));
        state_.witness = topic_.witness_before(state_.next_run);
        state_.resend = topic_.resend_of(state_.writer_id);
        state_.id = topic_.id();
        state_.version = topic_.version();
        state_.run_count = topic_.run_count();
    }

    const ServerContext& context_;
    Topic& topic_;
    TimeLookups& times_;
    const std::int64_t correlation_id_;
    const std::int64_t time_ns_;
    const std::int64_t seen_version_;
    const std::int64_t awaited_run_;
    const std::int64_t awaited_position_;
    const std::int64_t slices_run_;
    const std::int64_t slices_from_;
    const std::int64_t seen_turn_;
    const std::int64_t seen_commits_;
    const bool is_free_;
    const Instant asked_at_;
    const Instant held_until_;
    const bool is_listing_;
    bool must_choose_;
    std::vector<std::int64_t> asked_;
    std::vector<std::int64_t> unentered_;
    TimeLookups::Search search_;
    std::shared_ptr<const MarkListing> marks_;
    RunFacts listed_;  // as it was when its marks were asked for
    TopicState state_;
};

}  // namespace

std::unique_ptr<Listing> answer_about_topic(const ServerContext& context, Topic& topic, TimeLookups& times,
    const sbe::Decoder<TopicRequest>& request, std::int32_t writer_id) {
    return std::make_unique<TopicAnswering>(context, topic, times, request, writer_id);
}

}  // namespace fulmar::archive
