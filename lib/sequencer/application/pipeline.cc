// Takes messages, timers and sources to a pipeline's stages.
#include <stdexcept>
#include <string>
#include <utility>

#include "base/assert.h"
#include "sequencer/application/pipeline_core.h"

namespace fulmar {

/// One stage's part of a turn. It is the pipeline's current turn for as long as it lives.
class Pipeline::Core::StageTurn final : public Turn {
  public:
    StageTurn(Core& core, Turn& outer, std::size_t rank, SourceId sender)
        : core_(core),
          outer_(outer),
          rank_(rank),
          sender_(sender),
          before_(std::exchange(core.turn_, this)) {}
    ~StageTurn() { core_.turn_ = before_; }
    StageTurn(const StageTurn&) = delete;
    StageTurn& operator=(const StageTurn&) = delete;

    [[nodiscard]] Application& stage() const { return core_.stage(rank_); }
    void pass(const Sequenced& message) {
        StageTurn next(core_, outer_, rank_ - 1, message.from);
        next.stage().on_message(message, next);
    }

    [[nodiscard]] std::int64_t time_ns() const override { return outer_.time_ns(); }
    void reply(std::span<const std::byte> bytes) override {
        if (sender_ != kEverybody) {
            send(sender_, bytes);
        }
    }
    void send(SourceId to, std::span<const std::byte> bytes) override {
        outer_.send(to, bytes);
        show(to, bytes);
    }
    void publish(std::span<const std::byte> bytes) override {
        outer_.publish(bytes);
        show(kEverybody, bytes);
    }
    void schedule(std::uint64_t timer, std::int64_t at_ns) override {
        outer_.schedule(core_.timers_.add({rank_, timer}), at_ns);
    }
    void cancel(std::uint64_t timer) override {
        if (const auto id = core_.timers_.find({rank_, timer})) {
            core_.timers_.remove(*id);
            outer_.cancel(*id);
        }
    }
    [[nodiscard]] std::size_t max_length() const override { return outer_.max_length(); }
    [[nodiscard]] std::uint32_t version() const override { return outer_.version(); }

  private:
    void show(SourceId to, std::span<const std::byte> bytes) const {
        for (const auto& earlier : std::span(core_.stages_).first(core_.stages_.size() - rank_)) {
            earlier->on_written(to, bytes);
        }
    }

    Core& core_;
    Turn& outer_;
    const std::size_t rank_;
    const SourceId sender_;
    StageTurn* const before_;
};

Pipeline::Core::Core(Stages stages, std::shared_ptr<Application> last)
    : stages_(std::move(stages)), last_(std::move(last)) {
    FULMAR_ASSERT(last_ != nullptr && size() <= sequencer::StageTimers::kAliasRank,
        "a pipeline has a last stage, and at most 254 before it");
    for (const auto& each : stages_) {
        FULMAR_ASSERT(each != nullptr && each != last_ && each->pipeline_ == nullptr,
            "a stage is not null, and has one place in one pipeline");
        each->pipeline_ = this;
    }
}

Pipeline::Core::~Core() {
    for (const auto& each : stages_) {
        each->pipeline_ = nullptr;
    }
}

void Pipeline::Core::on_message(const Sequenced& message, Turn& turn) {
    if (!message.is_refused) [[likely]] {
        StageTurn first(*this, turn, stages_.size(), message.from);
        return first.stage().on_message(message, first);
    }
    for (std::size_t rank = size(); rank-- > 0;) {
        StageTurn each(*this, turn, rank, kEverybody);
        each.stage().on_message(message, each);
    }
}

void Pipeline::Core::on_timer(std::uint64_t id, Turn& turn) {
    const sequencer::StageTimers::Timer timer = timers_.remove(id);
    if (timer.rank >= size()) {
        throw std::runtime_error("timer " + std::to_string(id) +
                                 " of the loaded snapshot belongs to no stage of this pipeline: keep the "
                                 "stages of the version that has set it");
    }
    StageTurn own(*this, turn, timer.rank, kEverybody);
    own.stage().on_timer(timer.id, own);
}

void Pipeline::Core::on_source(const SequencerSource& source, SourceEvent event, Turn& turn) {
    for (std::size_t rank = size(); rank-- > 0;) {
        StageTurn each(*this, turn, rank, source.id);
        each.stage().on_source(source, event, each);
    }
}

void Pipeline::Core::on_live(std::uint64_t index) {
    for (std::size_t rank = size(); rank-- > 0;) {
        stage(rank).on_live(index);
    }
}

std::optional<std::uint32_t> Pipeline::Core::oldest_version() const {
    std::optional<std::uint32_t> oldest = last_->oldest_version();
    for (const auto& each : stages_) {
        const std::optional<std::uint32_t> own = each->oldest_version();
        oldest = oldest && own ? std::max(oldest, own) : std::nullopt;
    }
    return oldest;
}

void Pipeline::Core::on_version(std::uint32_t version) {
    for (std::size_t rank = size(); rank-- > 0;) {
        stage(rank).on_version(version);
    }
}

// GCC does not see that the destructor of a StageTurn takes its address back.
#pragma GCC diagnostic push
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wdangling-pointer"
#endif
void Pipeline::Core::on_skipped(const Sequenced& message, Turn& turn) {
    for (std::size_t rank = size(); rank-- > 0;) {
        StageTurn each(*this, turn, rank, message.from);
        each.stage().on_skipped(message, each);
    }
}
#pragma GCC diagnostic pop

void Pipeline::Core::pass(const Stage& from, const Sequenced& message) {
    if (turn_ == nullptr || &turn_->stage() != &from) {
        throw std::logic_error(
            "a stage has called pass() outside its turn: call it only from on_message, on_timer or on_source");
    }
    if (!message.is_refused) {
        turn_->pass(message);
    }
}

void Stage::pass(const Sequenced& message) {
    if (pipeline_ != nullptr) {
        pipeline_->pass(*this, message);
    }
}

Pipeline::Pipeline(Stages stages, std::shared_ptr<Application> last)
    : core_(std::make_unique<Core>(std::move(stages), std::move(last))) {}
Pipeline::~Pipeline() = default;

void Pipeline::on_message(const Sequenced& message, Turn& turn) {
    core_->on_message(message, turn);
}
void Pipeline::on_timer(std::uint64_t timer, Turn& turn) {
    core_->on_timer(timer, turn);
}
void Pipeline::on_source(const SequencerSource& source, SourceEvent event, Turn& turn) {
    core_->on_source(source, event, turn);
}
void Pipeline::on_live(std::uint64_t index) {
    core_->on_live(index);
}
bool Pipeline::take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) {
    return core_->take_snapshot(writer, bytes_wanted);
}
Status Pipeline::load_snapshot(std::span<const std::byte> record, std::uint32_t version) {
    return core_->load_snapshot(record, version);
}
std::uint64_t Pipeline::state_hash() const {
    return core_->state_hash();
}
std::optional<std::uint64_t> Pipeline::running_hash() const {
    return core_->running_hash();
}
std::optional<std::uint64_t> Pipeline::hash_interval() const {
    return core_->hash_interval();
}

std::optional<std::uint32_t> Pipeline::oldest_version() const {
    return core_->oldest_version();
}

void Pipeline::on_version(std::uint32_t version) {
    core_->on_version(version);
}

Result<bool> Pipeline::take_older_snapshot(
    std::uint32_t version, SnapshotWriter& writer, std::size_t bytes_wanted) {
    return core_->take_older_snapshot(version, writer, bytes_wanted);
}

void Pipeline::on_skipped(const Sequenced& message, Turn& turn) {
    core_->on_skipped(message, turn);
}

}  // namespace fulmar
