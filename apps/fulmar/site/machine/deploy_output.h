/// What `fulmar site deploy` and `fulmar site install` print, as text or as one JSON object per line.
/// threads: one.
#pragma once

#include <string>
#include <vector>

#include "apps/fulmar/site/deploy/deployment.h"

namespace fulmar::cli {

class DeployOutput {
  public:
    struct Change {
        std::string machine;
        std::string text;
        std::string unit;
    };

    DeployOutput(std::string verb, bool is_json, bool is_dry_run)
        : verb_(std::move(verb)), is_json_(is_json), is_dry_run_(is_dry_run) {}

    /// See Fleet.
    void show(const site::Plan& plan);
    void tell(const std::string& machine, const std::string& text);
    /// The machine has taken the step that was told last, or a part of it.
    void note_done(const std::string& machine, const site::Step& step);
    /// Returns the exit status.
    [[nodiscard]] int finish(const Result<site::DeployReport>& result);

  private:
    [[nodiscard]] std::string conclusion(const site::DeployReport& outcome) const;

    std::string verb_;
    bool is_json_;
    bool is_dry_run_;
    std::string told_;
    /// Those that are made, or that a dry run would make.
    std::vector<Change> changes_;
    bool has_only_denied_ = true;
    site::Words first_notes_;
    site::Words gateway_notes_;
};

}  // namespace fulmar::cli
