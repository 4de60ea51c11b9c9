/// A leader's retention without a member. The log is a list of places, and the test says how fast it grows.
/// threads: one.
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "sequencer/retention/retention.h"
#include "sequencer/state/member_order.h"
#include "tests/unit/sequencer/order_log.h"

namespace fulmar::sequencer::test {

inline constexpr std::int64_t kMiB = 1 << 20;

class RetentionScene : private RetentionHost {
  public:
    static constexpr std::int64_t kLimit = 64 * kMiB;

    explicit RetentionScene(std::optional<Duration> time = {})
        : retention(*this, state.order(), state.claims(), time, 1000) {
        log.time_ns = seconds(1'000'000).ns;
        history_.level = cluster::Level::kHistory;
        history_.branches.push_back({.id = {1, 2}});
        put(log.open("gate"));
        run(milliseconds(1500));
    }

    virtual ~RetentionScene() = default;

    MemberOrder state;
    Retention retention;
    OrderLog log;
    LogLimits room{.claims = kLimit, .history = kLimit};
    std::vector<cluster::BackupClaim> backup_claims;
    std::vector<KeptSnapshot> lost;
    ApplicationLogins named_logins;
    std::deque<ReplicaHeartbeat> replicas;  ///< Each is sent in every step, unless its `instance` is 0.
    std::vector<std::string> said;
    int said_only_copy = 0;  ///< These warnings are not in `said`. Each scene without a backup may get one.
    std::int64_t begin = 0;
    std::int64_t end = 0;
    std::int64_t term = 1;
    int members_snapshots = 0;
    bool commits = true;  ///< If not, the leader's entries wait.

    void forget_creation() { history_.branches.front().cause = cluster::BranchCause::kUpgraded; }
    void restore_at(std::int64_t position) {
        history_.branches.push_back({{3, 4}, cluster::BranchCause::kRestored, position});
    }
    void lower_level() { history_.level = cluster::Level::kFirst; }
    void put(const Bytes& entry) {
        const Status applied = state.apply(entry, end);
        REQUIRE_MESSAGE(applied, (applied ? "" : applied.error().message));
        end += 64;
    }
    [[nodiscard]] Place here() const { return {end, state.order().index(), state.order().time_ns()}; }

    /// 250 ms pass, in which the log grows by so much.
    void step(std::int64_t bytes = 0) {
        now_ = now_ + kHeartbeatInterval;
        log.time_ns += kHeartbeatInterval.ns;
        put(log.tick());
        end += bytes;
        places_.push_back(here());
        for (ReplicaHeartbeat& replica : replicas) {
            if (replica.instance != 0) {
                (void)retention.on_heartbeat(replica, {});
            }
        }
        do {
            commit();
            begin = std::max(begin, state.claims().released().position);
            retention.poll(now_);
        } while (commits && !appended_.empty());
    }
    void run(Duration duration) {
        for (const Instant until = now_ + duration; now_ < until;) {
            step();
        }
    }
    void grow(int mebibytes) {
        for (int i = 0; i < mebibytes; ++i) {
            step(kMiB);
        }
    }
    void commit() {
        for (; commits && !appended_.empty(); appended_.pop_front()) {
            put(appended_.front());
            put(log.tick());
        }
    }

    /// Starts a live replica. A writer also opens its source, and writes a message.
    ReplicaHeartbeat& start(std::string_view name, std::string_view replica,
        ReplicaRole role = ReplicaRole::kWriter, std::uint32_t version = 1) {
        ReplicaHeartbeat& started = replicas.emplace_back(ReplicaHeartbeat{.name = std::string(name),
            .replica = std::string(replica),
            .instance = replicas.size() + 1,
            .version = version,
            .role = role,
            .is_live = true});
        step();
        started.application = answer(started).application;
        commit();
        if (role == ReplicaRole::kWriter) {
            const auto session = static_cast<std::int64_t>(started.instance);
            put(log.open(name, SourceKind::kGroup, started.instance, replica, session));
            const SourceState& source = *state.order().find(name);
            put(log.batch(source.id, source.sequence + 1, {{"answer"}}));
        }
        return started;
    }
    static void stop(ReplicaHeartbeat& replica) { replica.instance = 0; }
    HeartbeatAnswer answer(const ReplicaHeartbeat& replica) {
        const Result<HeartbeatAnswer> answered = retention.on_heartbeat(replica, {});
        REQUIRE_MESSAGE(answered, (answered ? "" : answered.error().message));
        return *answered;
    }
    [[nodiscard]] KeptSnapshot snapshot_here(const ReplicaHeartbeat& replica) const {
        return {.application = replica.application,
            .version = replica.version,
            .place = here(),
            .history_high = 1,
            .history_low = 2};
    }
    /// The replica's snapshot of the log's end is kept, and ends its ask if it has one.
    KeptSnapshot keep(ReplicaHeartbeat& replica) {
        const std::uint64_t ask = answer(replica).ask;
        commit();
        const KeptSnapshot snapshot = snapshot_here(replica);
        REQUIRE(retention.may_keep(snapshot, replica.replica, {}));
        REQUIRE(retention.log_kept(snapshot));
        commit();
        replica.finished_ask = ask;
        replica.is_taking = false;
        step();
        return snapshot;
    }
    /// The log grows, and the replica takes each snapshot that it is asked for.
    void serve(ReplicaHeartbeat& replica, int mebibytes) {
        for (int i = 0; i < mebibytes; ++i) {
            step(kMiB);
            if (answer(replica).ask != 0) {
                keep(replica);
            }
        }
    }

    [[nodiscard]] std::int64_t released() const { return state.claims().released().position; }
    [[nodiscard]] const std::vector<KeptSnapshot>& kept(std::string_view name) const {
        return state.claims().find(name)->snapshots;
    }
    /// The text of the alarm, or nothing.
    [[nodiscard]] std::string alarm(RetentionAlarmKind kind) const {
        const auto found = std::ranges::find(retention.view().alarms, kind, &RetentionAlarm::kind);
        return found == retention.view().alarms.end() ? "" : found->text;
    }
    /// Whether there is no alarm, apart from that of a log without a backup.
    [[nodiscard]] bool has_no_other_alarm() const {
        return std::ranges::all_of(retention.view().alarms,
            [](const RetentionAlarm& each) { return each.kind == RetentionAlarmKind::kShortened; });
    }

  private:
    template <class IsBefore>
    [[nodiscard]] std::optional<Place> last_place(IsBefore is_before) const {
        const auto found = std::find_if(places_.rbegin(), places_.rend(), is_before);
        return found == places_.rend() || found->position < begin ? std::nullopt : std::optional(*found);
    }

    const cluster::History& history() const override { return history_; }
    std::span<const cluster::BackupClaim> backups() const override { return backup_claims; }
    Positions positions() const override { return {begin, end, -1}; }
    LogLimits limits() const override { return room; }
    std::optional<Place> place_at_or_before(std::int64_t position) const override {
        return last_place([position](const Place& each) { return each.position <= position; });
    }
    std::optional<Place> place_before_time(std::int64_t time_ns) const override {
        return last_place([time_ns](const Place& each) { return each.time_ns < time_ns; });
    }
    std::optional<Place> oldest_place() const override { return place_at_or_before(begin); }
    health::Troubles snapshot_troubles() const override { return {}; }
    std::span<const KeptSnapshot> lost_snapshots() const override { return lost; }
    std::string_view member_addresses() const override { return "0=a:1"; }
    const ApplicationLogins* logins() const override { return &named_logins; }
    void warn(const std::string& line) override {
        line.contains("no backup has the log") ? (void)++said_only_copy : said.push_back(line);
    }
    std::optional<std::int64_t> leading_term() const override {
        return term == 0 ? std::nullopt : std::optional(term);
    }
    EntryStamp stamp() const override { return {term, log.time_ns}; }
    std::optional<std::int64_t> append(std::span<const std::byte> entry) override {
        appended_.emplace_back(entry.begin(), entry.end());
        return end + 1;
    }
    bool ask_members_for_snapshot() override { return ++members_snapshots > 0; }

    cluster::History history_;
    std::vector<Place> places_{Place{}};
    std::deque<Bytes> appended_;
    Instant now_;
};

inline bool has(std::string_view text, std::string_view part) {
    return text.find(part) != std::string_view::npos;
}

}  // namespace fulmar::sequencer::test
