/// The part of a deploy that runs on a machine. It decides nothing but whether the generation is the right
/// one.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include "apps/fulmar/site/deploy/machine.h"

namespace fulmar::site {

/// It changes nothing.
[[nodiscard]] Result<Survey> survey(Machine& machine, const SurveyRequest& request);
[[nodiscard]] Status apply(Machine& machine, const Step& step);

}  // namespace fulmar::site
