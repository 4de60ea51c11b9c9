/// Writes what a rehearsal has found as JSON.
/// threads: one.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "fulmar/rehearsal.h"

namespace fulmar::drivers {

/// Says how messages are decoded into fields.
struct Decoding {
    std::string tool;
    std::string schema;  ///< the path of an SBE schema's XML; if it is empty, nothing is decoded

    /// errors: the tool cannot be run, or cannot read the schema.
    [[nodiscard]] Status check() const;
};

/// Returns an object for each difference. Messages that cannot be decoded still have their bytes.
[[nodiscard]] std::vector<std::string> differences_json(
    std::span<const Findings::Difference> differences, const Decoding& decoding);
/// Says what a rehearsal has not looked at. It is empty if it has compared a state and checked a snapshot.
[[nodiscard]] std::string caveat_of(const Findings& findings);
/// Returns the counts as keys of an object, each after a comma.
[[nodiscard]] std::string counts_json(const Findings& findings);
[[nodiscard]] std::string outcome_json(
    const ReplayOutcome& outcome, const Decoding& decoding, const std::string& migration = "");

}  // namespace fulmar::drivers
