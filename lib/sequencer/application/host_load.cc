#include <algorithm>
#include <exception>
#include <utility>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/application/snapshot_format.h"
#include "sequencer/order/batch.h"

namespace fulmar::sequencer {
namespace {

/// True if a record with the template id `next` may follow one with the id `last`.
bool may_follow(std::uint16_t last, std::uint16_t next) {
    switch (next) {
        case SnapshotBegin::kId: return last == 0;
        case SnapshotSource::kId: return last >= SnapshotBegin::kId && last <= SnapshotWriterOf::kId;
        case SnapshotWriterOf::kId: return last == SnapshotSource::kId || last == SnapshotWriterOf::kId;
        case SnapshotGroup::kId:
        case SnapshotEnd::kId: return last != 0;
        default: return last >= SnapshotGroup::kId && last <= next;
    }
}

/// The snapshot is intact, and another program needs it. The error code lets the store give the right advice.
Unexpected<Error> foreign(const std::string& why) {
    return fail(ErrorCode::kNotSupported, "the snapshot belongs to another program: " + why);
}

}  // namespace

Unexpected<Error> HostLoad::refuse(const std::string& why) const {
    return fail(ErrorCode::kGeneric,
        "the snapshot cannot be read at record " + std::to_string(records_ + 1) + ": " + why);
}

Status HostLoad::end() const {
    return part_ == Part::kNone ? Status(Done{}) : refuse("the file ends too early");
}

Status HostLoad::take(std::span<const std::byte> bytes) {
    while (!bytes.empty()) {
        if (part_ == Part::kNone) {
            return refuse("the file continues after its end");
        }
        // A complete part is read in place, without a copy.
        if (partial_.empty() && bytes.size() >= wanted_) {
            const auto part = bytes.first(wanted_);
            bytes = bytes.subspan(part.size());
            FULMAR_TRY_VOID(take_part(part));
            continue;
        }
        const auto more = bytes.first(std::min(bytes.size(), wanted_ - partial_.size()));
        partial_.insert(partial_.end(), more.begin(), more.end());
        bytes = bytes.subspan(more.size());
        if (partial_.size() == wanted_) {
            const std::vector<std::byte> part = std::exchange(partial_, {});
            FULMAR_TRY_VOID(take_part(part));
        }
    }
    return Done{};
}

Status HostLoad::take_part(std::span<const std::byte> part) {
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
            if (const auto version = base::load_le<std::uint32_t>(part.data(), sizeof(std::uint64_t));
                version != snapshot_format::kVersion) {
                return refuse("it has format version " + std::to_string(version) +
                              ", and this program reads version " +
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
            FULMAR_TRY_VOID(take_record(part));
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

Status HostLoad::take_record(std::span<const std::byte> record) {
    const auto header = sbe::read_header<SnapshotSchema>(record);
    if (!header) {
        return refuse("the record is not a snapshot record");
    }
    const std::uint16_t kind = header->template_id;
    if (last_kind_ == SnapshotEnd::kId || !may_follow(last_kind_, kind)) {
        return refuse("the record is out of order");
    }
    if (!output_.empty() && kind != SnapshotOutput::kId) {
        return refuse("the message before it is incomplete");
    }
    FULMAR_ASSERT(replica_ != nullptr || kind <= SnapshotGroup::kId || kind >= SnapshotEnd::kId,
        "may_follow() admits a group's records only after the group");
    last_kind_ = kind;
    switch (kind) {
        case SnapshotBegin::kId: return take_as<SnapshotBegin>(record);
        case SnapshotSource::kId: return take_as<SnapshotSource>(record);
        case SnapshotWriterOf::kId: return take_as<SnapshotWriterOf>(record);
        case SnapshotGroup::kId: return take_as<SnapshotGroup>(record);
        case SnapshotTimer::kId: return take_as<SnapshotTimer>(record);
        case SnapshotOutput::kId: return take_as<SnapshotOutput>(record);
        case SnapshotRun::kId: return take_as<SnapshotRun>(record);
        case SnapshotApplication::kId: return take_as<SnapshotApplication>(record);
        case SnapshotEnd::kId: return take_as<SnapshotEnd>(record);
        default: return refuse("its kind is unknown: a newer program wrote it");
    }
}

template <class M>
Status HostLoad::take_as(std::span<const std::byte> record) {
    const auto message = sbe::Decoder<M>::decode(record);
    if (!message) {
        return refuse(std::string(sbe::to_string(message.error().fault)));
    }
    return on(*message, record.subspan(message->encoded_length()));
}

Status HostLoad::on(const sbe::Decoder<SnapshotBegin>& begin, std::span<const std::byte>) {
    groups_ = begin.get<"groups">();
    if (groups_ != host_.replicas_.size()) {
        return foreign("it holds " + std::to_string(groups_) + " applications, and this program runs " +
                       std::to_string(host_.replicas_.size()));
    }
    host_.order_.restore(begin.get<"index">(), begin.get<"time">());
    host_.position_ = begin.get<"position">();
    return host_.position_ >= 0 && begin.get<"time">() >= 0 ? Status(Done{})
                                                            : refuse("its position or time is negative");
}

Status HostLoad::on(const sbe::Decoder<SnapshotSource>& source, std::span<const std::byte>) {
    SourceState state;
    state.id = source.get<"source">();
    state.kind = source.get<"kind">();
    state.name = source.data<"name">();
    state.epoch = source.get<"epoch">();
    state.sequence = source.get<"sequence">();
    state.index = source.get<"index">();
    state.previous = source.get<"previous">();
    state.previous_index = source.get<"previousIndex">();
    state.is_gone = source.get<"isGone">() != 0;
    if (!sbe::known<SourceKindType>(state.kind) || !host_.order_.restore(std::move(state))) {
        return refuse("its source has an invalid kind, id or name");
    }
    host_.order_.restore_fenced(source.data<"fenced">());
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotWriterOf>& writer, std::span<const std::byte>) {
    host_.order_.restore(Writer{
        writer.get<"clusterSessionId">(), writer.get<"openId">(), std::string(writer.data<"replica">())});
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotGroup>& group, std::span<const std::byte>) {
    FULMAR_TRY_VOID(end_group());
    if (groups_read_ == groups_) {
        return refuse("the file has more applications than it declares");
    }
    FULMAR_ASSERT(groups_read_ < host_.replicas_.size(), "the number of groups was checked at the beginning");
    Replica& replica = *host_.replicas_[groups_read_];
    const std::string name(group.data<"name">());
    if (name != replica.group_) {
        return foreign("it holds '" + name + "' where this program runs '" + replica.group_ + "'");
    }
    const std::uint64_t first = group.get<"first">();
    const SourceState* source = host_.order_.find(name);
    if (first == 0 || first != (source == nullptr ? 0 : source->sequence) + 1) {
        return refuse("its first message does not follow its last one in the order");
    }
    replica.source_ = source == nullptr ? SourceId{0} : source->id;
    replica.time_ns_ = host_.order_.time_ns();
    replica.outbox_.restart(first - 1);
    replica_ = &replica;
    ++groups_read_;
    version_ = group.get<"version">();
    hash_ = group.get<"hash">();
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotTimer>& timer, std::span<const std::byte>) {
    replica_->timers_.schedule(timer.get<"timer">(), timer.get<"deadline">());
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotOutput>& output, std::span<const std::byte> payload) {
    const std::size_t length = output.get<"length">();
    if (length > kMessageLengthMax || output_.size() + payload.size() > length) {
        return refuse("its message is longer than its declared length");
    }
    output_.insert(output_.end(), payload.begin(), payload.end());
    if (output_.size() == length) {
        replica_->outbox_.add(output_, output.get<"to">(), output.get<"cause">());
        output_.clear();
    } else if (payload.empty()) {
        return refuse("a part of its message is missing");
    }
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotRun>& run, std::span<const std::byte>) {
    replica_->own_messages_.add({run.get<"index">(), run.get<"sequence">(), run.get<"count">()});
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotApplication>&, std::span<const std::byte> payload) {
    Status loaded = Done{};
    const Status called = Replica::try_call(
        "load_snapshot", [&] { loaded = replica_->application_.load_snapshot(payload, version_); });
    loaded = called ? loaded : called;
    return loaded ? loaded : refuse("'" + replica_->group_ + "' rejects it: " + loaded.error().message);
}

Status HostLoad::on(const sbe::Decoder<SnapshotEnd>& end, std::span<const std::byte>) {
    FULMAR_TRY_VOID(end_group());
    return end.get<"records">() == records_ && groups_read_ == groups_ ? Status(Done{})
                                                                       : refuse("records are missing");
}

Status HostLoad::end_group() {
    if (replica_ == nullptr) {
        return Done{};
    }
    // Another version of the application may hash its state differently.
    if (version_ != replica_->version_) {
        return Done{};
    }
    std::uint64_t hash = 0;
    if (const Status hashed = Replica::try_call("state_hash", [&] { hash = replica_->state_hash(); });
        !hashed) {
        return refuse("'" + replica_->group_ + "' cannot check it: " + hashed.error().message);
    }
    if (hash != hash_) {
        return refuse("'" + replica_->group_ +
                      "' has a different state after loading than when the snapshot was taken: "
                      "what it writes in take_snapshot, or reads in load_snapshot, is not all of its state");
    }
    return Done{};
}

}  // namespace fulmar::sequencer
