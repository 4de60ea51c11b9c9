/// The arguments that set a card's driver up for latency.
/// threads: any; reads files, so never on a data path.
#pragma once

#include <string>
#include <vector>

namespace fulmar::pmd_glue {

/// Adds the default of each card to the first `-a` that names it, unless the user has set that key there.
/// Returns what it has added, as text to append to a line of the start-up output.
/// cards: as in EalOptions.  root: has /sys; tests have their own.
[[nodiscard]] std::string add_card_defaults(
    std::vector<std::string>& eal_args, const std::vector<std::string>& cards, const std::string& root = "");

}  // namespace fulmar::pmd_glue
