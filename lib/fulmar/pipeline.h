/// A pipeline joins several stages into one application. A stage passes a message to the next stage by a
/// direct call, so the message makes no round trip through the log.
///
///     const fulmar::Pipeline::Stages stages{std::make_shared<RiskCheck>()};
///     return fulmar::follow_checked<fulmar::Pipeline>(
///         "engine", 2, argc, argv, stages, std::make_shared<Engine>());
///
/// The first stage receives the order's messages. All stages receive on_source() and on_live(). If the log
/// refuses a stage's message, all stages are told. Each stage has its own timers, and may write into the
/// order. The snapshot and the state hash cover all stages.
/// threads: the application's thread. Nothing is allocated per message after a warm-up.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "fulmar/application.h"

namespace fulmar {

class Stage;

/// An application that consists of stages, as fulmar/pipeline.h describes.
class Pipeline final : public Application {
  public:
    /// The stages before the last one, in the order in which a message passes them.
    using Stages = std::vector<std::shared_ptr<Stage>>;

    /// The last stage may be any application. A stage belongs to one pipeline at a time.
    /// bounds: 254 stages before the last one.
    Pipeline(Stages stages, std::shared_ptr<Application> last);
    ~Pipeline() override;

    void on_message(const Sequenced& message, Turn& turn) override;
    void on_timer(std::uint64_t timer, Turn& turn) override;
    void on_source(const SequencerSource& source, SourceEvent event, Turn& turn) override;
    void on_live(std::uint64_t index) override;
    [[nodiscard]] bool take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) override;
    /// A new version may add stages in front, and still load the old version's snapshot. Stages are matched
    /// from the end: the last stage gets the state of the snapshot's last stage, and so on. The added stages
    /// begin empty. The snapshot of an application that was not a pipeline goes to the last stage.
    [[nodiscard]] Status load_snapshot(std::span<const std::byte> record, std::uint32_t version) override;
    [[nodiscard]] std::uint64_t state_hash() const override;
    /// A pipeline has a running hash only if every stage has one. A stateless stage should return 0.
    [[nodiscard]] std::optional<std::uint64_t> running_hash() const override;
    /// The shortest interval that any stage asks for.
    [[nodiscard]] std::optional<std::uint64_t> hash_interval() const override;
    /// A pipeline can act as a version only if all its stages can. on_version(), take_older_snapshot() and
    /// on_skipped() are forwarded to every stage.
    [[nodiscard]] std::optional<std::uint32_t> oldest_version() const override;
    void on_version(std::uint32_t version) override;
    [[nodiscard]] Result<bool> take_older_snapshot(
        std::uint32_t version, SnapshotWriter& writer, std::size_t bytes_wanted) override;
    void on_skipped(const Sequenced& message, Turn& turn) override;

  private:
    friend class Stage;
    class Core;
    std::unique_ptr<Core> core_;
};

/// An application that precedes another one in a Pipeline. It can also run alone, and pass() then does
/// nothing.
class Stage : public Application {
  public:
    /// Called when a later stage writes a message into the order. The call may come from inside pass().
    virtual void on_written(SourceId to, std::span<const std::byte> bytes) {
        (void)to;
        (void)bytes;
    }

  protected:
    /// Calls the next stage's on_message(), whose replies go to `message.from`. The message may be a changed
    /// copy. Call pass() any number of times from on_message(), on_timer() or on_source(). It does not pass a
    /// refusal on, because every stage receives refusals anyway.
    /// errors: in a pipeline, it throws std::logic_error if it is called outside those three callbacks.
    void pass(const Sequenced& message);

  private:
    friend class Pipeline;
    Pipeline::Core* pipeline_ = nullptr;
};

}  // namespace fulmar
