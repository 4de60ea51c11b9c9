#include "cluster/snapshot_input.h"

#include <algorithm>

#include "archive/checksum.h"
#include "base/bytes.h"
#include "cluster/history_scan.h"
#include "cluster/membership_message.h"
#include "cluster/snapshot_schema.h"

namespace fulmar::cluster {

using Op = port::StorageRequest::Op;

void SnapshotInput::step() {
    switch (state_) {
        case State::kOpen: return ask({.op = Op::kOpen, .name = name_});
        case State::kRead: return read_next();
        case State::kClose: return ask({.op = Op::kClose, .file = file_});
    }
}

void SnapshotInput::read_next() {
    const auto length = std::min<std::uint64_t>(kReadLength, length_ - read_);
    if (length == 0) {
        return fail(refuse("it ends too early").error);
    }
    bytes_.resize(known_ + length);
    ask({.op = Op::kRead, .file = file_, .offset = read_, .into = std::span(bytes_).subspan(known_)});
}

void SnapshotInput::on_answer(port::StorageCompletion& completion) {
    if (!completion.ok()) {
        is_unreadable_ = state_ == State::kRead;
        return fail(archive::storage_error(completion, "cannot read " + name_));
    }
    switch (state_) {
        case State::kOpen:
            file_ = completion.file;
            length_ = completion.value;
            state_ = State::kRead;
            return;
        case State::kRead:
            if (completion.value == 0) {
                return fail(refuse("it ends too early").error);
            }
            read_ += completion.value;
            known_ += completion.value;
            return parse();
        case State::kClose: return finish();
    }
}

void SnapshotInput::parse() {
    std::size_t taken = 0;
    while (part_ != Part::kNone && known_ - taken >= wanted_) {
        const auto part = std::span<const std::byte>(bytes_).subspan(taken, wanted_);
        taken += wanted_;
        if (const Status status = take(part); !status) {
            return fail(status.error());
        }
    }
    bytes_.erase(bytes_.begin(), bytes_.begin() + static_cast<std::ptrdiff_t>(taken));
    known_ -= taken;
    if (part_ == Part::kNone) {
        if (known_ > 0 || read_ < length_) {
            return fail(refuse("something follows its end").error);
        }
        state_ = State::kClose;
    }
}

Status SnapshotInput::take(std::span<const std::byte> part) {
    const std::uint32_t before = checksum_;
    checksum_ = archive::crc32c(part, checksum_);
    const auto expect = [this](Part next, std::size_t length) {
        part_ = next;
        wanted_ = length;
        return Status(Done{});
    };
    switch (part_) {
        case Part::kHead: {
            const auto members = decode_head(part, head_);
            return members ? expect(Part::kMembers, *members) : refuse(members.error().message);
        }
        case Part::kMembers: {
            auto membership = decode_membership(part);
            if (!membership) {
                return refuse("its membership is invalid");
            }
            head_.membership = *std::move(membership);
            return expect(Part::kLength, sizeof(std::uint32_t));
        }
        case Part::kLength: {
            const std::size_t length = base::load_le<std::uint32_t>(part.data(), 0);
            if (length > kSnapshotRecordMax) {
                return refuse("it has a record that is too long");
            }
            return length > 0 ? expect(Part::kRecord, length)
                              : expect(Part::kChecksum, sizeof(std::uint32_t));
        }
        case Part::kRecord:
            note_snapshot_record(history_, part);
            if (taker_) {
                FULMAR_TRY_VOID(taker_(part));
            }
            return expect(Part::kLength, sizeof(std::uint32_t));
        case Part::kChecksum:
            return base::load_le<std::uint32_t>(part.data(), 0) == before
                       ? expect(Part::kNone, 0)
                       : refuse("its checksum does not match");
        case Part::kNone: break;
    }
    return Done{};
}

Unexpected<Error> SnapshotInput::refuse(const std::string& why) {
    is_unreadable_ = true;
    return fulmar::fail(ErrorCode::kGeneric, "the snapshot " + name_ + " cannot be read: " + why);
}

}  // namespace fulmar::cluster
