#include "cluster_member/membership/membership_commands.h"

#include <algorithm>
#include <string>

#include "cluster/export_advice.h"
#include "cluster/state_machine.h"
#include "cluster_member/layer.h"
#include "cluster_member/membership/member_addresses.h"
#include "config/input_limits.h"

namespace fulmar::cluster {
namespace {

std::string member_label(raft::MemberId member) {
    return "member " + std::to_string(member);
}

}  // namespace

/// The book reads the state only now and then, and a new leader may get a command before that.
const MemberRecord* MembershipCommands::record_of(raft::MemberId member) const {
    if (const auto applied = parts_.state.member_records().find(member);
        applied != parts_.state.member_records().end()) {
        parts_.book.note(applied->second);
    }
    return parts_.book.find(member);
}

Status MembershipCommands::check_listed(raft::MemberId member) const {
    if (parts_.node.membership().find(member) == nullptr) {
        return fail(ErrorCode::kGeneric,
            member_label(member) + " is not in the membership: `fulmar cluster status` lists the members");
    }
    return Done{};
}

Status MembershipCommands::check_place(const MemberRecord& record) const {
    if (record.id < 0 || record.id > kAddedIdMax) {
        return fail(
            ErrorCode::kGeneric, "a new member's id must be between 0 and " + std::to_string(kAddedIdMax));
    }
    if (!is_member_address(record.address) || !is_member_address(record.ingress)) {
        return fail(ErrorCode::kGeneric,
            "the address of " + member_label(record.id) +
                " is invalid: give the host:port at which others reach it, with a port from 1 to 65531");
    }
    std::vector<MemberAddress> members = parts_.options.members;
    std::erase_if(members, [&](const MemberAddress& other) {
        return other.id == record.id || parts_.node.membership().find(other.id) == nullptr;
    });
    if (members.size() >= config::kClusterSizeMax) {
        return fail(ErrorCode::kGeneric, "a cluster has at most " + std::to_string(config::kClusterSizeMax) +
                                             " members: remove one first");
    }
    members.push_back(parts_.book.address_of(record));
    return check_ports(members);
}

/// An operator may repeat a command whose answer was lost.
Status MembershipCommands::check_repetition(const MemberRecord& record) const {
    const MemberRecord* known = record_of(record.id);
    if (known != nullptr && known->address == record.address && known->ingress == record.ingress &&
        !parts_.node.membership().find(record.id)->is_voter &&
        parts_.health.peer(record.id).standing != Standing::kOtherDisk) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        member_label(record.id) +
            " is in the membership already: give a new member another id, or run `fulmar cluster replace " +
            std::to_string(record.id) + "` if this one has lost its disk");
}

/// A program keeps the address that its own list has for an id, so an id never moves.
Status MembershipCommands::check_reuse(const MemberRecord& record) const {
    const MemberRecord* known = record_of(record.id);
    const MemberAddress* listed = parts_.options.find(record.id);
    const bool stays = known != nullptr ? known->ingress == record.ingress
                                        : listed != nullptr && listed->ingress == record.ingress;
    if (stays || role_in(parts_.state.member_records(), record.id) != MemberRole::kRemoved) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        "a " + member_label(record.id) +
            " was removed, and running programs may know that id at another address: give the new member an id that was never used");
}

/// Nothing can be compared for a member that listens on several addresses.
Status MembershipCommands::check_ingress(const MemberRecord& record) const {
    const PeerSettings::Told* told = parts_.comparison.settings().find(record.id);
    if (told == nullptr) {
        return Done{};
    }
    if (told->ingress.empty() && record.ingress != record.address) {
        return fail(ErrorCode::kGeneric, member_label(record.id) + " does not serve clients at " +
                                             record.ingress +
                                             ": leave out --ingress, or put that address into its [ingress]");
    }
    if (is_member_address(told->ingress) && told->ingress != record.ingress) {
        return fail(ErrorCode::kGeneric, member_label(record.id) + " does not serve clients at " +
                                             record.ingress + ": give --ingress " + told->ingress);
    }
    return Done{};
}

Status MembershipCommands::check_fit(const MemberRecord& record) const {
    FULMAR_TRY_VOID(parts_.levels.check_newcomer(record.id));
    if (!parts_.former.hears(record.id)) {
        return fail(ErrorCode::kGeneric, member_label(record.id) + " has a disk that was given up: " +
                                             export_first() + "start it with an empty directory");
    }
    FULMAR_TRY_VOID(parts_.comparison.check_alike(record.id));
    return check_ingress(record);
}

Result<raft::DiskId> MembershipCommands::hear(const MemberRecord& record, Instant now) {
    const std::optional<Instant> since = parts_.book.call(record, now);
    if (!since) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "another member is being added: try again");
    }
    const PeerHistories::Report* report = parts_.histories.report_of(record.id);
    const std::optional<raft::DiskId> disk = parts_.former.disk_of(record.id);
    if (report == nullptr || report->heard <= *since || !disk || !parts_.health.peer(record.id).answers) {
        const MemberAddress* used = parts_.options.find(record.id);
        const bool is_overridden = used != nullptr && used->consensus != ports_after(record.address, 1);
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            member_label(record.id) + " does not answer at " +
                (is_overridden ? address_text(*used) + ", where the leader's [members] has it"
                               : record.address) +
                ": start this version there first, with this cluster's key and cluster-id, and with itself and all present members in [members]");
    }
    if (const Status fits = check_fit(record); !fits) {
        if (fits.error().code != ErrorCode::kResourceTemporarilyUnavailable) {
            parts_.book.end_call();
        }
        return Unexpected{fits.error()};
    }
    return *disk;
}

Status MembershipCommands::add(
    raft::MemberId member, std::string_view address, std::string_view ingress, Instant now) {
    MemberRecord record{
        member, MemberRole::kLearner, std::string(address), std::string(ingress.empty() ? address : ingress)};
    FULMAR_TRY_VOID(check_place(record));
    if (parts_.node.membership().find(member) != nullptr) {
        return check_repetition(record);
    }
    FULMAR_TRY_VOID(check_reuse(record));
    FULMAR_TRY(disk, hear(record, now));
    FULMAR_TRY_VOID(parts_.steps.log_record(record));
    parts_.book.note(record);
    return parts_.steps.add(member, disk);
}

Status MembershipCommands::log_role(raft::MemberId member, MemberRole role) {
    const MemberRecord* known = record_of(member);
    MemberRecord record = known != nullptr ? *known : MemberRecord{.id = member};
    record.role = role;
    return parts_.steps.log_record(record);
}

Status MembershipCommands::promote(raft::MemberId member) {
    FULMAR_TRY_VOID(check_listed(member));
    if (!parts_.node.membership().find(member)->is_voter) {
        const PeerHealth peer = parts_.health.peer(member);
        if (!peer.answers) {
            return fail(ErrorCode::kResourceTemporarilyUnavailable,
                member_label(member) +
                    " does not answer, and the quorum could not count on its vote: start it first");
        }
        if (peer.standing == Standing::kOtherDisk) {
            return fail(ErrorCode::kGeneric, member_label(member) +
                                                 " has lost its disk: first run `fulmar cluster replace " +
                                                 std::to_string(member) + "`");
        }
        FULMAR_TRY_VOID(parts_.comparison.check_alike(member));
    }
    return log_role(member, MemberRole::kVoter);
}

Status MembershipCommands::dismiss(raft::MemberId member, MemberRole role, const Layer* layer) {
    if (role == MemberRole::kRemoved && !check_listed(member) &&
        role_in(parts_.state.member_records(), member) == role) {
        return Done{};  // An operator may repeat a command whose answer was lost.
    }
    FULMAR_TRY_VOID(check_listed(member));
    FULMAR_TRY_VOID(parts_.steps.check_quorum_without(member, role));
    if (layer != nullptr) {
        FULMAR_TRY_VOID(layer->check_dismissal(member));
    }
    FULMAR_TRY_VOID(log_role(member, role));
    // Where every voter must acknowledge, the record of a dead one is committed only after the step.
    const bool is_urgent = parts_.options.durability == raft::Durability::kAll && member != parts_.options.id;
    return is_urgent ? parts_.steps.dismiss(member, role) : Status(Done{});
}

Status MembershipCommands::replace(raft::MemberId member) {
    if (parts_.options.find(member) == nullptr) {
        const MemberRecord* known = record_of(member);
        return fail(ErrorCode::kGeneric,
            member_label(member) +
                " has no address in the leader's configuration: start it, and run `fulmar cluster add " +
                std::to_string(member) + " " + (known != nullptr ? known->address : "HOST:PORT") + "`");
    }
    FULMAR_TRY_VOID(parts_.levels.check_newcomer(member));
    // A member that may found no cluster asks for no votes, so only its session names its disk.
    if (const auto disk = parts_.former.disk_of(member);
        disk && parts_.former.hears(member) && parts_.node.membership().find(member) == nullptr) {
        parts_.steps.on_heard(member, *disk);
    }
    FULMAR_TRY_VOID(parts_.steps.replace(member));
    return role_in(parts_.state.member_records(), member) == MemberRole::kRemoved
               ? log_role(member, MemberRole::kVoter)
               : Status(Done{});
}

}  // namespace fulmar::cluster
