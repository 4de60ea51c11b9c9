#include "cluster/state_machine.h"

#include <algorithm>
#include <exception>
#include <limits>
#include <string>
#include <utility>

#include "archive/checksum.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "cluster/history_entries.h"
#include "cluster/member_record_schema.h"
#include "cluster/membership_message.h"

namespace fulmar::cluster {

namespace {

constexpr std::uint32_t kind(std::uint16_t schema, std::uint16_t id) {
    return std::uint32_t{schema} << 16 | id;
}
template <class M>
constexpr std::uint32_t kKindOf = kind(M::Schema::kId, M::kId);

/// Services are other people's code: what they throw ends here, as a line that says which one it was.
template <class Call>
Status guarded(const std::size_t& service, std::int64_t position, Call&& call) {
    const auto threw = [&](const char* what) {
        return fail(ErrorCode::kGeneric, "cluster service " + std::to_string(service) +
                                             " has failed at log position " + std::to_string(position) +
                                             ": " + what);
    };
    try {
        return call();
    } catch (const std::exception& exception) {
        return threw(exception.what());
    } catch (...) {
        return threw("it threw something that is not a std::exception");
    }
}

/// Takes the answer of the first service that gives one.
class FirstAnswer final : public QueryAnswer {
  public:
    explicit FirstAnswer(QueryAnswer& to) : to_(to) {}
    void write(std::span<const std::byte> bytes) override {
        is_given_ = true;
        to_.write(bytes);
    }
    [[nodiscard]] bool is_given() const { return is_given_; }

  private:
    QueryAnswer& to_;
    bool is_given_ = false;
};

SessionEnd end_of(CloseReason why) {
    switch (why) {
        case CloseReason::kClientAction: return SessionEnd::kClient;
        case CloseReason::kServiceAction: return SessionEnd::kService;
        case CloseReason::kTimeout: break;
    }
    return SessionEnd::kTimeout;
}

ClusterSession seen_by_services(const SessionTable::Session& session) {
    return {.id = session.opening.id, .principal = session.opening.principal};
}

}  // namespace

StateMachine::StateMachine(const Options& options, Services services, StateOutput& output)
    : output_(output), services_(std::move(services)), state_(options.sessions), load_(state_, services_) {}

inline bool StateMachine::is_bulk(std::span<const std::byte> message) const {
    return message.size() >= sbe::header_length<Command> &&
           base::load_le<std::uint16_t>(message.data(), kSchemaIdAt) == layer_schema_ &&
           base::load_le<std::uint16_t>(message.data(), kTemplateIdAt) == bulk_.template_id &&
           bulk_.head_length != 0 && message.size() >= bulk_.head_length &&
           state_.history.level >= Level::kFast;
}

/// The rest of the entry is not read here. The log's files have a checksum of it.
inline Status StateMachine::apply_bulk(std::span<const std::byte> message) {
    std::uint64_t hash = ReplicatedState::noted(state_.hash, message.size());
    for (std::size_t at = 0; at < bulk_.head_length; at += sizeof(std::uint64_t)) {
        hash = ReplicatedState::noted(hash, base::load_le<std::uint64_t>(message.data(), at));
    }
    state_.hash = hash;
    return apply_to_layer(message);
}

Status StateMachine::apply(std::span<const std::byte> message, std::int64_t position) {
    Status applied = guarded(service_, position, [&]() -> Status {
        if (failure_) [[unlikely]] {
            return Unexpected{*failure_};
        }
        FULMAR_ASSERT(position > state_.position, "the log is applied in order, and once");
        FULMAR_ASSERT(!taking_, "nothing is applied while a snapshot is taken");
        FULMAR_ASSERT(!load_.has_begun() || load_.is_whole(), "a snapshot is loaded whole");
        before_ = std::exchange(state_.position, position);
        state_.note(static_cast<std::uint64_t>(position));
        if (is_bulk(message)) {
            return apply_bulk(message);
        }
        state_.note(archive::crc32c(message));
        // Commands are most of a cluster's log, so they skip the general dispatch.
        if (message.size() < sbe::header_length<Command> ||
            base::load_le<std::uint16_t>(message.data(), kSchemaIdAt) != Command::Schema::kId) {
            return apply_any(message);
        }
        const auto command = sbe::Decoder<Command>::decode(message);
        if (!command) {
            return apply_any(message);
        }
        state_.time_ns = std::max(state_.time_ns, command->get<"timestamp">());
        apply_command(*command, message.subspan(command->encoded_length()));
        if (!ended_.empty()) {
            end_sessions();
        }
        return Done{};
    });
    if (!applied) [[unlikely]] {
        failure_ = applied.error();
    }
    return applied;
}

Status StateMachine::keep_failure(Status status) {
    if (!status) {
        failure_ = status.error();
    }
    return status;
}

Unexpected<Error> StateMachine::refuse(std::string_view why) const {
    return fail(ErrorCode::kGeneric, "the cluster's log cannot be applied at position " +
                                         std::to_string(state_.position) + ": " + std::string(why));
}

template <class M>
Unexpected<Error> StateMachine::refuse_malformed(std::span<const std::byte> message) const {
    const sbe::Fault fault = sbe::Decoder<M>::decode(message).error().fault;
    return refuse(std::string(M::kName).append(": ").append(sbe::to_string(fault)));
}

// ---- what the log holds

Status StateMachine::apply_any(std::span<const std::byte> message) {
    if (message.size() < sbe::header_length<Command>) {
        return refuse("a message without a header");
    }
    const auto schema = base::load_le<std::uint16_t>(message.data(), kSchemaIdAt);
    if (schema == layer_schema_) {
        return apply_to_layer(message);
    }
    const auto id = base::load_le<std::uint16_t>(message.data(), kTemplateIdAt);
    switch (kind(schema, id)) {
        case kKindOf<Command>: return refuse_malformed<Command>(message);
        case kKindOf<SessionMessageHeader>: return apply_as<SessionMessageHeader>(message);
        case kKindOf<TimerEvent>: return apply_as<TimerEvent>(message);
        case kKindOf<SessionOpenEvent>: return apply_as<SessionOpenEvent>(message);
        case kKindOf<SessionCloseEvent>: return apply_as<SessionCloseEvent>(message);
        case kKindOf<ClusterActionRequest>: return apply_as<ClusterActionRequest>(message);
        case kKindOf<NewLeadershipTermEvent>: return apply_as<NewLeadershipTermEvent>(message);
        case kKindOf<MembershipMessage>: return apply_membership(message);
        case kKindOf<MemberSeat>: return apply_member_record(message);
        case kKindOf<HistoryBegins>: return apply_history(message);
        case kKindOf<BackupReached>: return apply_as<BackupReached>(message);
        case kKindOf<BackupRetired>: return apply_as<BackupRetired>(message);
        case kKindOf<CommandGiven>: return Done{};
        case kKindOf<LevelRises>: return apply_as<LevelRises>(message);
        default: break;
    }
    if (state_.layer != nullptr && state_.layer->owns(schema)) {
        return apply_to_layer(message);
    }
    return refuse("message " + std::to_string(id) + " of schema " + std::to_string(schema) +
                  " is unknown here: the log is of a newer version");
}

template <class M>
Status StateMachine::apply_as(std::span<const std::byte> message) {
    const auto decoded = sbe::Decoder<M>::decode(message);
    if (!decoded) {
        return refuse_malformed<M>(message);
    }
    state_.time_ns = std::max(state_.time_ns, decoded->template get<"timestamp">());
    FULMAR_TRY_VOID(on(*decoded, message.subspan(decoded->encoded_length())));
    end_sessions();
    return Done{};
}

inline void StateMachine::apply_command(
    const sbe::Decoder<Command>& command, std::span<const std::byte> payload) {
    using Verdict = SessionTable::Verdict;
    const SessionId id = command.get<"clusterSessionId">();
    const std::uint64_t sequence = command.get<"sequence">();
    const auto judged = state_.sessions.judge(id, sequence, command.get<"acknowledged">(), state_.time_ns);
    const auto answer = [&](ReplyCode code, std::span<const std::byte> bytes) {
        output_.on_reply(id, sequence, code, state_.position, bytes);
    };
    switch (judged.verdict) {
        case Verdict::kApply:
            ask_services(*judged.session, payload);
            state_.note(archive::crc32c(answer_.view()));
            if (ended_.empty()) [[likely]] {
                SessionTable::reply(*judged.session, sequence, answer_.view());
            } else {
                state_.sessions.reply(
                    id, sequence, answer_.view());  // A service may have closed this session.
            }
            answer(ReplyCode::kOk, answer_.view());
            break;
        case Verdict::kRepeated: answer(ReplyCode::kOk, judged.reply); break;
        case Verdict::kForgotten: answer(ReplyCode::kForgotten, {}); break;
        case Verdict::kFull: answer(ReplyCode::kFull, {}); break;
        case Verdict::kUnknown: answer(ReplyCode::kUnknown, {}); break;
        case Verdict::kAhead: break;  // the client repeats it
    }
}

Status StateMachine::on(
    const sbe::Decoder<SessionMessageHeader>& header, std::span<const std::byte> payload) {
    const SessionId id = header.get<"clusterSessionId">();
    const SessionTable::Session* session = state_.sessions.touch(id, state_.time_ns);
    if (session == nullptr) {
        return Done{};  // it ended while this was on its way
    }
    ask_services(*session, payload);
    if (answered_by_) {
        state_.note(archive::crc32c(answer_.view()));
        output_.on_message(id, answer_.view());
    }
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<TimerEvent>& event, std::span<const std::byte>) {
    const auto timer = state_.timers.fire(event.get<"correlationId">());
    if (timer) {
        service_ = timer->service;
        services_[service_]->on_timer(timer->id, *this);
    }
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<SessionOpenEvent>& event, std::span<const std::byte>) {
    const SessionId id = event.get<"clusterSessionId">();
    if (id < state_.next_session_id || id == std::numeric_limits<SessionId>::max()) {
        return refuse("session " + std::to_string(id) + " is opened, but the next is " +
                      std::to_string(state_.next_session_id));
    }
    state_.next_session_id = id + 1;
    const auto principal = event.data<"encodedPrincipal">();
    const bool has_room =
        state_.sessions.open({.id = id,
                                 .position = state_.position,
                                 .correlation_id = event.get<"correlationId">(),
                                 .response_stream_id = event.get<"responseStreamId">(),
                                 .response_channel = std::string(event.data<"responseChannel">()),
                                 .principal = {principal.begin(), principal.end()}},
            state_.time_ns);
    if (!has_room) {
        output_.on_closed({.id = id}, CloseReason::kServiceAction);
        return Done{};
    }
    const SessionTable::Session& session = *state_.sessions.find(id);
    const ClusterSession seen = seen_by_services(session);
    output_.on_opened(session);
    each_service([&](ClusterService& service) { service.on_session_open(seen, *this); });
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<SessionCloseEvent>& event, std::span<const std::byte>) {
    const CloseReason why = event.get<"closeReason">();
    if (!sbe::known<CloseReasonType>(why)) {
        return refuse("a session is closed for no known reason");
    }
    auto session = state_.sessions.close(event.get<"clusterSessionId">());
    if (session) {  // else a service has closed it
        ended_.push_back({*std::move(session), why});
    }
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<ClusterActionRequest>& request, std::span<const std::byte>) {
    const ClusterAction action = request.get<"action">();
    if (!sbe::known<ClusterActionType>(action)) {
        return refuse("it asks for an unknown action");
    }
    if (action != ClusterAction::kSnapshot) {
        state_.is_suspended = action == ClusterAction::kSuspend;
    }
    constexpr std::int32_t kAll = 0;
    if (request.get<"flags">().value_or(kAll) == kAll) {
        output_.on_action(action, state_.position);
    }
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<NewLeadershipTermEvent>& event, std::span<const std::byte>) {
    if (event.get<"timeUnit">().value_or(ClusterTimeUnit::kNanos) != ClusterTimeUnit::kNanos) {
        return refuse("its times are not in nanoseconds");
    }
    const raft::Term term = event.get<"leadershipTermId">();
    used_.on_term(before_, state_.position, state_.term, term);
    state_.term = term;
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<BackupReached>& entry, std::span<const std::byte>) {
    BackupClaim claim{.name = std::string(entry.data<"name">()),
        .position = entry.get<"position">(),
        .time_ns = state_.time_ns};
    const auto head = entry.data<"head">();
    if (state_.history.level < Level::kHistory || !BackupClaims::is_valid_name(claim.name) ||
        claim.position < 0 || claim.position > before_ || head.size() != claim.head.size()) {
        return refuse("a backup's claim is invalid");
    }
    std::ranges::copy(head, claim.head.begin());
    // Two new backups may both have been promised the last place. The second one asks again and is refused.
    (void)state_.backups.put(std::move(claim));
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<BackupRetired>& entry, std::span<const std::byte>) {
    state_.backups.retire(entry.data<"name">());
    return Done{};
}

Status StateMachine::on(const sbe::Decoder<LevelRises>& entry, std::span<const std::byte>) {
    const Status raised = raise_level(state_.history, static_cast<Level>(entry.get<"level">()));
    return raised ? raised : refuse(raised.error().message);
}

Status StateMachine::apply_history(std::span<const std::byte> message) {
    const Result<HistoryEntry> entry = decode_history_entry(message);
    if (!entry) {
        return refuse(entry.error().message);
    }
    if (entry->branch.position > before_) {
        return refuse("a history branches after its first entry");
    }
    if (const Status extended = extend(state_.history, *entry); !extended) {
        return refuse(extended.error().message);
    }
    state_.time_ns = std::max(state_.time_ns, entry->branch.time_ns);
    if (entry->branch.has_cut()) {
        // The operator has chosen the voters anew, and may have chosen a learner.
        for (auto& [id, record] : state_.member_records) {
            record.role = MemberRole::kVoter;
        }
    }
    if (entry->branch.cause == BranchCause::kRestored) {
        state_.backups.clear();
        while (const SessionTable::Session* session = state_.sessions.find_from(0)) {
            ended_.push_back({*state_.sessions.close(session->opening.id), CloseReason::kTimeout});
        }
        end_sessions();
    }
    if (state_.layer != nullptr) {
        state_.layer->on_history(state_.history, state_.history.branches.back());
    }
    return Done{};
}

Status StateMachine::apply_membership(std::span<const std::byte> message) {
    auto membership = decode_membership(message);
    if (!membership) {
        return refuse("a membership that cannot be");
    }
    state_.membership = {.position = state_.position, .membership = *std::move(membership)};
    used_.on_membership();
    return Done{};
}

Status StateMachine::apply_member_record(std::span<const std::byte> message) {
    const std::optional<MemberRecord> record = decode_member_record(message);
    if (!record || record->position >= state_.position || state_.history.level < Level::kFast) {
        return refuse("a member's seat is invalid");
    }
    state_.member_records[record->id] = *record;
    return Done{};
}

Status StateMachine::apply_to_layer(std::span<const std::byte> message) {
    const Result<std::int64_t> time_ns = state_.layer->apply(message, before_, state_.sessions);
    if (!time_ns) [[unlikely]] {
        return refuse(time_ns.error().message);
    }
    state_.time_ns = std::max(state_.time_ns, *time_ns);
    return Done{};
}

// ---- services

template <class Call>
inline void StateMachine::each_service(Call&& call) {
    for (service_ = 0; service_ < services_.size(); ++service_) {
        call(*services_[service_]);
    }
}

inline void StateMachine::ask_services(
    const SessionTable::Session& session, std::span<const std::byte> bytes) {
    // By value: the session itself may be closed by what it says.
    const ClusterMessage message{
        .session = seen_by_services(session), .bytes = bytes, .position = state_.position};
    answer_.clear();
    answered_by_.reset();
    is_asked_ = true;
    each_service([&](ClusterService& service) { service.on_message(message, *this); });
    is_asked_ = false;
}

void StateMachine::end_sessions() {
    // Services may close others when they hear of one.
    for (std::size_t i = 0; i < ended_.size(); ++i) {
        const ClusterSession seen = seen_by_services(ended_[i].session);
        const CloseReason why = ended_[i].why;
        each_service([&](ClusterService& service) { service.on_session_close(seen, end_of(why), *this); });
        if (state_.layer != nullptr) {
            state_.layer->on_session_end(seen.id);
        }
        output_.on_closed(ended_[i].session.opening, why);
    }
    ended_.clear();
}

void StateMachine::reply(std::span<const std::byte> bytes) {
    if (is_asked_ && answered_by_.value_or(service_) == service_) {
        answered_by_ = service_;
        answer_.append(bytes);
    }
}

bool StateMachine::send(std::int64_t session_id, std::span<const std::byte> bytes) {
    if (state_.sessions.find(session_id) == nullptr) {
        return false;
    }
    state_.note(archive::crc32c(bytes));
    output_.on_message(session_id, bytes);
    return true;
}

bool StateMachine::close_session(std::int64_t session_id) {
    auto session = state_.sessions.close(session_id);
    if (!session) {
        return false;
    }
    state_.note(static_cast<std::uint64_t>(session_id));
    ended_.push_back({*std::move(session), CloseReason::kServiceAction});
    return true;
}

void StateMachine::schedule_timer(std::int64_t correlation_id, std::int64_t deadline_ns) {
    state_.note(static_cast<std::uint64_t>(deadline_ns));
    state_.timers.schedule(service_, correlation_id, deadline_ns);
}

bool StateMachine::cancel_timer(std::int64_t correlation_id) {
    return state_.timers.cancel(service_, correlation_id);
}

Status StateMachine::query(std::span<const std::byte> question, QueryAnswer& answer) const {
    FirstAnswer first(answer);
    std::size_t service = 0;
    return guarded(service, state_.position, [&]() -> Status {
        for (; service < services_.size() && !first.is_given(); ++service) {
            services_[service]->query(question, first);
        }
        return Done{};
    });
}

void StateMachine::set_role(ClusterRole role) {
    (void)keep_failure(guarded(service_, state_.position, [&]() -> Status {
        each_service([&](ClusterService& service) { service.on_role(role); });
        return Done{};
    }));
}

// ---- snapshots

Status StateMachine::take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted, bool& is_whole) {
    is_whole = true;
    if (snapshots_stuck_) {
        return Unexpected{*snapshots_stuck_};
    }
    if (!taking_) {
        taking_.emplace(state_, services_);
    }
    is_whole = taking_->step(writer, bytes_wanted);
    if (!is_whole) {
        return Done{};
    }
    const std::string failure = taking_->failure();
    const bool is_stuck = taking_->is_service_stuck();
    taking_.reset();
    if (failure.empty()) {
        return Done{};
    }
    Error error{ErrorCode::kGeneric, "the snapshot at log position " + std::to_string(state_.position) +
                                         " has failed, because " + failure};
    if (is_stuck) {
        error.message +=
            "; the service did not finish its part, so this member takes no snapshot until it is restarted";
        snapshots_stuck_ = error;
    }
    return Unexpected{std::move(error)};
}

Status StateMachine::load_snapshot(std::span<const std::byte> record) {
    FULMAR_ASSERT(state_.position == 0 || load_.has_begun(), "a snapshot is loaded before anything else");
    if (failure_) {
        return Unexpected{*failure_};
    }
    return keep_failure(guarded(load_.service(), state_.position, [&] { return load_.take(record); }));
}

}  // namespace fulmar::cluster
