#include "sequencer/application/host_snapshot.h"

#include <algorithm>
#include <array>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/plant.h"
#include "fulmar/sbe/encoder.h"
#include "sequencer/application/snapshot_format.h"
#include "sequencer/order/source_fields.h"

namespace fulmar::sequencer {
namespace {

/// Room for a record without its payload. Names have at most 255 bytes.
constexpr std::size_t kBlockMax = 1024;
constexpr const char* kCorrectIt = "; start a corrected build";

std::uint32_t listed_version(const Replica& replica) {
    const std::optional<RuleChange>& open = replica.rules().hand_over();
    return open && open->from == replica.version() ? open->outgoing() : replica.version();
}

}  // namespace

/// Writes an application's records, each prefixed with its group's number.
class HostSnapshot::ApplicationWriter final : public SnapshotWriter {
  public:
    explicit ApplicationWriter(HostSnapshot& snapshot) : snapshot_(snapshot) {}
    void write(std::span<const std::byte> record) override {
        snapshot_.empty_calls_ = 0;
        if (snapshot_.stage_ != Stage::kApplication || snapshot_.problem_) {
            return;
        }
        ++snapshot_.calls_to_write_;
        if (record.empty() && snapshot_.older_reader()) {
            return;  // It only shows that take_older_snapshot is no stub.
        }
        if (record.empty() || record.size() > kRecordMax) {
            snapshot_.problem_ = "it wrote a record of " + std::to_string(record.size()) +
                                 " bytes, and a record has 1 to " + std::to_string(kRecordMax) + kCorrectIt;
            snapshot_.is_stub_ = snapshot_.may_be_stub();
            return;
        }
        snapshot_.write<SnapshotApplication>(
            [&](auto& to) { to.template set<"group">(static_cast<std::uint16_t>(snapshot_.group_)); },
            record);
    }

  private:
    HostSnapshot& snapshot_;
};

HostSnapshot::HostSnapshot(ApplicationHost& host)
    : host_(host), described_{.place = {host.position(), host.index(), host.order().time_ns()}} {
    for (const auto& each : host.replicas()) {
        replicas_.push_back(each.get());
    }
    stage_ = replicas_.empty() ? Stage::kOrder : Stage::kPrepare;
}

HostSnapshot::HostSnapshot(ApplicationHost& host, Replica& replica, const Origin& origin)
    : host_(host),
      replicas_{&replica},
      has_head_(true),
      may_be_stub_(origin.may_be_stub),
      is_checked_(origin.is_checked),
      described_{.application = origin.application,
          .version = listed_version(replica),
          .place = {host.position(), host.index(), host.order().time_ns()},
          .term = origin.term,
          .history_high = origin.history_high,
          .history_low = origin.history_low} {}

Result<bool> HostSnapshot::step(std::vector<std::byte>& file) {
    return step([&file](std::span<const std::byte> bytes) -> Status {
        file.append_range(bytes);
        return Done{};
    });
}

Result<bool> HostSnapshot::step(const Sink& sink) {
    FULMAR_ASSERT(host_.index() == described_.place.index, "no message is applied during a snapshot");
    if (!std::ranges::all_of(replicas_, [this](const Replica* each) { return host_.may_snapshot(*each); })) {
        return fail(ErrorCode::kGeneric,
            "no snapshot is taken, because an application has ended or has diverged from its group");
    }
    sink_ = &sink;
    return advance();
}

Result<bool> HostSnapshot::advance() {
    for (;;) {
        switch (stage_) {
            case Stage::kPrepare: {
                FULMAR_TRY(is_prepared, prepare());
                if (!is_prepared) {
                    return false;
                }
                const bool hands_over = replica().rules().hand_over().has_value();
                stage_ = ++group_ == replicas_.size() ? Stage::kOrder : Stage::kPrepare;
                if (hands_over) {
                    return false;
                }
                break;
            }
            case Stage::kOrder:
                write_head();
                write_order();
                group_ = 0;
                stage_ = replicas_.empty() ? Stage::kEnd : Stage::kGroup;
                break;
            case Stage::kGroup:
                write_group();
                calls_to_write_ = 0;
                stage_ = Stage::kApplication;
                break;
            case Stage::kApplication: {
                FULMAR_TRY(is_complete, write_application());
                if (!is_complete) {
                    return false;
                }
                FULMAR_TRY_VOID(end_application());
                stage_ = group_ + 1 == replicas_.size() ? Stage::kEnd : Stage::kGroup;
                group_ += stage_ == Stage::kGroup ? 1 : 0;
                break;
            }
            case Stage::kEnd: {
                write<SnapshotEnd>([this](auto& to) { to.template set<"records">(records_); });
                std::array<std::byte, snapshot_format::kEndLength> end{};
                base::store_le(end.data(), sizeof(std::uint32_t), digest_);
                buffer_.append_range(end);
                flush();
                described_.length = checksum_.length();
                described_.checksum = checksum_.value();
                return problem_ ? Result<bool>(failure(*problem_)) : Result<bool>(true);
            }
        }
    }
}

Result<bool> HostSnapshot::prepare() {
    if (replica().guard().has_unfinished_snapshot()) {
        // After a failed snapshot the application may be midway through its state. Let it finish first.
        FULMAR_TRY_VOID(write_application());
        return false;
    }
    const std::uint64_t next_output = rehearsed_first().value_or(replica().outbox().next());
    const auto hashes = replica().states().hash_for_snapshot(host_.index(), next_output);
    if (!hashes) {
        replica().guard().set_unfinished_snapshot(true);  // state_hash may have called take_snapshot
        is_stub_ = may_be_stub() && !replica().guard().is_barred(Callback::kStateHash);
        return failure(hashes.error().message + kCorrectIt);
    }
    hashes_.push_back(*hashes);
    return true;
}

std::optional<std::uint64_t> HostSnapshot::rehearsed_first() const {
    if (!replica().agreement().is_rehearsing()) {
        return std::nullopt;
    }
    const SourceState* source = host_.order().find(replica().group());
    return (source == nullptr ? 0 : source->sequence) + 1;
}

Result<bool> HostSnapshot::write_application() {
    ApplicationWriter writer(*this);
    ++empty_calls_;
    Application& application = replica().application();
    CallGuard& guard = replica().guard();
    const auto older = stage_ == Stage::kApplication ? older_reader() : std::nullopt;
    Result<bool> taken = false;
    const Callback callback = older ? Callback::kTakeOlderSnapshot : Callback::kTakeSnapshot;
    const Status called = guard.try_marked(callback, host_.index(), [&] {
        taken = older ? application.take_older_snapshot(*older, writer, kStepBytes)
                      : Result<bool>(application.take_snapshot(writer, kStepBytes));
    });
    const bool is_complete = taken && *taken;
    guard.set_unfinished_snapshot(!is_complete);
    if (!taken) {
        return failure(taken.error().message);
    }
    if (!called) {
        is_stub_ = may_be_stub() && !guard.is_barred(callback);
        return failure(called.error().message + kCorrectIt);
    }
    if (!is_complete && empty_calls_ >= kEmptyCallsMax && may_be_stub()) {
        is_stub_ = true;
        return failure("take_snapshot writes nothing and never returns true");
    }
    return is_complete;
}

std::optional<std::uint32_t> HostSnapshot::older_reader() const {
    const std::optional<RuleChange>& open = replica().rules().hand_over();
    return open && open->to < replica().version() ? std::optional(open->to) : std::nullopt;
}

/// Members purge the log before a snapshot of format version 2, so one that lacks the state must not succeed.
Status HostSnapshot::end_application() {
    if (problem_) {
        return failure(*problem_);
    }
    if (older_reader()) {
        // The hash is no help here, since the older layout may have no place for what it covers.
        return calls_to_write_ > 0
                   ? Status(Done{})
                   : failure(
                         "take_older_snapshot wrote nothing, which would erase the state; if it may be empty, write an empty record");
    }
    const HashWatch& watch = replica().states().watch();
    if (has_head_ && calls_to_write_ == 0 && watch.of_empty && *watch.of_empty != watch.last) {
        is_stub_ = !replica().states().has_real_snapshots();
        return failure(
            std::string(
                "take_snapshot wrote no record, although state_hash says that the state is not empty") +
            kCorrectIt);
    }
    if (has_head_ && calls_to_write_ == 0 && watch.has_loaded_records && !watch.has_changed) {
        return failure(
            "take_snapshot wrote no record, although the application has loaded some and state_hash does not "
            "show that they are gone; write at least one record, even of an empty state");
    }
    // C++ demands a state_hash of an application that needs none. Such a stub returns 0, and passes any
    // check.
    const bool check_decides = is_checked_ && (watch.last != 0 || replica().states().names_its_hash());
    if (calls_to_write_ == 0 && may_be_stub() && !watch.has_changed && !check_decides) {
        is_stub_ = seems_empty_ = true;
        return failure(
            "take_snapshot wrote no record and state_hash has never changed, so they seem to be stubs; "
            "write at least one record, even of an empty state");
    }
    replica().states().note_real_snapshot();
    return Done{};
}

Unexpected<Error> HostSnapshot::failure(const std::string& why) const {
    const std::string of = replicas_.empty() ? "" : " of '" + replica().group() + "'";
    return fail(ErrorCode::kGeneric,
        "the snapshot" + of + " at index " + std::to_string(host_.index()) + " has failed: " + why);
}

void HostSnapshot::write_head() {
    buffer_.assign(snapshot_format::kHeadLength, std::byte{});
    base::store_le(buffer_.data(), 0, snapshot_format::kMagic);
    base::store_le(buffer_.data(), sizeof snapshot_format::kMagic,
        has_head_ ? snapshot_format::kVersion : snapshot_format::kFirstVersion);
    digest_ = base::digest(buffer_, digest_);
    if (!has_head_) {
        return;
    }
    described_.state_hash = hashes_.front().full;
    write<SnapshotHead>([&](auto& to) {
        to.template set<"historyHigh">(described_.history_high)
            .template set<"historyLow">(described_.history_low)
            .template set<"term">(described_.term)
            .template set<"index">(described_.place.index)
            .template set<"position">(described_.place.position)
            .template set<"time">(described_.place.time_ns)
            .template set<"hash">(described_.state_hash)
            .template set<"application">(described_.application)
            .template set<"version">(described_.version)
            .template data<"name">(replicas_.front()->group());
    });
}

void HostSnapshot::write_order() {
    const OrderState& order = host_.order();
    write<SnapshotBegin>([&](auto& to) {
        to.template set<"index">(order.index())
            .template set<"position">(host_.position())
            .template set<"time">(order.time_ns())
            .template set<"groups">(static_cast<std::uint16_t>(replicas_.size()));
    });
    for (const SourceState& source : order.sources()) {
        write<SnapshotSource>([&](auto& to) { put_source_fields<std::uint8_t>(to, source); });
        for (const Writer& writer : source.writers) {
            write<SnapshotWriterOf>([&](auto& to) {
                to.template set<"clusterSessionId">(writer.session)
                    .template set<"openId">(writer.open_id)
                    .template data<"replica">(writer.replica);
            });
        }
    }
}

void HostSnapshot::write_group() {
    Replica& replica = *replicas_[group_];
    const Outbox& outbox = replica.outbox();
    FULMAR_ASSERT(
        !replica.guard().has_unfinished_snapshot(), "the application starts at the beginning of its state");
    const SourceState* source = host_.order().find(replica.source());
    FULMAR_SIM_ASSERT(FULMAR_PLANTED(kDivergedKept) || rehearsed_first() ||
                          outbox.first() == (source == nullptr ? 0 : source->sequence) + 1,
        "the outbox begins where the order ends, or the snapshot could not be loaded");
    const auto fill = [&](auto& to) {
        to.template set<"version">(replica.version())
            .template set<"first">(rehearsed_first().value_or(outbox.first()))
            .template set<"hash">(
                has_head_ ? hashes_[group_].of_records.value_or(hashes_[group_].full) : hashes_[group_].full)
            .template data<"name">(replica.group());
    };
    if (const std::optional<StoredRunningHash>& running = hashes_[group_].running) {
        write<SnapshotRunningGroup>([&](auto& to) {
            to.template set<"runningHash">(running->value).template set<"correction">(running->correction);
            fill(to);
        });
    } else {
        write<SnapshotGroup>(fill);
    }
    for (const auto& [deadline_ns, timer] : replica.timers().all()) {
        write<SnapshotTimer>([deadline = deadline_ns, id = timer](auto& to) {
            to.template set<"timer">(id).template set<"deadline">(deadline);
        });
    }
    const std::uint64_t next = FULMAR_PLANTED(kQueueNotInSnapshot) || rehearsed_first() ? 0 : outbox.next();
    for (std::uint64_t number = outbox.first(); number < next; ++number) {
        write_output(outbox.at(number), outbox.is_of_timer(number));
    }
    for (std::size_t i = 0; i < replica.own_messages().size(); ++i) {
        write<SnapshotRun>([run = replica.own_messages().at(i)](auto& to) {
            to.template set<"index">(run.index)
                .template set<"sequence">(run.sequence)
                .template set<"count">(run.count);
        });
    }
}

void HostSnapshot::write_output(const Outbox::Message& message, bool is_of_timer) {
    const auto fill = [&](auto& to) {
        to.template set<"to">(message.to)
            .template set<"length">(static_cast<std::uint32_t>(message.bytes.size()))
            .template set<"cause">(message.cause);
    };
    std::span<const std::byte> rest = message.bytes;
    do {
        const auto part = rest.first(std::min(rest.size(), SnapshotWriter::kRecordMax));
        if (is_of_timer) {
            write<SnapshotTimerOutput>(
                [&](auto& to) {
                    fill(to);
                    to.template set<"isOfTimer">(1);
                },
                part);
        } else {
            write<SnapshotOutput>(fill, part);
        }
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
    const std::size_t begin = buffer_.size();
    buffer_.append_range(std::span(buffer.data(), encoded->data() + encoded->size()));
    buffer_.append_range(payload);
    digest_ = base::digest(std::span(buffer_).subspan(begin + sizeof(std::uint32_t)), digest_);
    ++records_;
    if (buffer_.size() >= kStepBytes) {
        flush();
    }
}

void HostSnapshot::flush() {
    if (!problem_) {
        checksum_.add(buffer_);
        if (const Status taken = (*sink_)(buffer_); !taken) {
            problem_ = taken.error().message;
        }
    }
    buffer_.clear();
}

}  // namespace fulmar::sequencer
