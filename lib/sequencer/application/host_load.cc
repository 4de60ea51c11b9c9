#include "sequencer/application/host_load.h"

#include <algorithm>
#include <type_traits>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/source_fields.h"

namespace fulmar::sequencer {
namespace {

/// The snapshot is intact, and another program needs it.
Unexpected<Error> foreign(const std::string& why) {
    return fail(ErrorCode::kNotSupported, "the snapshot belongs to another program: " + why);
}

/// The file is intact, so the number of its record would not help.
Unexpected<Error> unfit(const std::string& group, const std::string& why) {
    return fail(ErrorCode::kGeneric, "'" + group + "' " + why);
}

}  // namespace

Status HostLoad::take(std::span<const std::byte> bytes) {
    return frames_.take(bytes,
        [this](std::uint16_t kind, std::span<const std::byte> record) { return take_record(kind, record); });
}

Status HostLoad::take_record(std::uint16_t kind, std::span<const std::byte> record) {
    if (!output_.empty() && kind != SnapshotOutput::kId) {
        return refuse("the message before it is incomplete");
    }
    if (replica_ == nullptr && kind > SnapshotGroup::kId && kind < SnapshotEnd::kId) {
        return Done{};  // a record of a skipped group
    }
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
        case SnapshotHead::kId: return take_as<SnapshotHead>(record);
        default: return Done{};
    }
}

template <class M>
Status HostLoad::take_as(std::span<const std::byte> record) {
    const auto message = sbe::Decoder<M>::decode(record);
    if (!message) {
        return refuse(std::string(sbe::to_string(message.error().fault)));
    }
    constexpr bool kHasLongerForm = std::is_same_v<M, SnapshotGroup> || std::is_same_v<M, SnapshotOutput>;
    return on(*message, kHasLongerForm ? record : record.subspan(message->encoded_length()));
}

Status HostLoad::on(const sbe::Decoder<SnapshotHead>& head, std::span<const std::byte>) {
    head_hash_ = head.get<"hash">();
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotBegin>& begin, std::span<const std::byte>) {
    groups_ = begin.get<"groups">();
    if (only_ == nullptr && groups_ != host_.replicas().size()) {
        return foreign("it holds " + std::to_string(groups_) + " applications, and this program runs " +
                       std::to_string(host_.replicas().size()));
    }
    order_.restore(begin.get<"index">(), begin.get<"time">());
    position_ = begin.get<"position">();
    return position_ >= 0 && begin.get<"time">() >= 0 ? Status(Done{})
                                                      : refuse("its position or time is negative");
}

Status HostLoad::on(const sbe::Decoder<SnapshotSource>& source, std::span<const std::byte>) {
    SourceState state = source_of(source);
    if (!sbe::known<SourceKindType>(state.kind) || !order_.restore(std::move(state))) {
        return refuse("its source has an invalid kind, id or name");
    }
    order_.restore_fenced(source.data<"fenced">());
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotWriterOf>& writer, std::span<const std::byte>) {
    order_.restore(Writer{
        writer.get<"clusterSessionId">(), writer.get<"openId">(), std::string(writer.data<"replica">())});
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotGroup>& group, std::span<const std::byte> record) {
    FULMAR_TRY_VOID(end_group());
    if (groups_read_ == groups_) {
        return refuse("the file has more applications than it declares");
    }
    FULMAR_ASSERT(only_ != nullptr || groups_read_ < host_.replicas().size(),
        "the number of groups was checked at the beginning");
    Replica& replica = only_ != nullptr ? *only_ : *host_.replicas()[groups_read_];
    ++groups_read_;
    replica_ = nullptr;
    const std::string name(group.data<"name">());
    if (only_ != nullptr && (name != replica.group() || has_found_)) {
        return Done{};
    }
    if (name != replica.group()) {
        return foreign("it holds '" + name + "' where this program runs '" + replica.group() + "'");
    }
    const std::uint64_t first = group.get<"first">();
    const SourceState* source = order_.find(name);
    if (first == 0 || first != (source == nullptr ? 0 : source->sequence) + 1) {
        return refuse("its first message does not follow its last one in the order");
    }
    replica.resume_after(order_);
    replica.states().note_real_snapshot();
    if (only_ != nullptr) {
        replica.states().note_empty_state();
    }
    replica_ = &replica;
    has_found_ = true;
    version_ = group.get<"version">();
    hash_ = group.get<"hash">();
    running_.reset();
    if (const auto longer = sbe::Decoder<SnapshotRunningGroup>::decode(record)) {
        running_ = {longer->get<"runningHash">(), longer->get<"correction">()};
    }
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotTimer>& timer, std::span<const std::byte>) {
    replica_->timers().schedule(timer.get<"timer">(), timer.get<"deadline">());
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotOutput>& output, std::span<const std::byte> record) {
    const std::span<const std::byte> payload = record.subspan(output.encoded_length());
    const std::size_t length = output.get<"length">();
    if (length > kMessageLengthMax || output_.size() + payload.size() > length) {
        return refuse("its message is longer than its declared length");
    }
    output_.append_range(payload);
    if (output_.size() == length) {
        if (!FULMAR_PLANTED(kPendingDropped) || version_ == replica_->version()) {
            const std::uint64_t number =
                replica_->outbox().add(output_, output.get<"to">(), output.get<"cause">());
            if (const auto longer = sbe::Decoder<SnapshotTimerOutput>::decode(record);
                longer && longer->get<"isOfTimer">() != 0) {
                replica_->outbox().mark_as_of_timers(number);
            }
        }
        output_.clear();
    } else if (payload.empty()) {
        return refuse("a part of its message is missing");
    }
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotRun>& run, std::span<const std::byte>) {
    replica_->own_messages().add({run.get<"index">(), run.get<"sequence">(), run.get<"count">()});
    return Done{};
}

Status HostLoad::on(const sbe::Decoder<SnapshotApplication>&, std::span<const std::byte> payload) {
    replica_->states().note_loaded_record();
    // A newer version that hands over has written this one's layout.
    const std::uint32_t layout =
        replica_->rules().is_taking_over() ? std::min(version_, replica_->version()) : version_;
    Status loaded = Done{};
    const Status called =
        replica_->guard().try_load([&] { loaded = replica_->application().load_snapshot(payload, layout); });
    loaded = called ? loaded : called;
    return loaded ? loaded : unfit(replica_->group(), "rejects the snapshot: " + loaded.error().message);
}

Status HostLoad::on(const sbe::Decoder<SnapshotEnd>&, std::span<const std::byte>) {
    FULMAR_TRY_VOID(end_group());
    if (groups_read_ != groups_) {
        return refuse("records are missing");
    }
    if (only_ != nullptr && !has_found_) {
        return foreign("it does not hold '" + only_->group() + "'");
    }
    if (only_ != nullptr) {
        host_.begin_loaded(*only_, std::move(order_), position_);
    } else {
        host_.offer_start(std::move(order_), position_);
    }
    return Done{};
}

Status HostLoad::end_group() {
    if (replica_ == nullptr) {
        return Done{};
    }
    const Result<std::uint64_t> hash = replica_->states().hash_after_load();
    // Another version of the application may hash its state differently.
    if (version_ != replica_->version()) {
        if (!hash) {
            replica_->guard().set_unfinished_snapshot(true);  // state_hash may have called take_snapshot
        }
        return Done{};
    }
    if (!hash) {
        return unfit(replica_->group(), "cannot check the snapshot: " + hash.error().message);
    }
    const bool has_both_kinds = head_hash_.value_or(hash_) != hash_;
    if (*hash != hash_ &&
        (has_both_kinds ? *hash == head_hash_ : replica_->states().is_hash_of_records(hash_))) {
        replica_->states().note_hash_of_records();
    } else if (*hash != hash_) {
        has_other_state_ = true;
        return unfit(replica_->group(),
            "has a different state after loading than when the snapshot was taken: "
            "what it writes in take_snapshot, or reads in load_snapshot, is not all of its state");
    }
    if (running_ && !replica_->states().continue_running(*running_)) {
        has_other_running_hash_ = true;
    }
    return Done{};
}

}  // namespace fulmar::sequencer
