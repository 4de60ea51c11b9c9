#include "sequencer/application/snapshot_reader.h"

#include <algorithm>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "fulmar/sbe/decoder.h"
#include "sequencer/application/snapshot_schema.h"

namespace fulmar::sequencer {

Unexpected<Error> SnapshotFrames::refuse(const std::string& why) const {
    return fail(ErrorCode::kGeneric,
        "the snapshot cannot be read at record " + std::to_string(records_ + 1) + ": " + why);
}

Status SnapshotFrames::end() const {
    return part_ == Part::kNone ? Status(Done{}) : refuse("the file ends too early");
}

Status SnapshotFrames::take(std::span<const std::byte> bytes, const Handler& handler) {
    while (!bytes.empty()) {
        if (part_ == Part::kNone) {
            return refuse("the file continues after its end");
        }
        // A complete part is read in place, without a copy.
        if (partial_.empty() && bytes.size() >= wanted_) {
            const auto part = bytes.first(wanted_);
            bytes = bytes.subspan(part.size());
            FULMAR_TRY_VOID(take_part(part, handler));
            continue;
        }
        const auto more = bytes.first(std::min(bytes.size(), wanted_ - partial_.size()));
        partial_.append_range(more);
        bytes = bytes.subspan(more.size());
        if (partial_.size() == wanted_) {
            FULMAR_TRY_VOID(take_part(partial_, handler));
            partial_.clear();
        }
    }
    return Done{};
}

Status SnapshotFrames::take_part(std::span<const std::byte> part, const Handler& handler) {
    FULMAR_ASSERT(part.size() == wanted_, "only complete parts are read");
    const auto expect = [this](Part next, std::size_t length) {
        part_ = next;
        wanted_ = length;
        return Status(Done{});
    };
    switch (part_) {
        case Part::kHead:
            if (base::load_le<std::uint64_t>(part.data(), 0) != snapshot_format::kMagic) {
                return refuse("the file does not begin like a snapshot");
            }
            version_ = base::load_le<std::uint32_t>(part.data(), sizeof(std::uint64_t));
            if (version_ < snapshot_format::kFirstVersion || version_ > snapshot_format::kVersion) {
                return refuse("it has format version " + std::to_string(version_) +
                              ", and this program reads up to version " +
                              std::to_string(snapshot_format::kVersion));
            }
            digest_ = base::digest(part, digest_);
            return expect(Part::kLength, sizeof(std::uint32_t));
        case Part::kLength: {
            const std::size_t length = base::load_le<std::uint32_t>(part.data(), 0);
            if (length > snapshot_format::kRecordMax) {
                return refuse("the record is longer than the format allows");
            }
            return length > 0 ? expect(Part::kRecord, length) : expect(Part::kDigest, sizeof digest_);
        }
        case Part::kRecord:
            FULMAR_TRY_VOID(take_record(part, handler));
            digest_ = base::digest(part, digest_);
            ++records_;
            return expect(Part::kLength, sizeof(std::uint32_t));
        case Part::kDigest:
            if (last_kind_ != SnapshotEnd::kId || base::load_le<std::uint64_t>(part.data(), 0) != digest_) {
                return refuse("it is damaged: its digest does not match");
            }
            return expect(Part::kNone, 0);
        case Part::kNone: break;
    }
    return Done{};
}

/// True if a record with the template id `next` may follow the last one.
bool SnapshotFrames::may_follow(std::uint16_t next) const {
    const std::uint16_t last = last_kind_;
    if (last == 0) {
        return next == (version_ == snapshot_format::kFirstVersion ? SnapshotBegin::kId : SnapshotHead::kId);
    }
    if (last == SnapshotHead::kId) {
        return next == SnapshotBegin::kId;
    }
    switch (next) {
        case SnapshotHead::kId:
        case SnapshotBegin::kId: return false;
        case SnapshotSource::kId: return last <= SnapshotWriterOf::kId;
        case SnapshotWriterOf::kId: return last == SnapshotSource::kId || last == SnapshotWriterOf::kId;
        case SnapshotGroup::kId:
        case SnapshotEnd::kId: return last != SnapshotEnd::kId;
        default: return last >= SnapshotGroup::kId && last <= next;
    }
}

Status SnapshotFrames::take_record(std::span<const std::byte> record, const Handler& handler) {
    const auto header = sbe::read_header<SnapshotSchema>(record);
    if (!header) {
        return refuse("the record is not a snapshot record");
    }
    const std::uint16_t kind = header->template_id;
    if (kind == 0 || kind > SnapshotHead::kId) {
        return refuse("its kind is unknown: a newer program wrote it");
    }
    if (!may_follow(kind)) {
        return refuse("the record is out of order");
    }
    last_kind_ = kind;
    if (kind == SnapshotEnd::kId) {
        const auto last = sbe::Decoder<SnapshotEnd>::decode(record);
        if (!last || last->get<"records">() != records_) {
            return refuse("records are missing");
        }
    }
    return handler(kind, record);
}

Status SnapshotCheck::take(std::span<const std::byte> bytes) {
    return frames_.take(bytes,
        [this](std::uint16_t kind, std::span<const std::byte> record) { return on_record(kind, record); });
}

Status SnapshotCheck::on_record(std::uint16_t kind, std::span<const std::byte> record) {
    if (kind == SnapshotHead::kId) {
        const auto head = sbe::Decoder<SnapshotHead>::decode(record);
        if (!head) {
            return frames_.refuse("its head is malformed");
        }
        head_ = Head{{.application = head->get<"application">(),
                         .version = head->get<"version">(),
                         .place = {head->get<"position">(), head->get<"index">(), head->get<"time">()},
                         .term = head->get<"term">(),
                         .history_high = head->get<"historyHigh">(),
                         .history_low = head->get<"historyLow">(),
                         .state_hash = head->get<"hash">()},
            std::string(head->data<"name">())};
    } else if (kind == SnapshotBegin::kId) {
        const auto begin = sbe::Decoder<SnapshotBegin>::decode(record);
        if (!begin) {
            return frames_.refuse(std::string(sbe::to_string(begin.error().fault)));
        }
        const Place place{begin->get<"position">(), begin->get<"index">(), begin->get<"time">()};
        groups_declared_ = begin->get<"groups">();
        if (!head_) {
            head_.emplace().snapshot.place = place;
        } else if (head_->snapshot.place != place || groups_declared_ != 1) {
            return frames_.refuse("it contradicts its head");
        }
    } else if (kind == SnapshotGroup::kId) {
        const auto group = sbe::Decoder<SnapshotGroup>::decode(record);
        if (!group) {
            return frames_.refuse(std::string(sbe::to_string(group.error().fault)));
        }
        if (groups_.size() == groups_declared_) {
            return frames_.refuse("the file has more applications than it declares");
        }
        groups_.emplace_back(group->data<"name">());
        if (head_ && head_->name && head_->name != groups_.back()) {
            return frames_.refuse("it contradicts its head");
        }
    } else if (kind == SnapshotEnd::kId && groups_.size() != groups_declared_) {
        return frames_.refuse("records are missing");
    }
    return Done{};
}

}  // namespace fulmar::sequencer
