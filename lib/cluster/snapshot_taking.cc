#include "cluster/snapshot_taking.h"

#include <algorithm>
#include <exception>

#include "archive/checksum.h"
#include "base/assert.h"
#include "cluster/membership_message.h"
#include "cluster/snapshot_schema.h"
#include "fulmar/sbe/encoder.h"

namespace fulmar::cluster {

namespace {

/// units: bytes. More than a raft has members for.
constexpr std::size_t kMembershipBytesMax = std::size_t{1} << 16;
constexpr std::size_t kReplyPartMax = kSnapshotRecordMax - sbe::encoded_length<SnapshotReply>;

static_assert(SnapshotWriter::kRecordMax + sbe::encoded_length<SnapshotServiceRecord> <= kSnapshotRecordMax);
static_assert(SessionTable::kOpeningBytesMax + sbe::encoded_length<SnapshotSession> <= kSnapshotRecordMax);

}  // namespace

class SnapshotTaking::LayerWriter final : public SnapshotWriter {
  public:
    explicit LayerWriter(SnapshotTaking& taking) : taking_(taking) {}
    void write(std::span<const std::byte> record) override { taking_.emit(record); }

  private:
    SnapshotTaking& taking_;
};

/// What a service writes, with its number before it.
class SnapshotTaking::ServiceWriter final : public SnapshotWriter {
  public:
    explicit ServiceWriter(SnapshotTaking& taking) : taking_(taking) {}
    void write(std::span<const std::byte> record) override {
        if (record.empty() || record.size() > kRecordMax) {
            taking_.fail_service("wrote a record of " + std::to_string(record.size()) +
                                 " bytes: write records of 1 to " + std::to_string(kRecordMax) +
                                 " bytes (SnapshotWriter::kRecordMax)");
        }
        if (!taking_.failure_.empty()) {
            return;
        }
        taking_.write<SnapshotServiceRecord>(
            [&](auto& to) { to.template set<"service">(static_cast<std::uint32_t>(taking_.service_)); },
            record);
    }

  private:
    SnapshotTaking& taking_;
};

SnapshotTaking::SnapshotTaking(const ReplicatedState& state, const Services& services)
    : state_(state), services_(services), record_(kSnapshotRecordMax) {}

bool SnapshotTaking::step(SnapshotWriter& writer, std::size_t bytes_wanted) {
    writer_ = &writer;
    written_ = 0;
    while (stage_ != Stage::kDone && (written_ == 0 || written_ < bytes_wanted)) {
        if (stage_ != Stage::kServices) {
            stage_ = write_next();
        } else if (!failure_.empty() && (is_service_done_ || is_service_stuck())) {
            stage_ = Stage::kDone;
        } else if (service_ == services_.size()) {
            stage_ = Stage::kEnd;
        } else if (!ask_service(bytes_wanted)) {
            return false;
        }
    }
    return stage_ == Stage::kDone;
}

SnapshotTaking::Stage SnapshotTaking::write_next() {
    switch (stage_) {
        case Stage::kBegin: write_begin(); return Stage::kBranches;
        case Stage::kBranches: return write_branch() ? stage_ : Stage::kBackups;
        case Stage::kBackups: return write_backup() ? stage_ : Stage::kMemberRecords;
        case Stage::kMemberRecords: return write_member_record() ? stage_ : Stage::kSessions;
        case Stage::kSessions: return write_session() ? stage_ : Stage::kTimers;
        case Stage::kTimers: return write_timer() ? stage_ : Stage::kLayer;
        case Stage::kLayer: return write_layer() ? stage_ : Stage::kServices;
        case Stage::kEnd: write_end(); return Stage::kDone;
        case Stage::kServices:
        case Stage::kDone: break;
    }
    return stage_;
}

void SnapshotTaking::write_begin() {
    std::vector<std::byte> membership;
    if (state_.membership) {
        membership.resize(kMembershipBytesMax);
        membership.resize(encode_membership(state_.term, state_.membership->membership, membership));
        FULMAR_ASSERT(!membership.empty(), "a membership has room in a snapshot");
    }
    write<SnapshotBegin>(
        [&](auto& to) {
            to.template set<"leadershipTermId">(state_.term)
                .template set<"logPosition">(state_.position)
                .template set<"timestamp">(state_.time_ns)
                .template set<"hash">(state_.hash)
                .template set<"nextSessionId">(state_.next_session_id)
                .template set<"nextTimer">(state_.timers.next_number())
                .template set<"membershipPosition">(state_.membership ? state_.membership->position : 0)
                .template set<"services">(static_cast<std::uint32_t>(services_.size()))
                .template set<"isSuspended">(state_.is_suspended ? YesNo::kYes : YesNo::kNo);
        },
        membership);
}

void SnapshotTaking::write_end() {
    write<SnapshotEnd>([records = records_, checksum = checksum_](auto& to) {
        to.template set<"records">(records).template set<"checksum">(checksum);
    });
}

bool SnapshotTaking::write_branch() {
    if (branch_ == state_.history.branches.size()) {
        return false;
    }
    const Branch& branch = state_.history.branches[branch_++];
    write<SnapshotBranch>([&](auto& to) {
        to.template set<"timestamp">(branch.time_ns)
            .template set<"branchPosition">(branch.position)
            .template set<"historyHigh">(branch.id.high)
            .template set<"historyLow">(branch.id.low)
            .template set<"level">(static_cast<std::uint16_t>(state_.history.level))
            .template set<"cause">(static_cast<std::uint8_t>(branch.cause));
    });
    return true;
}

bool SnapshotTaking::write_backup() {
    if (backup_ == state_.backups.all().size()) {
        return false;
    }
    const BackupClaim& claim = state_.backups.all()[backup_++];
    write<SnapshotBackup>([&](auto& to) {
        to.template set<"timestamp">(claim.time_ns)
            .template set<"position">(claim.position)
            .template data<"name">(claim.name)
            .template data<"head">(std::span<const std::byte>(claim.head));
    });
    return true;
}

bool SnapshotTaking::write_member_record() {
    const auto next = state_.member_records.upper_bound(member_);
    if (next == state_.member_records.end()) {
        return false;
    }
    member_ = next->first;
    const std::vector<std::byte> member = encode_member_record(next->second);
    write<SnapshotSeat>([&](auto& to) { to.template data<"seat">(std::span(member)); });
    return true;
}

bool SnapshotTaking::write_session() {
    const SessionTable::Session* session = state_.sessions.find_from(session_);
    if (session == nullptr) {
        return false;
    }
    const SessionTable::Opening& opening = session->opening;
    if (part_ == 0) {
        write<SnapshotSession>([&](auto& to) {
            to.template set<"clusterSessionId">(opening.id)
                .template set<"logPosition">(opening.position)
                .template set<"timestamp">(session->active_ns)
                .template set<"applied">(session->applied)
                .template set<"acknowledged">(session->acknowledged)
                .template set<"responseStreamId">(opening.response_stream_id)
                .template set<"correlationId">(opening.correlation_id)
                .template data<"responseChannel">(opening.response_channel)
                .template data<"principal">(opening.principal);
        });
    } else {
        write_reply(session->acknowledged + part_, session->replies[part_ - 1]);
    }
    const bool is_last = part_ == session->replies.size();
    session_ = is_last ? opening.id + 1 : opening.id;
    part_ = is_last ? 0 : part_ + 1;
    return true;
}

void SnapshotTaking::write_reply(std::uint64_t sequence, std::span<const std::byte> reply) {
    do {
        const auto part = reply.first(std::min(reply.size(), kReplyPartMax));
        write<SnapshotReply>([&](auto& to) { to.template set<"sequence">(sequence); }, part);
        reply = reply.subspan(part.size());
    } while (!reply.empty());
}

bool SnapshotTaking::write_timer() {
    const TimerTable::Timer* timer = state_.timers.find_from(timer_);
    if (timer == nullptr) {
        return false;
    }
    write<SnapshotTimer>([&](auto& to) {
        to.template set<"number">(timer->number)
            .template set<"correlationId">(timer->id)
            .template set<"deadline">(timer->deadline_ns)
            .template set<"service">(static_cast<std::uint32_t>(timer->service));
    });
    timer_ = timer->number + 1;
    return true;
}

bool SnapshotTaking::write_layer() {
    LayerWriter writer(*this);
    return state_.layer != nullptr && state_.layer->take_snapshot(layer_part_++, writer);
}

bool SnapshotTaking::ask_service(std::size_t bytes_wanted) {
    ServiceWriter writer(*this);
    is_service_done_ = false;
    try {
        is_service_done_ =
            services_[service_]->take_snapshot(writer, bytes_wanted - std::min(written_, bytes_wanted));
    } catch (const std::exception& exception) {
        ++throws_;
        fail_service(std::string("threw: ") + exception.what());
    } catch (...) {
        ++throws_;
        fail_service("threw something that is not a std::exception");
    }
    service_ += is_service_done_ ? 1 : 0;
    return is_service_done_;
}

void SnapshotTaking::fail_service(const std::string& what) {
    if (failure_.empty()) {
        failure_ = "cluster service " + std::to_string(service_) + " " + what;
    }
}

template <class M, class Fill>
void SnapshotTaking::write(Fill&& fill, std::span<const std::byte> payload) {
    sbe::Encoder<M> message(record_);
    fill(message);
    const auto encoded = message.finish();
    FULMAR_ASSERT(encoded && encoded->size() + payload.size() <= record_.size(), "a record has room");
    std::copy(payload.begin(), payload.end(), record_.begin() + std::ssize(*encoded));
    emit(std::span<const std::byte>(record_).first(encoded->size() + payload.size()));
}

void SnapshotTaking::emit(std::span<const std::byte> record) {
    checksum_ = archive::crc32c(record, checksum_);
    ++records_;
    written_ += record.size();
    writer_->write(record);
}

}  // namespace fulmar::cluster
