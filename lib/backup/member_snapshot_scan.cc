#include "backup/member_snapshot_scan.h"

#include <algorithm>

#include "archive/checksum.h"
#include "base/bytes.h"
#include "cluster/snapshot_file.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/state/order_records_schema.h"

namespace fulmar::backup {

MemberSnapshotScan::MemberSnapshotScan(bool is_sequencer)
    : is_sequencer_(is_sequencer), part_length_(cluster::kSnapshotHeadLength) {}

void MemberSnapshotScan::add(std::span<const std::byte> bytes) {
    while (!bytes.empty() && !error_) {
        const std::span<const std::byte> taken =
            bytes.first(std::min(bytes.size(), part_length_ - bytes_.size()));
        bytes_.append_range(taken);
        bytes = bytes.subspan(taken.size());
        if (bytes_.size() == part_length_) {
            take_part();
        }
    }
}

Result<MemberSnapshot> MemberSnapshotScan::result() const {
    if (error_) {
        return Unexpected{*error_};
    }
    if (part_ != Part::kEnd) {
        return fail(ErrorCode::kGeneric, "it is incomplete");
    }
    return snapshot_;
}

void MemberSnapshotScan::take_part() {
    constexpr std::size_t kWord = sizeof(std::uint32_t);
    const std::uint32_t word = bytes_.size() == kWord ? base::load_le<std::uint32_t>(bytes_.data(), 0) : 0;
    if (part_ == Part::kEnd || (part_ == Part::kChecksum && word != checksum_) ||
        (part_ == Part::kLength && word > cluster::kSnapshotRecordMax)) {
        error_ = Error{ErrorCode::kGeneric, "it does not match its checksum"};
        return;
    }
    checksum_ = archive::crc32c(bytes_, checksum_);
    switch (part_) {
        case Part::kHead: {
            cluster::SnapshotHead head;
            const Result<std::size_t> members = cluster::decode_head(bytes_, head);
            if (!members) {
                error_ = members.error();
                return;
            }
            snapshot_.place.position = head.position;
            snapshot_.term = head.term;
            return expect(Part::kMembers, *members);
        }
        case Part::kRecord: take_record(); [[fallthrough]];
        case Part::kMembers: return expect(Part::kLength, kWord);
        case Part::kLength: return word == 0 ? expect(Part::kChecksum, kWord) : expect(Part::kRecord, word);
        case Part::kChecksum:
        case Part::kEnd: return expect(Part::kEnd, 1);
    }
}

void MemberSnapshotScan::take_record() {
    if (const auto order = sbe::Decoder<sequencer::member_snapshot::SnapshotOrder>::decode(bytes_)) {
        snapshot_.place.index = order->get<"index">();
        snapshot_.place.time_ns = order->get<"timestamp">();
    } else if (const auto begin = sbe::Decoder<cluster::SnapshotBegin>::decode(bytes_);
               begin && !is_sequencer_) {
        snapshot_.place.time_ns = begin->get<"timestamp">();
    }
}

void MemberSnapshotScan::expect(Part part, std::size_t length) {
    part_ = part;
    part_length_ = length;
    bytes_.clear();
}

}  // namespace fulmar::backup
