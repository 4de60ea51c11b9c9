/// All that a deploy needs beside its folder: the machines, a clock, and somebody to tell.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "apps/fulmar/site/deploy/plan.h"
#include "apps/fulmar/site/site.h"
#include "fulmar/time.h"

namespace fulmar::site {

class Fleet {
  public:
    Fleet() = default;
    Fleet(const Fleet&) = delete;
    Fleet& operator=(const Fleet&) = delete;
    virtual ~Fleet() = default;

    /// Asks the machines side by side, and returns their answers in the same order.
    /// errors: kNotSupported from a machine that has another release of the package.
    [[nodiscard]] virtual std::vector<Result<Survey>> survey(
        const std::vector<std::pair<std::string, SurveyRequest>>& requests) = 0;
    [[nodiscard]] virtual Status apply(const std::string& machine, const Step& step) = 0;

    /// These read a restored log at a path in the folder.  errors: also if its restore is unfinished.
    [[nodiscard]] virtual Result<LogFacts> read_copy(const Folder& folder, const std::string& path) = 0;
    [[nodiscard]] virtual Status each_piece(
        const Folder& folder, const std::string& path, const std::function<Status(Piece)>& take) = 0;

    [[nodiscard]] virtual Author author() = 0;
    [[nodiscard]] virtual Instant now() = 0;
    /// Lets a moment pass before the next look. Returns false if the operator has interrupted the deploy.
    [[nodiscard]] virtual bool pause() = 0;

    /// It gets the first whole plan, which follows the denials.
    virtual void show(const Plan& plan) = 0;
    /// It gets each step before it is taken, and each new reason to wait.
    virtual void tell(const std::string& machine, const std::string& text) = 0;
};

}  // namespace fulmar::site
