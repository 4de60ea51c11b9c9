#include "sequencer/application/host_snapshot.h"

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/plant.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/application/snapshot_format.h"

namespace fulmar::sequencer {
namespace {

/// Room for a record without its payload. Names have at most 255 bytes.
constexpr std::size_t kBlockMax = 1024;

}  // namespace

/// Writes an application's records, each prefixed with its group's number.
class HostSnapshot::ApplicationWriter final : public SnapshotWriter {
  public:
    explicit ApplicationWriter(HostSnapshot& snapshot) : snapshot_(snapshot) {}
    void write(std::span<const std::byte> record) override {
        if (snapshot_.stage_ != Stage::kApplication || snapshot_.invalid_length_) {
            return;
        }
        if (record.empty() || record.size() > kRecordMax) {
            snapshot_.invalid_length_ = record.size();
            return;
        }
        snapshot_.write<SnapshotApplication>(
            [&](auto& to) { to.template set<"group">(static_cast<std::uint16_t>(snapshot_.group_)); },
            record);
    }

  private:
    HostSnapshot& snapshot_;
};

Result<bool> HostSnapshot::step(std::vector<std::byte>& file) {
    if (!host_.may_snapshot()) {
        return fail(ErrorCode::kGeneric,
            "no snapshot is taken, because an application has ended or has diverged from its group");
    }
    file_ = &file;
    const std::size_t before = file.size();
    while (file.size() - before < kStepBytes) {
        switch (stage_) {
            case Stage::kOrder:
                write_order();
                stage_ = Stage::kGroup;
                break;
            case Stage::kGroup:
                if (group_ == host_.replicas_.size()) {
                    stage_ = Stage::kEnd;
                } else if (host_.replicas_[group_]->has_unfinished_snapshot_) {
                    // After a failed snapshot the application may be midway through its state. Let it finish
                    // first.
                    FULMAR_TRY_VOID(write_application());
                    return false;
                } else {
                    FULMAR_TRY_VOID(write_group(*host_.replicas_[group_]));
                    stage_ = Stage::kApplication;
                }
                break;
            case Stage::kApplication: {
                FULMAR_TRY(is_complete, write_application());
                if (!is_complete) {
                    return false;
                }
                if (invalid_length_) {
                    return failure("it wrote a record of " + std::to_string(*invalid_length_) +
                                   " bytes, and a record has 1 to " +
                                   std::to_string(SnapshotWriter::kRecordMax));
                }
                ++group_;
                stage_ = Stage::kGroup;
                break;
            }
            case Stage::kEnd: {
                write<SnapshotEnd>([this](auto& to) { to.template set<"records">(records_); });
                std::array<std::byte, snapshot_format::kEndLength> end{};
                base::store_le(end.data(), sizeof(std::uint32_t), digest_);
                file.insert(file.end(), end.begin(), end.end());
                return true;
            }
        }
    }
    return false;
}

Result<bool> HostSnapshot::write_application() {
    Replica& replica = *host_.replicas_[group_];
    ApplicationWriter writer(*this);
    bool is_complete = false;
    const Status called = Replica::try_call(
        "take_snapshot", [&] { is_complete = replica.application_.take_snapshot(writer, kStepBytes); });
    replica.has_unfinished_snapshot_ = !is_complete;
    return called ? Result<bool>(is_complete) : failure(called.error().message);
}

Unexpected<Error> HostSnapshot::failure(const std::string& why) const {
    return fail(ErrorCode::kGeneric, "the snapshot of '" + host_.replicas_[group_]->group() + "' at index " +
                                         std::to_string(host_.index()) + " has failed: " + why);
}

void HostSnapshot::write_order() {
    std::array<std::byte, snapshot_format::kHeadLength> head{};
    base::store_le(head.data(), 0, snapshot_format::kMagic);
    base::store_le(head.data(), sizeof snapshot_format::kMagic, snapshot_format::kVersion);
    put(head);
    const OrderState& order = host_.order_;
    write<SnapshotBegin>([&](auto& to) {
        to.template set<"index">(order.index())
            .template set<"position">(host_.position_)
            .template set<"time">(order.time_ns())
            .template set<"groups">(static_cast<std::uint16_t>(host_.replicas_.size()));
    });
    for (const SourceState& source : order.sources()) {
        write<SnapshotSource>([&](auto& to) {
            to.template set<"source">(source.id)
                .template set<"kind">(source.kind)
                .template set<"isGone">(std::uint8_t{source.is_gone})
                .template set<"epoch">(source.epoch)
                .template set<"sequence">(source.sequence)
                .template set<"index">(source.index)
                .template set<"previous">(source.previous)
                .template set<"previousIndex">(source.previous_index)
                .template data<"name">(source.name)
                .template data<"fenced">(std::as_bytes(std::span(source.fenced)));
        });
        for (const Writer& writer : source.writers) {
            write<SnapshotWriterOf>([&](auto& to) {
                to.template set<"clusterSessionId">(writer.session)
                    .template set<"openId">(writer.open_id)
                    .template data<"replica">(writer.replica);
            });
        }
    }
}

Status HostSnapshot::write_group(Replica& replica) {
    FULMAR_ASSERT(!replica.has_unfinished_snapshot_, "the application starts at the beginning of its state");
    const SourceState* source = host_.order_.find(replica.source_);
    FULMAR_SIM_ASSERT(replica.outbox_.first() == (source == nullptr ? 0 : source->sequence) + 1,
        "the outbox begins where the order ends, or the snapshot could not be loaded");
    std::uint64_t hash = 0;
    if (const Status hashed = Replica::try_call("state_hash", [&] { hash = replica.state_hash(); });
        !hashed) {
        replica.has_unfinished_snapshot_ = true;  // state_hash may have called take_snapshot
        return failure(hashed.error().message);
    }
    write<SnapshotGroup>([&](auto& to) {
        to.template set<"version">(replica.version_)
            .template set<"first">(replica.outbox_.first())
            .template set<"hash">(hash)
            .template data<"name">(replica.group_);
    });
    for (const auto& [deadline_ns, timer] : replica.timers_.all()) {
        write<SnapshotTimer>([deadline = deadline_ns, id = timer](auto& to) {
            to.template set<"timer">(id).template set<"deadline">(deadline);
        });
    }
    const std::uint64_t next = FULMAR_PLANTED(kQueueNotInSnapshot) ? 0 : replica.outbox_.next();
    for (std::uint64_t number = replica.outbox_.first(); number < next; ++number) {
        write_output(replica.outbox_.at(number));
    }
    for (std::size_t i = 0; i < replica.own_messages_.size(); ++i) {
        write<SnapshotRun>([run = replica.own_messages_.at(i)](auto& to) {
            to.template set<"index">(run.index)
                .template set<"sequence">(run.sequence)
                .template set<"count">(run.count);
        });
    }
    return Done{};
}

void HostSnapshot::write_output(const Outbox::Message& message) {
    std::span<const std::byte> rest = message.bytes;
    do {
        const auto part = rest.first(std::min(rest.size(), SnapshotWriter::kRecordMax));
        write<SnapshotOutput>(
            [&](auto& to) {
                to.template set<"to">(message.to)
                    .template set<"length">(static_cast<std::uint32_t>(message.bytes.size()))
                    .template set<"cause">(message.cause);
            },
            part);
        rest = rest.subspan(part.size());
    } while (!rest.empty());
}

template <class M, class Fill>
void HostSnapshot::write(Fill&& fill, std::span<const std::byte> payload) {
    std::array<std::byte, sizeof(std::uint32_t) + kBlockMax> buffer;
    const std::span<std::byte> room = std::span(buffer).subspan(sizeof(std::uint32_t));
    sbe::Encoder<M> record(room);
    fill(record);
    const auto encoded = record.finish();
    FULMAR_ASSERT(encoded, "names fit in a record");
    FULMAR_ASSERT(
        encoded->size() + payload.size() <= snapshot_format::kRecordMax, "HostLoad accepts this length");
    base::store_le(buffer.data(), 0, static_cast<std::uint32_t>(encoded->size() + payload.size()));
    const std::size_t begin = file_->size();
    file_->insert(file_->end(), buffer.begin(), encoded->data() + encoded->size());
    file_->insert(file_->end(), payload.begin(), payload.end());
    digest_ = base::digest(std::span(*file_).subspan(begin + sizeof(std::uint32_t)), digest_);
    ++records_;
}

void HostSnapshot::put(std::span<const std::byte> part) {
    file_->insert(file_->end(), part.begin(), part.end());
    digest_ = base::digest(part, digest_);
}

}  // namespace fulmar::sequencer
