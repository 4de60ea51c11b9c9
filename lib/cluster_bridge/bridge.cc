// Leads a container through its start, its roles and its snapshots.
#include <algorithm>
#include <stdexcept>

#include "base/plant.h"
#include "base/semantic_version.h"
#include "cluster/service_names.h"
#include "cluster_bridge/answer_relay.h"
#include "cluster_bridge/container_watch.h"
#include "cluster_bridge/inlet.h"
#include "cluster_bridge/log_copy.h"
#include "cluster_bridge/login_relay.h"
#include "cluster_bridge/owed_entries.h"
#include "cluster_bridge/snapshot_archive.h"
#include "cluster_member/client_sessions.h"
#include "cluster_member/container_signs.h"
#include "cluster_member/external_service.h"
#include "cluster_member/health/health_watch.h"
#include "cluster_member/snapshot_keeper.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::bridge {
namespace {

using cluster::SessionMessageHeader;

/// Java wakes nobody. The member looks for its answers after this time, and then at doubling intervals.
constexpr Duration kFirstLook = microseconds(25);
constexpr Duration kHangsAfter = seconds(5);
/// A service may prepare a snapshot for long, and a new leader's container connects all sessions one by one.
constexpr Duration kLongStepHangsAfter = seconds(30);
constexpr const char* kOtherService =
    "this directory has the state of another service than aeron: start the member with that service, or give it an empty `dir`";

std::string name_of(cluster::TimeUnit unit) {
    return std::string("\"").append(cluster::kTimeUnitNames.at(static_cast<std::size_t>(unit))).append("\"");
}

class Bridge final : public cluster::ExternalService {
  public:
    Bridge(const Options& options, const cluster::LayerPorts& member) : options_(options), member_(member) {}
    Bridge(const Bridge&) = delete;
    Bridge& operator=(const Bridge&) = delete;

    bool offer(Bytes entry, std::int64_t end) override;
    int poll(Instant now) override;
    Result<int> do_chores(Instant now) override;
    [[nodiscard]] Instant next_due(Instant now) const override;
    [[nodiscard]] cluster::OutsideAuthenticator* authenticator() override {
        return options_.relays_logins ? &logins_ : nullptr;
    }
    [[nodiscard]] cluster::TermMark mark() const override {
        return {1 + static_cast<int>(member_.options.time_unit), term_record_};
    }
    [[nodiscard]] bool is_behind() const override {
        return has_refused_ || owed_.has_backlog() || container_.is_silent();
    }
    void describe(cluster::MemberHealth& health) const override {
        health.container = container_.state();
        health.container_errors = container_.errors();
        health.awaited_session = answers_.awaited_session(now_);
        health.is_authenticator_silent = options_.relays_logins &&
                                         health.container != cluster::ContainerState::kAbsent &&
                                         logins_.is_silent();
        health.are_logins_late = !health.is_authenticator_silent && logins_.has_been_late();
        health.layer_state =
            cluster::kJudgesEmptySnapshots | (container_.errors() > 0 ? cluster::kContainerHasThrown : 0) |
            (options_.relays_logins && logins_.is_absent() ? cluster::kAuthenticatorIsAbsent : 0);
    }
    [[nodiscard]] std::optional<bool> stores_snapshot() const override;

    void on_message(const ClusterMessage& /*message*/, ClusterServiceContext& /*context*/) override {}
    void on_session_close(
        const ClusterSession& session, SessionEnd /*why*/, ClusterServiceContext& /*context*/) override {
        if (session.id != closed_last_) {
            owed_.add_ended(session.id);  // A restore ends sessions without an event.
        }
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override;
    Status load_snapshot(Bytes record) override;

  private:
    enum class Stage : std::uint8_t {
        kLoading,   // The member loads its snapshot, and the streams open.
        kStarting,  // The container has yet to start.
        kOpening,   // A new copy of the log opens.
        kJoining,   // The container has yet to join it.
        kCopying,
        kRecording,  // The container has got a snapshot's event, and the member has not applied that.
        kRecorded,
        kStoring,  // The member has applied it, and may be writing its file.
    };

    [[nodiscard]] Result<bool> open_streams();
    [[nodiscard]] Status advance();
    void join(raft::Term led_term);
    [[nodiscard]] Status adopt(std::int32_t unit);
    [[nodiscard]] bool may_copy(Bytes entry);
    void on_request(Bytes request);
    void on(const sbe::Decoder<ServiceAck>& ack, Bytes rest);
    void on(const sbe::Decoder<SessionMessageHeader>& header, Bytes payload);
    void on(const sbe::Decoder<ScheduleTimer>& timer, Bytes rest);
    void on(const sbe::Decoder<CancelTimer>& timer, Bytes /*rest*/) {
        owed_.cancel(timer.get<"correlationId">());
    }
    void on(const sbe::Decoder<CloseSession>& close, Bytes rest);
    [[nodiscard]] std::string judge_snapshot(bool has_thrown);
    [[nodiscard]] Status watch_container();
    void check(const Status& status) { status_ = status_ ? status : status_; }

    [[nodiscard]] bool leads(raft::Term term) const {
        return member_.consensus.role() == raft::Role::kLeader && member_.consensus.term() == term;
    }
    [[nodiscard]] bool appends() const {
        return stage_ == Stage::kCopying && member_.leadership.is_ours && !member_.state.is_suspended();
    }
    [[nodiscard]] bool awaits_container() const {
        return stage_ == Stage::kOpening || stage_ == Stage::kJoining || stage_ == Stage::kRecording ||
               (stage_ == Stage::kCopying && handled_ < copy_.stream().position());
    }

    const Options options_;
    const cluster::LayerPorts member_;
    const std::array<std::byte, sbe::encoded_length<TermRecord>> term_record_ = encoded<TermRecord>(
        [this](sbe::Encoder<TermRecord>& to) { to.set<"appVersion">(options_.app_version); });
    Stage stage_ = Stage::kLoading;
    Status status_ = Done{};
    Instant now_;

    client::Requested<ExclusivePublication> orders_;
    Inlet requests_{[this](Bytes request) {
        on_request(request);
        return true;
    }};
    AnswerRelay answers_{options_, member_};
    Inlet archive_requests_{[this](Bytes request) {
        if (!archive_.on_request(request, now_)) {
            report_malformed(member_, options_.archive_stream_id);
        }
        return true;
    }};

    ContainerWatch container_{member_};
    LoginRelay logins_{member_.client, member_.options};
    LogCopy copy_{options_, member_};
    OwedEntries owed_;
    SnapshotFrames frames_;
    SnapshotArchive archive_{options_, member_.client, frames_};

    bool is_own_log_ = false;  // A snapshot or the log's first session has shown that.
    std::int32_t leaders_mark_ = 0;
    bool has_refused_ = false;
    /// The end of this leader's first event. It is 0 once the container has accepted that event.
    std::int64_t offered_term_end_ = 0;
    raft::Term led_term_ = 0;  // 0 while the container follows
    std::int64_t next_ack_ = 1;
    std::int64_t handled_ = 0;  // All that the container has sent up to this position was read.
    Instant awaited_since_;
    cluster::SessionId closed_last_ = 0;
    std::size_t blocks_stored_ = 0;
    std::string snapshot_failure_;
};

// ---- stages

Result<bool> Bridge::open_streams() {
    Client& client = member_.client;
    // A second container never reads the orders, so their window has room for thousands.
    FULMAR_TRY(has_orders, orders_.await(client, "aeron:ipc?term-length=1m", kOrderStream));
    FULMAR_TRY(has_requests, requests_.open(client, kRequestStream));
    FULMAR_TRY(has_answers, answers_.open());
    FULMAR_TRY(has_archive, archive_requests_.open(client, options_.archive_stream_id));
    return has_orders && has_requests && has_answers && has_archive;
}

Status Bridge::advance() {
    if (stage_ == Stage::kLoading && !member_.snapshots.holds_state()) {
        if (member_.state.position() > 0 && frames_.length() == 0) {
            return fail(ErrorCode::kGeneric, kOtherService);
        }
        FULMAR_TRY(are_open, open_streams());
        stage_ = are_open ? Stage::kStarting : stage_;
    } else if (stage_ == Stage::kStarting) {
        FULMAR_TRY(has_started, container_.await_start(*orders_));
        if (has_started) {
            frames_.clear();
            join(0);
        }
    } else if (stage_ == Stage::kOpening &&
               copy_.open(led_term_ != 0 ? kLeaderRole : kFollowerRole, *orders_, now_)) {
        stage_ = Stage::kJoining;
    } else if (stage_ == Stage::kCopying && led_term_ != 0 && !leads(led_term_)) {
        join(0);
    } else if (stage_ == Stage::kStoring && !member_.snapshots.holds_state()) {
        frames_.clear();
        stage_ = Stage::kCopying;
    }
    return Done{};
}

void Bridge::join(raft::Term led_term) {
    copy_.close();
    led_term_ = led_term;
    stage_ = Stage::kOpening;
}

Result<int> Bridge::do_chores(Instant now) {
    now_ = now;
    const Stage before = stage_;
    FULMAR_TRY_VOID(status_);
    FULMAR_TRY_VOID(advance());
    if (stage_ == Stage::kLoading) {
        return 0;
    }
    FULMAR_TRY(logins, options_.relays_logins ? logins_.poll(now) : 0);
    const int archived = archive_requests_.poll() + archive_.poll(now);
    if (archived > 0 || answers_.is_holding()) {
        container_.on_heard();
    }
    if (stage_ != Stage::kStarting) {
        FULMAR_TRY_VOID(watch_container());
    }
    return (stage_ != before ? 1 : 0) + logins + archived + frames_.free_some();
}

Status Bridge::watch_container() {
    const bool changes_role = stage_ == Stage::kCopying && handled_ == copy_.begin();
    const Duration patience = changes_role || archive_.is_recording() ? kLongStepHangsAfter : kHangsAfter;
    Status watched = container_.poll(*orders_,
        awaits_container() && stage_ != Stage::kOpening ? std::optional(patience) : std::nullopt, now_);
    // By default, a container ends at a term whose first number is not its own.
    const bool is_other = major_of(copy_.term_version()) != major_of(options_.app_version);
    if (!watched && (is_other || offered_term_end_ > 0)) {
        return fail(ErrorCode::kGeneric,
            "the Java container has ended in a term with appVersion " +
                base::semantic_version_text(copy_.term_version()) +
                (is_other ? ": see its output, and give it an appVersionValidator that accepts that"
                          : ": see its output, and set container.app-version to its own appVersion"));
    }
    return watched;
}

int Bridge::poll(Instant now) {
    if (stage_ == Stage::kLoading) {
        return 0;
    }
    now_ = now;
    awaited_since_ = awaits_container() ? awaited_since_ : now;
    const bool is_copying = stage_ == Stage::kCopying;
    const std::int64_t position = container_.position();
    const int fragments = answers_.poll(now, offered_term_end_ > 0 && led_term_ != 0) + requests_.poll();
    if (fragments > 0) {
        awaited_since_ = now;
        container_.on_heard();
    }
    if (is_copying && answers_.is_read() && requests_.is_read() && position > handled_) {
        awaited_since_ = now;
        handled_ = position;
        owed_.on_handled(position);
    }
    return fragments + (appends() ? owed_.append_due(member_.appender, member_.sessions) : 0);
}

Instant Bridge::next_due(Instant now) const {
    const auto timer_ns = appends() ? owed_.next_deadline_ns() : std::nullopt;
    const Instant timer = timer_ns ? member_.appender.when(*timer_ns, now) : Instant::never();
    const bool is_urgent = awaits_container() && (led_term_ != 0 || has_refused_);
    return is_urgent ? earlier(timer, now + std::max(now - awaited_since_, kFirstLook)) : timer;
}

// ---- the log

/// unit: the cluster::TimeUnit with which the directory was written.
Status Bridge::adopt(std::int32_t unit) {
    if (unit < 0 || unit >= std::ssize(cluster::kTimeUnitNames)) {
        return fail(ErrorCode::kGeneric, kOtherService);
    }
    if (const auto stored = static_cast<cluster::TimeUnit>(unit); stored != member_.options.time_unit) {
        return fail(ErrorCode::kGeneric,
            "the service's stored times need time-unit = " + name_of(stored) + ": set it back");
    }
    is_own_log_ = true;
    return Done{};
}

bool Bridge::may_copy(Bytes entry) {
    if (const auto event = sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(entry)) {
        leaders_mark_ = event->get<"appVersion">().value_or(0);
        const raft::Term term = event->get<"leadershipTermId">();
        if (const raft::Term led = leads(term) ? term : 0; led != led_term_) {
            join(led);
            return false;
        }
    } else if (const auto close = sbe::Decoder<cluster::SessionCloseEvent>::decode(entry)) {
        closed_last_ = close->get<"clusterSessionId">();
        // A service may answer a client, and then close its session.
        answers_.poll(now_, false);
        return answers_.is_read() || close->get<"closeReason">() != cluster::CloseReason::kServiceAction;
    } else if (!is_own_log_ && sbe::Decoder<cluster::SessionOpenEvent>::decode(entry)) {
        check(adopt(leaders_mark_ - 1));
        return is_own_log_;
    }
    return true;
}

/// The member applies a snapshot's event only when the container's part is here. Writing the file thus never
/// waits for Java. A leader applies its term's event only when the container has accepted the version, so a
/// term with a wrong one stays empty.
bool Bridge::offer(Bytes entry, std::int64_t end) {
    const auto action = sbe::Decoder<cluster::ClusterActionRequest>::decode(entry);
    const bool is_snapshot = action && action->get<"action">() == cluster::ClusterAction::kSnapshot;
    has_refused_ = true;
    if (stage_ == Stage::kRecorded && !member_.snapshots.is_writing()) {
        stage_ = Stage::kStoring;
        blocks_stored_ = 0;
        has_refused_ = false;
    } else if (stage_ == Stage::kCopying && offered_term_end_ > 0) {
        has_refused_ = answers_.is_read() && !container_.has_accepted(*orders_, end, now_);
        offered_term_end_ = has_refused_ ? end : 0;
    } else if (stage_ == Stage::kCopying && may_copy(entry) && copy_.append(entry, end)) {
        owed_.on_entry(entry, end);
        if (led_term_ != 0 && sbe::Decoder<cluster::NewLeadershipTermEvent>::decode(entry)) {
            offered_term_end_ = end;
        }
        has_refused_ = is_snapshot || offered_term_end_ > 0;
        if (is_snapshot) {
            archive_.expect_recording(end);
            stage_ = Stage::kRecording;
        }
    }
    return !has_refused_;
}

// ---- what the container sends

void Bridge::on_request(Bytes request) {
    const sbe::Error error = sbe::dispatch<Requests>(request, [&]<class M>(const sbe::Decoder<M>& message) {
        // Before the first join, only a container from before an installed snapshot asks for anything.
        if (std::is_same_v<M, ServiceAck> || next_ack_ > 1) {
            on(message, request.subspan(message.encoded_length()));
        }
    });
    if (error.fault != sbe::Fault::kNone) {
        report_malformed(member_, kRequestStream);
    }
}

void Bridge::on(const sbe::Decoder<ServiceAck>& ack, Bytes /*rest*/) {
    const std::int64_t position = ack.get<"logPosition">();
    if (stage_ == Stage::kStarting) {
        if (ack.get<"ackId">() == 0 && position == member_.state.position()) {
            container_.on_started(ack);
        }
        return;
    }
    const bool is_awaited = stage_ == Stage::kJoining || stage_ == Stage::kRecording;
    if (!is_awaited || ack.get<"ackId">() != next_ack_ || position != copy_.stream().position()) {
        return report_malformed(member_, kRequestStream);
    }
    ++next_ack_;
    handled_ = position;
    owed_.on_handled_all();
    if (stage_ == Stage::kJoining) {
        container_.on_joined(*orders_, copy_.stream(), now_);
        if (led_term_ != 0) {
            owed_.lead(led_term_);
        }
        stage_ = Stage::kCopying;
        return;
    }
    snapshot_failure_ = judge_snapshot(ack.get<"relevantId">() < 0);
    stage_ = Stage::kRecorded;
}

void Bridge::on(const sbe::Decoder<SessionMessageHeader>& /*header*/, Bytes payload) {
    const auto length =
        std::ssize(payload) + static_cast<std::int64_t>(sbe::encoded_length<SessionMessageHeader>);
    if (length > std::min(member_.options.log_term_length / 8, wire::kMessageLengthMax)) {
        return report(member_,
            "dropped a message of the Java service that is too long for the log: let it send "
            "less than an eighth of log-term-length");
    }
    check(owed_.add_message(payload));
}

void Bridge::on(const sbe::Decoder<ScheduleTimer>& timer, Bytes /*rest*/) {
    check(owed_.schedule(
        timer.get<"correlationId">(), in_nanoseconds(member_.options.time_unit, timer.get<"deadline">())));
}

/// Every member keeps the request, because the leader may die before its own container has made it.
void Bridge::on(const sbe::Decoder<CloseSession>& close, Bytes /*rest*/) {
    const cluster::SessionId id = close.get<"clusterSessionId">();
    if (member_.state.sessions().find(id) != nullptr) {
        owed_.add_ended(id);
    }
    if (auto* const session = member_.sessions.find(id); session != nullptr && !session->is_ending) {
        member_.sessions.end(*session, cluster::CloseReason::kServiceAction);
    }
}

// ---- the member's snapshots

/// Returns why the container's part must not be stored, or an empty text.
std::string Bridge::judge_snapshot(bool has_thrown) {
    container_.search(*orders_, now_);
    if (has_thrown) {
        container_.on_snapshot_failed();
    }
    if (std::string failure = archive_.end_recording(); !failure.empty()) {
        return failure;
    }
    return has_thrown ? "onTakeSnapshot of the Java service has failed: see the container's output" : "";
}

/// A state after an exception must not replace one without.
std::optional<bool> Bridge::stores_snapshot() const {
    const bool has_thrown = container_.errors() > 0;
    const auto differs = [has_thrown](const cluster::PeerHealth& peer) {
        return peer.standing == cluster::Standing::kVoter &&
               ((peer.layer_state & cluster::kContainerHasThrown) != 0) != has_thrown;
    };
    const bool has_other = std::ranges::any_of(member_.health.health().peers, differs);
    return has_other ? std::optional(!has_thrown) : std::nullopt;
}

bool Bridge::take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) {
    FULMAR_SIM_ASSERT(stage_ == Stage::kStoring, "a snapshot is written when the container's part is here");
    if (!snapshot_failure_.empty()) {
        frames_.clear();
        // A service has no other way to fail a snapshot.
        throw std::runtime_error(std::exchange(snapshot_failure_, {}));
    }
    if (blocks_stored_ < frames_.blocks().size()) {
        frames_.store(blocks_stored_++, member_.options.time_unit, writer);
        return false;
    }
    for (std::size_t written = 0; written <= bytes_wanted;) {
        const std::size_t length = owed_.write_next(writer);
        if (length == 0) {
            return true;
        }
        written += length;
    }
    return false;
}

Status Bridge::load_snapshot(Bytes record) {
    bool is_valid = false;
    if (const auto head = sbe::Decoder<HeadRecord>::decode(record)) {
        // A wrong setting ends the member, and says nothing against the file.
        check(adopt(head->get<"timeUnit">()));
        is_valid = frames_.begin(head->get<"mtu">());
    } else if (const auto block = sbe::Decoder<FramesRecord>::decode(record)) {
        is_valid =
            frames_.add(record.subspan(block->encoded_length())) && frames_.length() <= options_.snapshot_max;
    } else {
        is_valid = owed_.load(record);
    }
    return is_valid ? Status(Done{}) : fail(ErrorCode::kGeneric, "it is no record of the service aeron");
}

}  // namespace

void install(cluster::MemberOptions& member, const Options& options) {
    cluster::ServiceNames services{{std::string(kServiceName)}, {"time-unit = " + name_of(member.time_unit)}};
    // The container checks only the first number, so the others may change on one member at a time.
    if (const std::int32_t major = major_of(options.app_version); major != 0) {
        services.settings.push_back("container.app-version = \"" + std::to_string(major) + ".0.0\"");
    }
    if (options.relays_logins) {
        services.settings.emplace_back(cluster::kOutsideAuthenticator);
    }
    member.services = services.text();
    if (!options.empty_snapshots) {
        member.services_with_state = {0};
        member.holds_state = holds_state;
    }
    member.make_external = [options](const cluster::LayerPorts& ports) {
        return std::make_unique<Bridge>(options, ports);
    };
}

}  // namespace fulmar::bridge
