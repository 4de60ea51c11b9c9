// A pipeline's snapshot and hashes. The snapshot has these records:
//
//     kPipelineMark                          first, unless there is no other record
//     record  rank:u8                        a stage's record
//     rank:u8                                the next record is that stage's, and has no room for a tag
//     alias:u64  rank:u64  id:u64  255:u8    a timer that has an alias
#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/digest.h"
#include "sequencer/application/pipeline_core.h"

namespace fulmar {
namespace {

constexpr std::string_view kPipelineMark = "\x89 fulmar pipeline 1";
using AliasRecord = std::array<std::uint64_t, 3>;

}  // namespace

class Pipeline::Core::StageWriter final : public SnapshotWriter {
  public:
    StageWriter(Core& core, SnapshotWriter& outer, std::size_t rank)
        : core_(core), outer_(outer), tag_(static_cast<std::byte>(rank)) {}

    void write(std::span<const std::byte> record) override {
        if (record.empty() && core_.is_saving_older_) {
            return outer_.write(record);
        }
        // The mark waits for a record, so that the replica still recognises stages that are all stubs.
        if (!std::exchange(core_.has_saved_mark_, true)) {
            outer_.write(std::as_bytes(std::span(kPipelineMark)));
        }
        // A record of an invalid length goes out unchanged too, and fails the snapshot.
        if (record.empty() || record.size() >= kRecordMax) {
            outer_.write({&tag_, 1});
            return outer_.write(record);
        }
        core_.record_.assign(record.begin(), record.end());
        core_.record_.push_back(tag_);
        outer_.write(core_.record_);
    }

  private:
    Core& core_;
    SnapshotWriter& outer_;
    const std::byte tag_;
};

bool Pipeline::Core::take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) {
    StageWriter of_stage(*this, writer, saving_);
    if (!stage(saving_).take_snapshot(of_stage, bytes_wanted) || ++saving_ < size()) {
        return false;
    }
    finish_snapshot(writer);
    return true;
}

/// The last stage writes last. If nothing precedes it, its records get no tags, so a plain application can
/// load them.
Result<bool> Pipeline::Core::take_older_snapshot(
    std::uint32_t version, SnapshotWriter& writer, std::size_t bytes_wanted) {
    saving_ = std::exchange(is_saving_older_, true) ? saving_ : size() - 1;
    StageWriter of_stage(*this, writer, saving_);
    const bool is_plain = saving_ == 0 && !has_saved_mark_ && timers_.by_alias().empty();
    FULMAR_TRY(
        is_complete, stage(saving_).take_older_snapshot(version, is_plain ? writer : of_stage, bytes_wanted));
    if (is_complete && saving_ == 0) {
        finish_snapshot(writer);
        return true;
    }
    saving_ -= is_complete ? 1 : 0;
    return false;
}

void Pipeline::Core::finish_snapshot(SnapshotWriter& writer) {
    is_saving_older_ = false;
    saving_ = 0;
    StageWriter of_aliases(*this, writer, sequencer::StageTimers::kAliasRank);
    for (const auto& [alias, timer] : timers_.by_alias()) {
        of_aliases.write(bytes_of(AliasRecord{alias, timer.rank, timer.id}));
    }
    has_saved_mark_ = false;
}

Status Pipeline::Core::load_snapshot(std::span<const std::byte> record, std::uint32_t version) {
    if (loading_ == Layout::kUnknown && std::ranges::equal(record, std::as_bytes(std::span(kPipelineMark)))) {
        loading_ = Layout::kStages;
        return Done{};
    }
    if (loading_ != Layout::kStages) {
        loading_ = Layout::kPlain;
        return last_->load_snapshot(record, version);
    }
    if (const auto rank = std::exchange(announced_, std::nullopt)) {
        return stage(*rank).load_snapshot(record, version);
    }
    if (record.empty()) {
        return fail(ErrorCode::kGeneric, "a record of the pipeline is empty");
    }
    const auto rank = std::to_integer<std::size_t>(record.back());
    record = record.first(record.size() - 1);
    if (rank == sequencer::StageTimers::kAliasRank) {
        return load_alias(record);
    }
    if (rank >= size()) {
        return fail(
            ErrorCode::kGeneric, "the snapshot has more stages than the " + std::to_string(size()) +
                                     " of this pipeline: keep a stage in the place of each former one");
    }
    if (record.empty()) {
        announced_ = rank;
        return Done{};
    }
    return stage(rank).load_snapshot(record, version);
}

Status Pipeline::Core::load_alias(std::span<const std::byte> record) {
    const auto word = [record](std::size_t number) {
        return base::load_le<std::uint64_t>(record.data(), number * sizeof(std::uint64_t));
    };
    if (record.size() != sizeof(AliasRecord) || word(1) >= size() ||
        !timers_.restore(word(0), {word(1), word(2)})) {
        return fail(
            ErrorCode::kGeneric, "a timer's record is damaged, or belongs to no stage of this pipeline");
    }
    return Done{};
}

std::uint64_t Pipeline::Core::state_hash() const {
    std::uint64_t hash = size();
    for (std::size_t rank = 0; rank < size(); ++rank) {
        hash = base::digest(stage(rank).state_hash(), hash);
    }
    for (const auto& [alias, timer] : timers_.by_alias()) {
        hash = base::digest(bytes_of(AliasRecord{alias, timer.rank, timer.id}), hash);
    }
    return hash;
}

/// It stays a sum, so that a replica can correct it after a load. An odd factor loses no bit.
std::optional<std::uint64_t> Pipeline::Core::running_hash() const {
    std::uint64_t sum = timers_.hash();
    for (std::size_t rank = 0; rank < size(); ++rank) {
        const std::optional<std::uint64_t> own = stage(rank).running_hash();
        if (!own) {
            return std::nullopt;
        }
        sum += *own * (base::digest(rank + 1, 0) | 1);
    }
    return sum;
}

std::optional<std::uint64_t> Pipeline::Core::hash_interval() const {
    std::optional<std::uint64_t> shortest;
    for (std::size_t rank = 0; rank < size(); ++rank) {
        if (const std::optional<std::uint64_t> own = stage(rank).hash_interval()) {
            shortest = std::min(*own, shortest.value_or(*own));
        }
    }
    return shortest;
}

}  // namespace fulmar
