#include "cluster_member/membership/former_members.h"

#include <string>

#include "cluster/export_advice.h"
#include "cluster_member/membership/return_advice.h"
#include "fulmar/sbe/dispatch.h"
#include "raft/given_up_disks.h"

namespace fulmar::cluster {
namespace {

template <class M>
raft::DiskId disk_in(const sbe::Decoder<M>& message) {
    return {message.template get<"diskHigh">(), message.template get<"diskLow">()};
}

template <class M>
void send_disk(ConsensusLinks& links, raft::MemberId to, const raft::DiskId& disk) {
    links.send<M>(to, [&disk](auto& message) {
        message.template set<"diskHigh">(disk.high).template set<"diskLow">(disk.low);
    });
}

}  // namespace

void FormerMembers::on_session(raft::MemberId member) {
    send_disk<OwnDisk>(links_, member, node_.disk());
    // Before there was a session, the answer to it was lost.
    if (const auto refused = refused_.find(member); refused != refused_.end()) {
        send_disk<DiskGivenUp>(links_, member, refused->second);
    }
}

bool FormerMembers::on_message(const Direction& way, std::span<const std::byte> message) {
    bool is_taken = false;
    (void)sbe::dispatch<RecoveryMessages>(message, [&](const auto& told) {
        if (direction_of(told) == way) {
            is_taken = true;
            on(way.from, told);
        }
    });
    return is_taken;
}

bool FormerMembers::hears(raft::MemberId member, const raft::DiskId& disk) {
    // Every message counts, since the OwnDisk of a new session may have been lost.
    if (std::exchange(disks_[member], disk) != disk) [[unlikely]] {
        refused_by_.erase(member);
    }
    if (!raft::is_given_up(node_.membership(), disk)) [[likely]] {
        if (!refused_.empty()) {
            refused_.erase(member);
        }
        return true;
    }
    if (refused_[member] != disk && options_.on_error) {
        options_.on_error({ErrorCode::kGeneric,
            "member " + std::to_string(member) +
                " came back with a disk that was given up, and is refused: " + export_first() +
                "empty its directory, and take it in "
                "with `" +
                return_command(options_, member) + "`"});
    }
    refused_[member] = disk;
    send_disk<DiskGivenUp>(links_, member, disk);
    return false;
}

void FormerMembers::on(raft::MemberId from, const sbe::Decoder<OwnDisk>& own) {
    (void)hears(from, disk_in(own));
}

void FormerMembers::on(raft::MemberId from, const sbe::Decoder<DiskGivenUp>& given_up) {
    if (disk_in(given_up) == node_.disk()) {
        refused_by_.insert(from);
        refusal_ = from;
    }
}

}  // namespace fulmar::cluster
