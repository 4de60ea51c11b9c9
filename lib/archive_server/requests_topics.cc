// Fulmar's own requests: topics, times and detached recordings.
#include <algorithm>

#include "archive_server/requests.h"
#include "archive_server/topic_answering.h"
#include "base/plant.h"
#include "config/text.h"

namespace fulmar::archive {
namespace {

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
    const std::uint32_t theirs = request.get<"witness">().value_or(0);
    const std::uint32_t ours = topic.witness_before(request.get<"nextRun">());
    const bool is_replaced = theirs != 0 && ours != 0 && theirs != ours && !FULMAR_PLANTED(kRestoreUnnoticed);
    if (request.get<"topicId">() != topic.id() || request.get<"nextRun">() > topic.run_count() ||
        is_replaced) {
        return fail(ArchiveErrorCode::kInvalidPosition,
            static_cast<TopicPurpose>(request.get<"purpose">()) == TopicPurpose::kWrite
                ? "the archive was emptied or restored, so it may lack messages that were durable: open the writer again"
                : "the cursor is of another topic or archive, or the archive was emptied or restored since: start at "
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
    if (purpose == TopicPurpose::kWrite) {
        if (const std::string why = session.rights().why_no_writer(context_.options.topic_writer_role);
            !why.empty()) {
            return context_.deny(asker, why);
        }
    }
    std::optional<std::int32_t> writer_id = request.get<"writerId">();
    if (purpose == TopicPurpose::kWrite && request.get<"topicId">() == 0) {
        writer_id = topic.reserve(session.id(), writer_id ? topics_.draw_writer_id() : 0);
        if (!writer_id) {
            return context_.sessions.error(asker, ArchiveErrorCode::kMaxRecordings,
                "the topic has its " + std::to_string(kOpenRunsMax) +
                    " publishers: end one, or use a second topic");
        }
    }
    if (purpose == TopicPurpose::kRead && !topic.readers.contains(session.id())) {
        const auto limit = static_cast<std::size_t>(context_.options.max_topic_replays);
        if (topics_.reader_count() >= limit) {
            return context_.sessions.error(asker, ArchiveErrorCode::kMaxReplays,
                "the archive has its " + std::to_string(limit) + " readers: end one, or raise max-replays");
        }
        topic.readers.insert(session.id());
    }
    if (const std::int64_t seen_turn = request.get<"seenTurn">().value_or(-1); seen_turn >= 0) {
        if (session.gate == nullptr) {
            session.gate = std::make_shared<TurnGate>(topic.turns);
        }
        session.gate->set(seen_turn, request.get<"isFree">() == 1);
    }
    session.begin_listing(
        answer_about_topic(context_, topic, topics_.times(), request, writer_id.value_or(0)));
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

void Requests::handle(ControlSession& /*session*/, Asker asker, const sbe::Decoder<FetchRequest>& request) {
    topics_.fetches().start(asker, request.get<"recordingId">());
}

void Requests::on_own_message(const Image& image, std::span<const std::byte> message) {
    using Own = sbe::Messages<TopicRequest, TimeRequest, KeepRecordingRequest, FetchRequest>;
    report_fault(image, sbe::dispatch<Own>(message, [&]<class M>(const sbe::Decoder<M>& request) {
        // Roles and authorisers know Aeron's requests, so each of these counts as one of those.
        const std::uint16_t counted_as = std::is_same_v<M, KeepRecordingRequest> ? StartRecordingRequest::kId
                                         : std::is_same_v<M, FetchRequest>       ? ReplayRequest::kId
                                                                                 : ListRecordingRequest::kId;
        const Asker asker{
            request.template get<"controlSessionId">(), request.template get<"correlationId">()};
        ControlSession* session = session_of(image, asker.control_session_id, counted_as);
        if (session != nullptr && is_authorised(*session, counted_as, asker)) {
            handle(*session, asker, request);
        }
    }));
}

}  // namespace fulmar::archive
