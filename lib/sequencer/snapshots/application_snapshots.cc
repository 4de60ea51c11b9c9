#include "sequencer/snapshots/application_snapshots.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "base/plant.h"
#include "cluster/state_machine.h"
#include "cluster_member/client_connects.h"
#include "cluster_member/consensus_links.h"
#include "cluster_member/health/health_watch.h"
#include "cluster_member/log_appender.h"
#include "cluster_member/snapshot_keeper.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/snapshots/copies.h"
#include "sequencer/snapshots/dismissal.h"
#include "sequencer/snapshots/listed_snapshots.h"
#include "sequencer/snapshots/transfer_requests.h"

namespace fulmar::sequencer {
namespace {

/// How often the list is read and compared with the files.
constexpr Duration kReviewInterval = milliseconds(20);
/// How often the others hear of this member although nothing has changed.
constexpr Duration kTellInterval = milliseconds(200);
/// Snapshots leave so many segments free, because a member ends when its log has no room.
constexpr std::int64_t kSegmentsLeftFree = 3;

static_assert(ApplicationSnapshots::kMemberSchemaId == cluster::FilesSchema::kId);

}  // namespace

class ApplicationSnapshots::Parts final : private Uploads::Host {
  public:
    Parts(const cluster::LayerPorts& member, SnapshotLedger& ledger)
        : member_(member),
          ledger_(ledger),
          chunks_(member.storage),
          files_(member.storage,
              {member.options.on_error, [this](const std::string& name) { chunks_.forget(name); }}),
          uploads_(member.storage, files_, ledger, *this) {}

    int poll(Instant now);
    void on_visit(cluster::Visit& visit);
    void on(raft::MemberId from, const sbe::Decoder<PendingSnapshots>& pending);
    void on(raft::MemberId from, const sbe::Decoder<Holdings>& holdings);
    void on(raft::MemberId from, const sbe::Decoder<CopyRequest>& request) {
        if (copies_) {
            copies_->on(from, request, now_);
        }
    }
    void on(raft::MemberId from, const sbe::Decoder<CopyRefusal>& refusal) {
        if (copies_) {
            copies_->on(from, refusal);
        }
    }

    [[nodiscard]] std::int64_t needed_from(std::int64_t released) const {
        return log_needed_for_lacked(ledger_, files_, std::max(member_.log.begin_position(), released));
    }
    [[nodiscard]] std::span<const KeptSnapshot> lost() const { return lost_; }
    [[nodiscard]] bool is_seeking() const {
        return !own_.is_troubled &&
               std::ranges::any_of(ledger_.applications(), [this](const ClaimedApplication& each) {
                   return !each.snapshots.empty() && !files_.holds(each.snapshots.back());
               });
    }
    [[nodiscard]] cluster::Starts starts(std::int64_t released) const;
    [[nodiscard]] bool is_complete(raft::MemberId member) const;
    [[nodiscard]] Status check_dismissal(raft::MemberId member, std::int64_t released) const;
    [[nodiscard]] std::vector<LogAllowance> allowances() const;
    [[nodiscard]] const health::Troubles& troubles() const { return troubles_; }

  private:
    [[nodiscard]] bool is_listed(const SnapshotKey& key) const override { return listed().contains(key); }
    [[nodiscard]] std::int64_t room() const override;
    [[nodiscard]] PeerHoldings::Spread spread(std::uint64_t number) const override {
        return peers_.spread(number, led_term_, member_.options.id, member_.consensus.membership(), now_);
    }
    [[nodiscard]] std::int64_t appended() const override { return member_.appender.position(); }
    [[nodiscard]] std::int64_t applied() const override { return member_.state.position(); }

    [[nodiscard]] const ListedSnapshots& listed() const {
        listed_.read(ledger_);
        return listed_;
    }
    [[nodiscard]] LogAllowance own_allowance() const;
    [[nodiscard]] bool keeps_snapshots() const {
        return member_.state.history().level >= cluster::Level::kHistory;
    }
    [[nodiscard]] bool leads() const { return member_.leadership.is_ours && member_.appender.is_open(); }
    void follow_leadership();
    void want();
    void review();
    void tell_pending();
    void tell_holdings();
    [[nodiscard]] bool has_claimed_log(const MemberHoldings& holdings) const;
    [[nodiscard]] std::optional<Stock> stock_of(const raft::Member& member) const;
    [[nodiscard]] std::vector<KeptSnapshot> long_lacked() const;
    void look_for_trouble();

    const cluster::LayerPorts member_;
    SnapshotLedger& ledger_;
    cluster::ChunkServer chunks_;
    KeptFiles files_;
    Uploads uploads_;
    PeerHoldings peers_;
    std::optional<Copies> copies_;  // from when the cluster is known to keep snapshots
    mutable ListedSnapshots listed_;

    Instant now_{};
    raft::Term led_term_ = 0;  // 0: this member does not lead
    raft::Term pending_term_ = 0;
    std::vector<PendingSnapshot> pending_;  // as the leader of that term has told them
    std::vector<PendingSnapshot> own_pending_;
    std::vector<KeptSnapshot> wanted_;

    Instant review_at_{};
    std::uint64_t reviewed_revision_ = 0;
    Instant tell_at_{};
    MemberHoldings own_;
    MemberHoldings told_;
    std::vector<KeptSnapshot> lost_;
    health::Troubles troubles_;
};

// ---- a turn

int ApplicationSnapshots::Parts::poll(Instant now) {
    now_ = now;
    if (!copies_) {
        if (!keeps_snapshots() && pending_term_ == 0) {
            return 0;
        }
        copies_.emplace(member_, files_, uploads_, peers_);
    }
    follow_leadership();
    files_.poll(now);
    uploads_.poll(now);
    const int work = copies_->poll(now) + chunks_.poll(now);
    if (led_term_ != 0) {
        own_pending_.clear();
        uploads_.list_pending(own_pending_);
        if (own_pending_ != pending_ || pending_term_ != led_term_ || now >= tell_at_) {
            tell_pending();
        }
    }
    if (now >= review_at_ || now >= tell_at_ || files_.revision() != reviewed_revision_) {
        review();
    }
    return work;
}

void ApplicationSnapshots::Parts::follow_leadership() {
    const raft::Term term = leads() ? member_.leadership.term : 0;
    if (std::exchange(led_term_, term) != term) {
        uploads_.abandon_all();
    }
}

/// Pending snapshots come first, because a replica waits for them.
void ApplicationSnapshots::Parts::want() {
    wanted_.clear();
    for (const PendingSnapshot& pending : pending_) {
        if (!pending.is_arriving) {
            wanted_.push_back(pending.snapshot);
        }
    }
    const std::span<const KeptSnapshot> all = listed().all();
    wanted_.insert(wanted_.end(), all.begin(), all.end());
    files_.want(wanted_);
}

void ApplicationSnapshots::Parts::review() {
    review_at_ = now_ + kReviewInterval;
    if (pending_term_ != member_.consensus.term()) {
        pending_.clear();
    }
    want();
    // The list is partial while the state is being loaded.
    if (!member_.snapshots.holds_state() && !member_.snapshots.copy().holds_files()) {
        files_.remove_condemned(applied(), now_);
    }
    reviewed_revision_ = files_.revision();
    copies_->fetch(wanted_, room(), now_);
    if (now_ >= tell_at_) {
        look_for_trouble();
    }
    tell_holdings();
}

void ApplicationSnapshots::Parts::on_visit(cluster::Visit& visit) {
    follow_leadership();
    answer_transfer(visit, {uploads_, files_, chunks_, leads(), keeps_snapshots(), now_});
}

// ---- between members

void ApplicationSnapshots::Parts::tell_pending() {
    pending_ = own_pending_;
    pending_term_ = led_term_;
    want();
    files_.condemn_unwanted(appended());
    for (const cluster::MemberAddress& other : member_.options.members) {
        member_.links.send<PendingSnapshots>(other.id, [this](sbe::Encoder<PendingSnapshots>& message) {
            message.set<"term">(led_term_).set<"logPosition">(appended());
            auto uploads = message.group<"uploads">();
            for (const PendingSnapshot& pending : pending_) {
                put_snapshot(uploads.add().set<"number">(pending.number), pending.snapshot);
            }
        });
    }
}

void ApplicationSnapshots::Parts::on(raft::MemberId from, const sbe::Decoder<PendingSnapshots>& pending) {
    if (from != member_.consensus.leader() || pending.get<"term">() != member_.consensus.term()) {
        return;
    }
    pending_term_ = pending.get<"term">();
    pending_.clear();
    for (const auto& upload : pending.group<"uploads">()) {
        if (pending_.size() < kUploadsMax) {
            pending_.push_back({upload.get<"number">(), snapshot_of(upload)});
        }
    }
    want();
    files_.condemn_unwanted(pending.get<"logPosition">());
    review_at_ = {};
}

void ApplicationSnapshots::Parts::tell_holdings() {
    own_.held_digest = listed_.held_digest(files_);
    own_.term = pending_term_;
    own_.uploads.clear();
    for (const PendingSnapshot& pending : pending_) {
        const bool is_held = files_.holds(pending.snapshot);
        if (is_held || copies_->lacks_room_for(pending.snapshot)) {
            own_.uploads.push_back({pending.number, is_held});
        }
    }
    if (now_ < tell_at_ && own_.held_digest == told_.held_digest && own_.uploads == told_.uploads) {
        return;
    }
    tell_at_ = now_ >= tell_at_ ? now_ + kTellInterval : tell_at_;
    told_ = own_;
    const LogAllowance allowance = own_allowance();
    for (const cluster::MemberAddress& other : member_.options.members) {
        member_.links.send<Holdings>(other.id, [&](sbe::Encoder<Holdings>& message) {
            message.set<"diskHigh">(member_.consensus.disk().high)
                .set<"diskLow">(member_.consensus.disk().low)
                .set<"allowed">(allowance.bytes)
                .set<"diskAllowed">(allowance.disk_bytes)
                .set<"logBegin">(member_.log.begin_position())
                .set<"heldDigest">(own_.held_digest)
                .set<"term">(own_.term)
                .set<"isAtReserve">(allowance.is_at_reserve ? 1 : 0)
                .set<"isTroubled">(own_.is_troubled ? 1 : 0);
            auto uploads = message.group<"uploads">();
            for (const MemberHoldings::Upload& upload : own_.uploads) {
                uploads.add().set<"number">(upload.number).set<"isHeld">(upload.is_held ? 1 : 0);
            }
        });
    }
}

void ApplicationSnapshots::Parts::on(raft::MemberId from, const sbe::Decoder<Holdings>& holdings) {
    MemberHoldings& peer = peers_.on_heard(from, now_);
    peer.disk = {holdings.get<"diskHigh">(), holdings.get<"diskLow">()};
    peer.allowance = {std::max<std::int64_t>(holdings.get<"allowed">(), 0),
        std::max<std::int64_t>(holdings.get<"diskAllowed">(), 0), from, holdings.get<"isAtReserve">() != 0};
    peer.log_begin = holdings.get<"logBegin">();
    peer.held_digest = holdings.get<"heldDigest">();
    peer.is_troubled = holdings.get<"isTroubled">() != 0;
    peer.term = holdings.get<"term">();
    peer.uploads.clear();
    for (const auto& upload : holdings.group<"uploads">()) {
        peer.uploads.push_back({upload.get<"number">(), upload.get<"isHeld">() != 0});
    }
}

// ---- room

std::int64_t ApplicationSnapshots::Parts::room() const {
    const std::int64_t free = member_.health.health().disk_free;
    return free < 0 ? INT64_MAX : free - kSegmentsLeftFree * member_.options.segment_length;
}

LogAllowance ApplicationSnapshots::Parts::own_allowance() const {
    // A snapshot that is arriving, or is about to be removed, uses the reserve that was kept for it.
    const ListedSnapshots& all = listed();
    const std::int64_t in_use = std::max<std::int64_t>(files_.bytes() - all.held_bytes(files_), 0) +
                                uploads_.unnamed_bytes() + (copies_ ? copies_->unnamed_bytes() : 0);
    const std::int64_t reserve = std::max<std::int64_t>(all.reserve() - in_use, 0);
    const std::int64_t log_room = member_.snapshots.log_room();
    const std::int64_t disk_bytes =
        log_room == INT64_MAX ? log_room : std::max<std::int64_t>(log_room - reserve, 0);
    const std::int64_t free = member_.health.health().disk_free;
    return {.bytes = std::min(member_.options.layer.log_max, disk_bytes),
        .disk_bytes = disk_bytes,
        .member = member_.options.id,
        .is_at_reserve = free >= 0 && free - reserve <= member_.options.disk_reserve()};
}

std::vector<LogAllowance> ApplicationSnapshots::Parts::allowances() const {
    std::vector<LogAllowance> all{own_allowance()};
    for (const raft::Member& member : member_.consensus.membership().members) {
        if (const MemberHoldings* peer = peers_.find(member, now_); peer != nullptr && member.is_voter) {
            all.push_back(peer->allowance);
        }
    }
    return all;
}

// ---- who has all

bool ApplicationSnapshots::Parts::has_claimed_log(const MemberHoldings& holdings) const {
    const std::int64_t claimed = ledger_.claimed_from();
    // Nobody can get from this member what it has purged.
    const bool is_purged = claimed < member_.log.begin_position();
    return holdings.log_begin <= (is_purged ? member_.snapshots.oldest() : claimed) ||
           holdings.log_begin <= member_.log.begin_position();
}

cluster::Starts ApplicationSnapshots::Parts::starts(std::int64_t released) const {
    const auto is_obtainable = [this](
                                   const KeptSnapshot& each) { return std::ranges::count(lost_, each) == 0; };
    const auto is_held = [this](const KeptSnapshot& each) { return files_.holds(each); };
    if (!lacks_start(ledger_.applications(), {.log_begin = released, .holds = is_obtainable},
            {.log_begin = member_.log.begin_position(), .holds = is_held})) {
        return cluster::Starts::kHeld;
    }
    const auto lacks_room = [this](const KeptSnapshot& each) {
        return copies_ && copies_->lacks_room_for(each);
    };
    return std::ranges::any_of(listed().all(), lacks_room) ? cluster::Starts::kNoRoom
                                                           : cluster::Starts::kLacking;
}

bool ApplicationSnapshots::Parts::is_complete(raft::MemberId member) const {
    if (!keeps_snapshots() || FULMAR_PLANTED(kPromotedWithoutLog)) {
        return true;
    }
    const raft::Member* known = member_.consensus.membership().find(member);
    const MemberHoldings* peer = known == nullptr ? nullptr : peers_.find(*known, now_);
    std::uint64_t obtainable = listed().digest();
    for (const KeptSnapshot& snapshot : lost_) {
        obtainable -= listed_.contains(SnapshotKey::of(snapshot)) ? digest_of(snapshot) : 0;
    }
    // After a takeover no voter may have the newest ones, and it takes long until they count as lost.
    const std::uint64_t held = listed_.held_digest(files_);
    const auto has_no_more = [&](const raft::Member& each) {
        const MemberHoldings* other = peers_.find(each, now_);
        return (!each.is_voter && each.id != member) || each.id == member_.options.id ||
               (other != nullptr && other->held_digest == held);
    };
    const bool is_like_voters = listed_.are_checked(files_) &&
                                std::ranges::all_of(member_.consensus.membership().members, has_no_more);
    return peer != nullptr && !uploads_.is_logging() && (peer->held_digest == obtainable || is_like_voters) &&
           has_claimed_log(*peer);
}

/// Returns nothing if the member is silent, or if its digest does not tell which snapshots it holds.
std::optional<Stock> ApplicationSnapshots::Parts::stock_of(const raft::Member& member) const {
    const auto is_held_here = [this](const KeptSnapshot& each) { return files_.holds(each); };
    const MemberHoldings* peer = peers_.find(member, now_);
    if (member.id == member_.options.id) {
        return Stock{.log_begin = member_.log.begin_position(), .holds = is_held_here};
    }
    if (peer == nullptr) {
        const bool has_lost_disk = peers_.find(member.id, now_) != nullptr;
        return has_lost_disk ? std::optional(Stock{.log_begin = INT64_MAX}) : std::nullopt;
    }
    if (peer->held_digest == listed().held_digest(files_)) {
        return Stock{.log_begin = peer->log_begin, .holds = is_held_here};
    }
    return stock_by_digest(*peer, listed_.all());
}

Status ApplicationSnapshots::Parts::check_dismissal(raft::MemberId member, std::int64_t released) const {
    // Where every voter must acknowledge, a silent one stops the cluster, and with it every remedy.
    if (member_.options.durability == raft::Durability::kAll && member != member_.options.id &&
        peers_.find(member, now_) == nullptr) {
        return Done{};
    }
    if (!listed().are_checked(files_)) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            "the leader is checking its applications' snapshots: try again");
    }
    // In doubt, the member that goes holds all that is not lost, and one that stays holds no snapshot.
    Stock leaving{.log_begin = member_.log.begin_position(),
        .holds = [this](const KeptSnapshot& each) { return std::ranges::count(lost_, each) == 0; }};
    std::vector<Stock> staying;
    for (const raft::Member& each : member_.consensus.membership().members) {
        if (each.id == member) {
            leaving = stock_of(each).value_or(leaving);
        } else if (each.is_voter &&
                   role_in(member_.state.member_records(), each.id) == cluster::MemberRole::kVoter) {
            const MemberHoldings* peer = peers_.find(each, now_);
            staying.push_back(
                stock_of(each).value_or(Stock{.log_begin = peer != nullptr ? peer->log_begin : INT64_MAX,
                    .holds = [](const KeptSnapshot&) { return false; }}));
        }
    }
    leaving.log_begin = std::max(leaving.log_begin, released);
    return check_last_copies(ledger_.applications(), member, leaving, staying);
}

/// The newest come first.
std::vector<KeptSnapshot> ApplicationSnapshots::Parts::long_lacked() const {
    std::vector<KeptSnapshot> lacked;
    // A member that is far behind has the list of an earlier time.
    if (copies_ && member_.health.health().standing != cluster::Standing::kCatchingUp &&
        listed_.are_checked(files_)) {
        std::ranges::copy_if(listed_.all(), std::back_inserter(lacked),
            [this](const KeptSnapshot& snapshot) { return copies_->has_long_lacked(snapshot, now_); });
    }
    return lacked;
}

void ApplicationSnapshots::Parts::look_for_trouble() {
    const std::vector<KeptSnapshot> lacked = long_lacked();
    const bool was_troubled = std::exchange(own_.is_troubled, !lacked.empty());
    const std::uint64_t held = listed_.held_digest(files_);
    // The verdict stands until the file turns up, although a new voter has not lacked it for long yet.
    const auto was_lost = [this](const KeptSnapshot& each) { return std::ranges::count(lost_, each) > 0; };
    const bool are_lost = std::ranges::all_of(lacked, was_lost) ||
                          peers_.lack_alike(held, member_.options.id, member_.consensus.membership(), now_);
    lost_ = are_lost ? lacked : std::vector<KeptSnapshot>();
    troubles_.clear();
    const auto blame = [this](raft::MemberId member) -> health::Trouble& {
        return troubles_.emplace_back(health::Trouble{health::Kind::kSnapshotsLacking})
            .with("member", member);
    };
    if (own_.is_troubled && !are_lost) {
        blame(member_.options.id)
            .with("file", lacked.front().file_name())
            .when("no_room", copies_->lacks_room_for(lacked.front()));
        if (!was_troubled && member_.options.on_error) {
            member_.options.on_error({ErrorCode::kGeneric, words_for(troubles_.back()).text});
        }
    }
    for (const raft::Member& member : member_.consensus.membership().members) {
        const MemberHoldings* peer = peers_.find(member, now_);
        if (peer != nullptr && peer->is_troubled && (lost_.empty() || peer->held_digest != held)) {
            blame(member.id);
        } else if (peer != nullptr && !member.is_voter && leads() && !has_claimed_log(*peer)) {
            blame(member.id).with("position", peer->log_begin);
        }
    }
}

// ---- the interface

ApplicationSnapshots::ApplicationSnapshots(const cluster::LayerPorts& member, SnapshotLedger& ledger)
    : parts_(std::make_unique<Parts>(member, ledger)) {}

ApplicationSnapshots::~ApplicationSnapshots() = default;

int ApplicationSnapshots::poll(Instant now) {
    return parts_->poll(now);
}

void ApplicationSnapshots::on_visit(cluster::Visit& visit) {
    parts_->on_visit(visit);
}

bool ApplicationSnapshots::on_member_message(
    const cluster::Direction& way, std::span<const std::byte> message) {
    bool is_taken = false;
    (void)sbe::dispatch<CopyMessages>(message, [&](const auto& each) {
        if (cluster::direction_of(each) == way) {
            is_taken = true;
            parts_->on(way.from, each);
        }
    });
    return is_taken;
}

std::int64_t ApplicationSnapshots::needed_from(std::int64_t released) const {
    return parts_->needed_from(released);
}

std::span<const KeptSnapshot> ApplicationSnapshots::lost() const {
    return parts_->lost();
}

bool ApplicationSnapshots::is_seeking() const {
    return parts_->is_seeking();
}

cluster::Starts ApplicationSnapshots::starts(std::int64_t released) const {
    return parts_->starts(released);
}

bool ApplicationSnapshots::is_complete(raft::MemberId member) const {
    return parts_->is_complete(member);
}

Status ApplicationSnapshots::check_dismissal(raft::MemberId member, std::int64_t released) const {
    return parts_->check_dismissal(member, released);
}

std::vector<LogAllowance> ApplicationSnapshots::allowances() const {
    return parts_->allowances();
}

const health::Troubles& ApplicationSnapshots::troubles() const {
    return parts_->troubles();
}

}  // namespace fulmar::sequencer
