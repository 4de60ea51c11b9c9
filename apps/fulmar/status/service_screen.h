/// Makes the text of a service's view for `fulmar status` and `fulmar top`. Each cause has its words once, at
/// the top, and the rows point to it.
/// threads: pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/table.h"
#include "apps/watch/service/service_view.h"

namespace fulmar::cli {

inline constexpr std::string_view kFineStyle = "1;32";

/// Only `top` shows the view's age.
enum class ServiceVerb : std::uint8_t { kStatus, kTop };

/// Returns the verdict's line in its colour, broken to the screen's width.
[[nodiscard]] std::vector<std::string> verdict_lines(
    const health::Verdict& verdict, const health::Reader& reader, const Screen& screen);
/// Says why the view is not the leader's, if it is not, and then numbers the verdict's other troubles.
[[nodiscard]] std::vector<std::string> lines_after_verdict(
    const watch::ServiceView& view, const Screen& screen);
/// Returns the words by which a row points to the cause, which is 0, or to a numbered trouble.
[[nodiscard]] std::string pointer_to(std::size_t number);

/// The most important ones come first. There are none if no member answers.
[[nodiscard]] std::vector<Section> service_sections(
    const watch::ServiceView& view, const Screen& screen, ServiceVerb verb);

/// Returns all of the above, and the placement of each party.
[[nodiscard]] std::vector<std::string> service_lines(
    const watch::ServiceView& view, const Screen& screen, ServiceVerb verb);

}  // namespace fulmar::cli
