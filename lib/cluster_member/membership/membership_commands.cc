#include "cluster_member/membership/membership_commands.h"

#include <algorithm>
#include <string>

#include "cluster/export_advice.h"
#include "cluster/state_machine.h"
#include "cluster_member/layer.h"
#include "cluster_member/membership/member_addresses.h"

namespace fulmar::cluster {
namespace {

/// The status of so many members fits into one answer.
constexpr std::size_t kSeatedMax = 16;

std::string seated_name(raft::MemberId member) {
    return "member " + std::to_string(member);
}

}  // namespace

/// The book reads the state only now and then, and a new leader may get a command before that.
const ClusterSeat* MembershipCommands::seat_of(raft::MemberId member) const {
    if (const auto applied = parts_.state.seats().find(member); applied != parts_.state.seats().end()) {
        parts_.book.note(applied->second);
    }
    return parts_.book.find(member);
}

Status MembershipCommands::check_level() const {
    if (const Level level = parts_.state.history().level; level < Level::kFast) {
        return fail(
            ErrorCode::kGeneric, "this command needs level 3, and the cluster is at level " +
                                     std::to_string(static_cast<int>(level)) +
                                     ": run this version on every member, and then `fulmar cluster upgrade`");
    }
    return Done{};
}

Status MembershipCommands::check_listed(raft::MemberId member) const {
    if (parts_.node.membership().find(member) == nullptr) {
        return fail(ErrorCode::kGeneric,
            seated_name(member) + " is not in the membership: `fulmar cluster status` lists the members");
    }
    return Done{};
}

Status MembershipCommands::check_place(const ClusterSeat& seat) const {
    if (seat.id < 0 || seat.id > kAddedIdMax) {
        return fail(
            ErrorCode::kGeneric, "a new member's id must be between 0 and " + std::to_string(kAddedIdMax));
    }
    if (!is_seat_address(seat.address) || !is_seat_address(seat.ingress)) {
        return fail(ErrorCode::kGeneric,
            "the address of " + seated_name(seat.id) +
                " is invalid: give the host:port at which others reach it, with a port from 1 to 65531");
    }
    std::vector<MemberAddress> members = parts_.options.members;
    std::erase_if(members, [&](const MemberAddress& other) {
        return other.id == seat.id || parts_.node.membership().find(other.id) == nullptr;
    });
    if (members.size() >= kSeatedMax) {
        return fail(ErrorCode::kGeneric,
            "a cluster has at most " + std::to_string(kSeatedMax) + " members: remove one first");
    }
    members.push_back(parts_.book.address_of(seat));
    return check_ports(members);
}

/// An operator may repeat a command whose answer was lost.
Status MembershipCommands::check_repetition(const ClusterSeat& seat) const {
    const ClusterSeat* known = seat_of(seat.id);
    if (known != nullptr && known->address == seat.address && known->ingress == seat.ingress &&
        !parts_.node.membership().find(seat.id)->is_voter &&
        parts_.health.peer(seat.id).standing != Standing::kOtherDisk) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        seated_name(seat.id) +
            " is in the membership already: give a new member another id, or run `fulmar cluster replace " +
            std::to_string(seat.id) + "` if this one has lost its disk");
}

/// A program keeps the address that its own list has for an id, so an id never moves.
Status MembershipCommands::check_reuse(const ClusterSeat& seat) const {
    const ClusterSeat* known = seat_of(seat.id);
    const MemberAddress* listed = parts_.options.find(seat.id);
    const bool stays = known != nullptr ? known->ingress == seat.ingress
                                        : listed != nullptr && listed->ingress == seat.ingress;
    if (stays || part_in(parts_.state.seats(), seat.id) != SeatPart::kRemoved) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        "a " + seated_name(seat.id) +
            " was removed, and running programs may know that id at another address: give the new member an id that was never used");
}

/// Nothing can be compared for a member that listens on several addresses.
Status MembershipCommands::check_ingress(const ClusterSeat& seat) const {
    const PeerSettings::Told* told = parts_.comparison.settings().find(seat.id);
    if (told == nullptr) {
        return Done{};
    }
    if (told->ingress.empty() && seat.ingress != seat.address) {
        return fail(ErrorCode::kGeneric, seated_name(seat.id) + " does not serve clients at " + seat.ingress +
                                             ": leave out --ingress, or put that address into its [ingress]");
    }
    if (is_seat_address(told->ingress) && told->ingress != seat.ingress) {
        return fail(ErrorCode::kGeneric, seated_name(seat.id) + " does not serve clients at " + seat.ingress +
                                             ": give --ingress " + told->ingress);
    }
    return Done{};
}

Status MembershipCommands::check_fit(const ClusterSeat& seat) const {
    FULMAR_TRY_VOID(parts_.levels.check_newcomer(seat.id));
    if (!parts_.former.hears(seat.id)) {
        return fail(ErrorCode::kGeneric, seated_name(seat.id) + " has a disk that was given up: " +
                                             export_first() + "start it with an empty directory");
    }
    FULMAR_TRY_VOID(parts_.comparison.check_alike(seat.id));
    return check_ingress(seat);
}

Result<raft::DiskId> MembershipCommands::hear(const ClusterSeat& seat, Instant now) {
    const std::optional<Instant> since = parts_.book.call(seat, now);
    if (!since) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable, "another member is being added: try again");
    }
    const PeerHistories::Report* report = parts_.histories.report_of(seat.id);
    const std::optional<raft::DiskId> disk = parts_.former.disk_of(seat.id);
    if (report == nullptr || report->heard <= *since || !disk || !parts_.health.peer(seat.id).answers) {
        const MemberAddress* used = parts_.options.find(seat.id);
        const bool is_overridden = used != nullptr && used->consensus != ports_after(seat.address, 1);
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            seated_name(seat.id) + " does not answer at " +
                (is_overridden ? address_text(*used) + ", where the leader's [members] has it"
                               : seat.address) +
                ": start this version there first, with this cluster's key and cluster-id, and with itself and all present members in [members]");
    }
    if (const Status fits = check_fit(seat); !fits) {
        if (fits.error().code != ErrorCode::kResourceTemporarilyUnavailable) {
            parts_.book.hang_up();
        }
        return Unexpected{fits.error()};
    }
    return *disk;
}

Status MembershipCommands::add(
    raft::MemberId member, std::string_view address, std::string_view ingress, Instant now) {
    ClusterSeat seat{
        member, SeatPart::kLearner, std::string(address), std::string(ingress.empty() ? address : ingress)};
    FULMAR_TRY_VOID(check_level());
    FULMAR_TRY_VOID(check_place(seat));
    if (parts_.node.membership().find(member) != nullptr) {
        return check_repetition(seat);
    }
    FULMAR_TRY_VOID(check_reuse(seat));
    FULMAR_TRY(disk, hear(seat, now));
    FULMAR_TRY_VOID(parts_.steps.log_seat(seat));
    parts_.book.note(seat);
    return parts_.steps.add(member, disk);
}

Status MembershipCommands::log_part(raft::MemberId member, SeatPart part) {
    const ClusterSeat* known = seat_of(member);
    ClusterSeat seat = known != nullptr ? *known : ClusterSeat{.id = member};
    seat.part = part;
    return parts_.steps.log_seat(seat);
}

Status MembershipCommands::promote(raft::MemberId member) {
    FULMAR_TRY_VOID(check_level());
    FULMAR_TRY_VOID(check_listed(member));
    if (!parts_.node.membership().find(member)->is_voter) {
        const PeerHealth peer = parts_.health.peer(member);
        if (!peer.answers) {
            return fail(ErrorCode::kResourceTemporarilyUnavailable,
                seated_name(member) +
                    " does not answer, and the quorum could not count on its vote: start it first");
        }
        if (peer.standing == Standing::kOtherDisk) {
            return fail(ErrorCode::kGeneric, seated_name(member) +
                                                 " has lost its disk: first run `fulmar cluster replace " +
                                                 std::to_string(member) + "`");
        }
        FULMAR_TRY_VOID(parts_.comparison.check_alike(member));
    }
    return log_part(member, SeatPart::kVoter);
}

Status MembershipCommands::dismiss(raft::MemberId member, SeatPart part, const Layer* layer) {
    if (part != SeatPart::kRemoved) {
        FULMAR_TRY_VOID(check_level());
    } else if (!check_listed(member) && part_in(parts_.state.seats(), member) == part) {
        return Done{};  // An operator may repeat a command whose answer was lost.
    }
    FULMAR_TRY_VOID(check_listed(member));
    FULMAR_TRY_VOID(parts_.steps.check_quorum_without(member, part));
    if (layer != nullptr) {
        FULMAR_TRY_VOID(layer->check_dismissal(member));
    }
    if (parts_.state.history().level < Level::kFast) {
        return parts_.steps.dismiss(member, part);
    }
    FULMAR_TRY_VOID(log_part(member, part));
    // Where every voter must acknowledge, the seat of a dead one is committed only after the step.
    const bool is_urgent = parts_.options.durability == raft::Durability::kAll && member != parts_.options.id;
    return is_urgent ? parts_.steps.dismiss(member, part) : Status(Done{});
}

Status MembershipCommands::replace(raft::MemberId member) {
    if (parts_.options.find(member) == nullptr && parts_.state.history().level >= Level::kFast) {
        const ClusterSeat* known = seat_of(member);
        return fail(ErrorCode::kGeneric,
            seated_name(member) +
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
    return part_in(parts_.state.seats(), member) == SeatPart::kRemoved ? log_part(member, SeatPart::kVoter)
                                                                       : Status(Done{});
}

}  // namespace fulmar::cluster
