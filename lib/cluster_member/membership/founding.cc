#include "cluster_member/membership/founding.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/plant.h"
#include "cluster/operator_schema.h"
#include "cluster/relay_schema.h"
#include "cluster/visit_schema.h"
#include "raft/given_up_disks.h"

namespace fulmar::cluster {
namespace {

/// Members that know each other exchange their vitals twice in this time.
constexpr Duration kCallAfterSilence = milliseconds(200);
constexpr Duration kCallInterval = milliseconds(50);
/// A stream to a member that has just started connects within 100 ms, and a call follows.
constexpr Duration kListenBeforeFounding = milliseconds(350);
constexpr Duration kCallLife = seconds(2);
constexpr std::string_view kCallPurpose = "call";

MacKey call_key(const Secret& key) {
    return MacKey(MacKey(key).sign(std::as_bytes(std::span(kCallPurpose))));
}

Status refuse_beside(raft::MemberId member) {
    return fail(ErrorCode::kGeneric,
        "member " + std::to_string(member) +
            " has a cluster's log, so no new cluster is founded: check that this member's `dir` is mounted, "
            "and follow the status of that member");
}

}  // namespace

Founding::Founding(const Parts& parts)
    : parts_(parts),
      lists_only_itself_(parts.options.members.size() == 1),
      is_listening_(lists_only_itself_) {}

void Founding::poll(Instant now) {
    if (is_listening_ && parts_.links.is_open()) {
        listening_since_ = listening_since_.value_or(now);
        // The election timeout only begins afterwards.
        is_listening_ = now - *listening_since_ + parts_.options.election_timeout < kListenBeforeFounding;
    }
    // A removed member's membership is out of date, and its cluster may be gone.
    const bool calls = !is_new() && parts_.node.membership().find(parts_.options.id) != nullptr;
    // A recovery drops the members that have lost their disks, and these come back empty.
    const std::vector<Branch>& branches = parts_.histories.own_history().branches;
    const bool is_recovered = !branches.empty() && branches.back().cause == BranchCause::kRecovered;
    for (const MemberAddress& member : parts_.options.members) {
        Instant& call_at = call_at_[member.id];
        const bool belongs = is_recovered || parts_.node.membership().find(member.id) != nullptr;
        if (!calls || !belongs || !parts_.links.is_connected(member.id)) {
            call_at = now + kCallInterval;
        } else if (now >= call_at) {
            call_at = now + kCallInterval;
            call(member.id);
        }
    }
}

bool Founding::may_found() const {
    return parts_.options.may_found || is_permitted_ || FULMAR_PLANTED(kFoundsUnasked);
}

Status Founding::check_others() const {
    Status checked = Done{};
    for (const raft::Member& member : parts_.node.membership().members) {
        const PeerHistories::Report* report = parts_.histories.report_of(member.id);
        // An interrupted founding may have left entries, and is then finished from a member that has them.
        if (report != nullptr && report->lineage.used_until > 0 && parts_.node.log_end() == 0) {
            return refuse_beside(member.id);
        }
        if (member.id != parts_.options.id && (report == nullptr || !parts_.links.has_session(member.id))) {
            checked = fail(ErrorCode::kResourceTemporarilyUnavailable,
                "member " + std::to_string(member.id) +
                    " does not answer, and a new cluster needs all members: start it or check the network, and "
                    "run `fulmar cluster found` again");
        }
    }
    return checked;
}

Status Founding::found(raft::MemberId asked) {
    if (!is_new()) {
        return fail(ErrorCode::kGeneric,
            "the cluster is founded already, so nothing has changed: see `fulmar cluster status`");
    }
    if (caller_) {
        return refuse_beside(*caller_);
    }
    if (asked == parts_.options.id) {
        FULMAR_TRY_VOID(check_others());
        const std::vector<std::byte> command = encode_visit<OperatorRequest>([asked](auto& request) {
            request.template set<"verb">(OperatorVerb::kFound).template set<"memberId">(asked);
        });
        for (const raft::Member& member : parts_.node.membership().members) {
            parts_.links.send<RelayedCommand>(member.id,
                [&command](auto& relayed) { relayed.template data<"command">(std::span(command)); });
        }
    }
    is_permitted_ = true;
    return Done{};
}

void Founding::on_heard(raft::MemberId member, Instant now) {
    call_at_[member] = now + kCallAfterSilence;
}

void Founding::call(raft::MemberId member) {
    if (parts_.links.last_handshake(member) && !parts_.links.has_met(member)) {
        return;
    }
    const Lineage own = parts_.histories.own();
    if (own.used_until == 0) {
        return;  // Its history is not known yet.
    }
    const Branch first = own.history.branches.empty() ? Branch{} : own.history.branches.front();
    const MemberRecord* record = parts_.book.find(parts_.options.id);
    const std::vector<std::byte> address =
        record != nullptr ? encode_member_record(*record) : std::vector<std::byte>();
    std::vector<std::byte> bytes = encode_visit<MemberCall>(
        [&](sbe::Encoder<MemberCall>& message) {
            put_direction(message, {parts_.options.cluster_id, parts_.options.id, member});
            message.set<"firstHigh">(first.id.high).set<"firstLow">(first.id.low);
            message.set<"historyHigh">(own.history.id().high).set<"historyLow">(own.history.id().low);
            message.set<"foundedAt">(first.cause == BranchCause::kCreated ? first.time_ns : 0);
            message.data<"seat">(std::span(address));
        },
        sbe::encoded_length<MemberCall> + address.size());
    const std::size_t length = bytes.size();
    bytes.resize(length + kMacBytes);
    call_key(parts_.options.key).sign(std::span(bytes).first(length), std::span(bytes).last<kMacBytes>());
    parts_.links.send_unsealed(member, bytes);
}

bool Founding::on_call(std::span<const std::byte> datagram, Instant now) {
    const auto bytes = datagram.first(datagram.size() - std::min(datagram.size(), kMacBytes));
    const auto call = sbe::Decoder<MemberCall>::decode(bytes);
    const auto is_signed_by = [&](const std::optional<Secret>& key) {
        return key && call_key(*key).is_signed(bytes, datagram.last<kMacBytes>());
    };
    if (!call || call->get<"clusterId">() != parts_.options.cluster_id ||
        call->get<"to">() != parts_.options.id ||
        !(is_signed_by(parts_.options.key) || is_signed_by(parts_.options.other_key))) {
        return false;
    }
    // No cluster is founded without the vote of each member that it lists.
    if (parts_.node.membership().find(call->get<"from">()) == nullptr) {
        on_outsider(*call, now);
    }
    return true;
}

void Founding::on_outsider(const sbe::Decoder<MemberCall>& call, Instant now) {
    const History own = parts_.histories.own().history;
    if (is_new()) {
        caller_ = call.get<"from">();
    } else if (own.branches.empty()) {
        return;
    } else if (const Branch& first = own.branches.front();
               first.id != HistoryId{call.get<"firstHigh">(), call.get<"firstLow">()}) {
        // A new machine's clock may be wrong, so a member that is alone gives way whatever the times say.
        const bool is_alone = parts_.node.membership().voters() == 1;
        if (first.cause == BranchCause::kCreated && (is_alone || call.get<"foundedAt">() < first.time_ns)) {
            second_until_ = now + kCallLife;
        }
        return;
    }
    // A member without a vote needs the caller. A caller that a recovery has left behind needs to hear of
    // that.
    const bool answers = is_new() ||
                         !parts_.node.membership().admits(parts_.options.id, parts_.node.disk()) ||
                         recovered_at(own, {call.get<"historyHigh">(), call.get<"historyLow">()});
    if (const std::optional<MemberRecord> record = decode_member_record(call.data<"seat">());
        answers && record && !record->address.empty()) {
        parts_.book.announce(*record, now);
    }
}

void Founding::describe(MemberHealth& health) const {
    health.is_new = is_new() && parts_.node.leader() == raft::kNobody;
    health.may_found = may_found();
    health.caller = caller_;
    health.may_found_alone =
        lists_only_itself_ && parts_.options.may_found &&
        std::ranges::any_of(parts_.node.membership().members, [this](const raft::Member& each) {
            return each.id != parts_.options.id && !raft::stands_for_given_up(each);
        });
}

}  // namespace fulmar::cluster
