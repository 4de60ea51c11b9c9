#include "cluster_member/health/member_comparison.h"

#include <algorithm>
#include <string_view>

#include "cluster/export_advice.h"
#include "cluster/service_names.h"
#include "fulmar/sbe/dispatch.h"

namespace fulmar::cluster {
namespace {

constexpr Duration kIntroduceInterval = seconds(1);
constexpr Duration kHashInterval = milliseconds(250);
constexpr Duration kLookInterval = milliseconds(250);
/// Members that start do not reach each other at once, and say so later still.
constexpr Duration kDifferenceGracePeriod = seconds(3);
/// Who asks for a session asks every 10 ms.
constexpr Duration kStillAsks = milliseconds(500);
/// No membership has this position. One turn may bring several messages, and judging each would make it long.
constexpr std::int64_t kJudgeNextTurn = INT64_MIN;

std::string_view cut(std::string_view text) {
    return text.substr(0, kComparedTextMax);
}

/// Another's text goes into logs and onto terminals.
std::string printable(std::string_view text) {
    std::string clean(cut(text));
    std::replace_if(
        clean.begin(), clean.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
    return clean;
}

std::string name(raft::MemberId member) {
    return "member " + std::to_string(member);
}

}  // namespace

MemberComparison::MemberComparison(
    const MemberOptions& options, const raft::Node& node, ConsensusLinks& links)
    : options_(options),
      node_(node),
      links_(links),
      addresses_(options),
      settings_(options, node, links),
      hashes_(options.id) {
    if (!options.services.empty()) {
        note_services(options.id, options.services);
    }
}

template <class M, class Fill>
void MemberComparison::tell_all(Fill&& fill) {
    for (const MemberAddress& member : options_.members) {
        links_.send<M>(member.id, fill);
    }
}

// ---- addresses and services

void MemberComparison::on_session(raft::MemberId member) {
    addresses_.set_reached(member);
    settings_.forget(member);
    introduce(member);
}

void MemberComparison::on_members() {
    addresses_.on_members(options_);
    std::erase_if(services_, [this](const auto& each) { return options_.find(each.first) == nullptr; });
    settings_.on_members();
}

/// Configurations may differ about members that have left, or have yet to be added.
bool MemberComparison::is_outside(raft::MemberId member) const {
    return node_.membership().names_disks() && node_.membership().find(member) == nullptr;
}

void MemberComparison::introduce(raft::MemberId to) {
    if (const auto own = services_.find(options_.id); own != services_.end()) {
        links_.send<RunningServices>(to, [&](auto& running) { running.template data<"names">(own->second); });
    }
    settings_.tell(to);
    for (const auto& own : addresses_.own()) {
        const raft::MemberId member = own.first;
        const MemberAddresses::Entry& entry = own.second;
        links_.send<ListedMember>(to, [&](auto& listed) {
            listed.template set<"member">(member).template set<"isReached">(
                entry.is_reached ? YesNo::kYes : YesNo::kNo);
            listed.template data<"address">(cut(entry.address));
            listed.template data<"ingress">(cut(entry.ingress));
        });
    }
}

bool MemberComparison::on_message(const Direction& way, std::span<const std::byte> message) {
    bool is_taken = false;
    (void)sbe::dispatch<ComparisonMessages>(message, [&](const auto& told) {
        if (direction_of(told) == way) {
            is_taken = true;
            on(way.from, told);
        }
    });
    if (!is_taken && settings_.on_message(way, message)) {
        is_taken = true;
        judged_membership_ = kJudgeNextTurn;
    }
    return is_taken;
}

void MemberComparison::on(raft::MemberId from, const sbe::Decoder<ListedMember>& listed) {
    // As many as one cluster may have; whoever lists more does not fill our memory.
    constexpr raft::MemberId kMemberMax = 1023;
    const raft::MemberId member = listed.get<"member">();
    if (member >= 0 && member <= kMemberMax) {
        addresses_.note(from, member,
            {.address = printable(listed.data<"address">()),
                .ingress = printable(listed.data<"ingress">()),
                .is_reached = listed.get<"isReached">() == YesNo::kYes});
    }
}

void MemberComparison::on(raft::MemberId from, const sbe::Decoder<RunningServices>& running) {
    note_services(from, running.data<"names">());
    judge();
}

void MemberComparison::note_services(raft::MemberId member, std::string_view names) {
    services_[member] = printable(names);
    const bool has_authenticator =
        std::ranges::contains(ServiceNames::parse(names).settings, kOutsideAuthenticator);
    settings_.strictness().note(member, Strictness::Setting::kAuthenticator, has_authenticator ? 1 : 0);
}

// ---- states

/// Only the leader knows an end that no follower is far beyond.
void MemberComparison::request_hashes() {
    const Request request{node_.term(), node_.log_end()};
    if (node_.role() != raft::Role::kLeader || node_.terms().last_term() != request.term) {
        return;
    }
    requests_.push_back(request);
    tell_all<HashRequest>(
        [&](auto& to) { to.template set<"term">(request.term).template set<"position">(request.position); });
}

void MemberComparison::on(raft::MemberId from, const sbe::Decoder<HashRequest>& request) {
    const Request wanted{request.get<"term">(), request.get<"position">()};
    const bool is_next = requests_.empty() || wanted.position >= requests_.back().position;
    if (from == node_.leader() && wanted.term == node_.term() && is_next &&
        requests_.size() < StateHashes::kPositionsMax) {
        requests_.push_back(wanted);
    }
}

void MemberComparison::answer_requests(std::int64_t position, std::uint64_t hash) {
    const Request first = requests_.front();
    const std::optional<std::uint64_t> found =
        first.position < position ? passed_.find(first.position) : hash;
    const bool is_there = first.position <= position && found && first.term == node_.term();
    // Those of an earlier term may lie within a message of this one.
    std::erase_if(requests_,
        [&](const Request& request) { return request.position <= position || request.term != node_.term(); });
    if (is_there) {
        hashes_.note(options_.id, first.position, *found);
        judge();
        tell_all<StateHash>(
            [&](auto& to) { to.template set<"position">(first.position).template set<"hash">(*found); });
    }
}

void MemberComparison::on(raft::MemberId from, const sbe::Decoder<StateHash>& state) {
    hashes_.note(from, state.get<"position">(), state.get<"hash">());
    judged_membership_ = kJudgeNextTurn;
}

// ---- what follows

void MemberComparison::judge() {
    judged_membership_ = node_.membership_position();
    hashes_.judge(node_.membership());
    settings_.note_own();
    lack_ = settings_.strictness().lack_of(options_.id, node_.membership());
    is_apart_ = is_apart(options_.id);
}

bool MemberComparison::is_apart(raft::MemberId member) const {
    const raft::Membership& members = node_.membership();
    return agreement_of(member, services_, members) == Agreement::kApart ||
           hashes_.agreement(member, members) == Agreement::kApart ||
           settings_.strictness().lack_of(member, members).has_value();
}

bool MemberComparison::is_with_quorum(raft::MemberId member) const {
    const raft::Membership& members = node_.membership();
    const Agreement services = agreement_of(member, services_, members);
    const Agreement state = hashes_.agreement(member, members);
    return !is_apart(member) &&
           (services == Agreement::kShared || state == Agreement::kShared || lack_.has_value());
}

Status MemberComparison::check_alike(raft::MemberId member) const {
    const auto own = services_.find(options_.id);
    const auto theirs = services_.find(member);
    if (settings_.is_awaited(member)) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            name(member) + " has not told its settings yet: try again");
    }
    const PeerSettings::Told* told = settings_.find(member);
    std::string difference = told == nullptr ? "" : told->difference;
    if (own != services_.end() && theirs != services_.end() && own->second != theirs->second) {
        difference =
            name(member) + " runs " + theirs->second + ", and " + name(options_.id) + " runs " + own->second;
    }
    if (difference.empty()) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        difference + ": start " + name(member) +
            " with the settings of the others, and with an empty directory if it is new");
}

bool MemberComparison::take_slice(Instant now) {
    if (now >= introduce_at_) {
        introduce_at_ = now + kIntroduceInterval;
        for (const MemberAddress& member : options_.members) {
            introduce(member.id);
        }
    } else if (now >= request_at_) {
        request_at_ = now + kHashInterval;
        request_hashes();
    } else if (now >= look_at_) {
        look_at_ = now + kLookInterval;
        judge();
        find_differences(now);
    } else {
        return false;
    }
    return true;
}

void MemberComparison::watch_membership() {
    if (node_.membership_position() != judged_membership_) {
        judge();  // A new voter may complete a quorum that differs from this member.
    }
}

void MemberComparison::find_differences(Instant now) {
    std::vector<std::string> passing;
    addresses_.forget([this](raft::MemberId member) { return is_outside(member); });
    addresses_.describe(passing);
    describe_links(passing, now);
    std::erase_if(lasting_, [&](const auto& line) {
        return std::find(passing.begin(), passing.end(), line.first) == passing.end();
    });
    differences_.clear();
    for (const std::string& line : passing) {
        if (now >= lasting_.try_emplace(line, now).first->second + kDifferenceGracePeriod) {
            differences_.push_back(line);
        }
    }
    describe_services(differences_);
    describe_settings(differences_);
    describe_states(differences_);
    if (options_.on_error) {
        for (const std::string& line : differences_) {
            options_.on_error({ErrorCode::kGeneric, line});
        }
    }
}

/// Where one of two members has a wrong address for the other, only one of them is heard.
void MemberComparison::describe_links(std::vector<std::string>& lines, Instant now) const {
    const std::string own = address_text(*options_.find(options_.id));
    for (const MemberAddress& member : options_.members) {
        if (member.id == options_.id || links_.has_session(member.id) || is_outside(member.id)) {
            continue;
        }
        const auto asked = links_.last_handshake(member.id);
        if (links_.is_connected(member.id)) {
            lines.push_back(name(member.id) + " is reached at " + address_text(member) +
                            " and does not answer: does its configuration have this member at " + own +
                            ", and the same key and cluster-id?");
            if (!node_.membership().names_disks()) {
                lines.back() += " A new member of a running cluster waits for `fulmar cluster add " +
                                std::to_string(options_.id) +
                                " ADDRESS --dir DRIVER-DIR` at one of its members.";
            } else if (node_.leader() == raft::kNobody) {
                lines.back() += " Its status says whether this member was removed.";
            }
        } else if (asked && now < *asked + kStillAsks) {
            lines.push_back(name(member.id) + " is heard, but nobody listens at " + address_text(member) +
                            ", where this member's configuration has it: one of the two is wrong");
        }
    }
}

void MemberComparison::describe_services(std::vector<std::string>& lines) const {
    const auto own = services_.find(options_.id);
    if (own == services_.end()) {
        return;
    }
    for (const auto& [member, names] : services_) {
        if (names != own->second && !is_outside(member)) {
            lines.push_back(
                name(member) + " runs other services: " + names + " there, " + own->second + " here");
        }
    }
    switch (agreement_of(options_.id, services_, node_.membership())) {
        case Agreement::kApart:
            lines.push_back(
                "this member runs other services than a quorum: it serves no clients; give it "
                "the services that the others have");
            break;
        case Agreement::kNone:
            lines.emplace_back(
                "no quorum runs the same services: the strictest members go on, and what clients are "
                "told depends on who leads");
            break;
        case Agreement::kShared:
        case Agreement::kUnknown: break;
    }
}

void MemberComparison::describe_settings(std::vector<std::string>& lines) const {
    if (lack_) {
        lines.push_back(name(lack_->stricter) + " is stricter than this member in " +
                        std::string(Strictness::kNames[std::to_underlying(lack_->setting)]) +
                        ", and no quorum is as lax: this member serves no clients; give it that setting");
    }
    for (const MemberAddress& member : options_.members) {
        const PeerSettings::Told* told = settings_.find(member.id);
        if (told != nullptr && !told->difference.empty() && !is_outside(member.id)) {
            lines.push_back(told->difference + ": give all members the same");
        }
    }
}

void MemberComparison::describe_states(std::vector<std::string>& lines) const {
    const Agreement own = hashes_.agreement(options_.id, node_.membership());
    const std::string since = " since log position " + std::to_string(hashes_.since());
    if (own == Agreement::kApart) {
        lines.push_back("this member's state differs from that of a quorum" + since +
                        ": it serves no clients; start it with the services that the others have, and if it "
                        "still differs, " +
                        export_first() + "empty its directory and take it in with `fulmar cluster replace " +
                        std::to_string(options_.id) + "`");
        return;
    }
    if (own == Agreement::kNone) {
        lines.push_back("no quorum has the same state" + since +
                        ": all members go on, and what clients are told depends on who leads");
    }
    for (const MemberAddress& member : options_.members) {
        if (const auto differs = hashes_.differs_since(member.id); differs && !is_outside(member.id)) {
            lines.push_back("the state of " + name(member.id) +
                            " differs from this member's since log position " + std::to_string(*differs) +
                            ": its services compute different results from the same log");
        }
    }
}

}  // namespace fulmar::cluster
