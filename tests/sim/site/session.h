/// One deploy or install. It is the model of a Fleet, and has each step and the outcome judged.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "apps/fulmar/site/deploy/deployment.h"
#include "tests/sim/site/cluster.h"
#include "tests/sim/site/desk.h"

namespace fulmar::site::model {

struct Interruption {
    enum class Kind : std::uint8_t { kLine, kPower, kKill };

    Kind kind = Kind::kLine;
    /// So many steps come before it, and so many changes of its own step. If that has fewer, only its answer
    /// is lost.
    int steps = 0;
    int changes = 0;
    bool lasts = false;  ///< The machine stays away.
};

class Session final : public Fleet {
  public:
    Session(Run& run, Cluster& cluster, Desk& desk, DeployOptions options)
        : run_(run), cluster_(cluster), desk_(desk), options_(std::move(options)) {}

    std::optional<Interruption> interruption;
    /// It runs after so many calls of this Fleet.
    std::function<void()> rival;
    int calls_before_rival = 0;

    /// An error counts as a refusal.
    [[nodiscard]] DeployReport deploy();
    /// Copies a subfolder to a machine, and runs its `install`.
    void install(const std::string& part, const std::string& machine);

    std::vector<Result<Survey>> survey(
        const std::vector<std::pair<std::string, SurveyRequest>>& requests) override;
    Status apply(const std::string& machine, const Step& step) override;
    Result<LogFacts> read_copy(const Folder& folder, const std::string& path) override;
    Status each_piece(
        const Folder& folder, const std::string& path, const std::function<Status(Piece)>& take) override;
    Author author() override { return desk_author(); }
    Instant now() override { return now_; }
    bool pause() override;
    void show(const Plan& /*plan*/) override {}
    void tell(const std::string& machine, const std::string& text) override {
        run_.note("    " + machine, text);
    }

  private:
    [[nodiscard]] Result<Computer*> reach(const std::string& machine);
    void let_others_act();
    void interrupt(const Interruption& how, Computer& computer);
    [[nodiscard]] DeployReport note_outcome(Result<DeployReport> outcome);
    /// Returns a text that changes whenever a deploy changes a machine or the folder.
    [[nodiscard]] std::string state();

    Run& run_;
    Cluster& cluster_;
    Desk& desk_;
    DeployOptions options_;
    std::string own_machine_;
    Instant now_;
    bool was_disturbed_ = false;
    bool has_missed_rival_ = false;  // since it has last asked for the leader's view
    std::optional<Folder> folder_at_kill_;
};

}  // namespace fulmar::site::model
