/// Answers "does the service work?" by picking the one trouble of a cluster that an operator should deal with
/// first (lib/decisions/0125).
/// threads: values and pure functions.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "fulmar/time.h"
#include "health/trouble.h"

namespace fulmar::health {

/// The trouble to deal with first.
struct Cause {
    Trouble trouble;
    bool stops = false;             ///< Otherwise it only endangers the service.
    std::optional<Duration> age{};  ///< Only a member knows it, since nobody else is always watching.

    bool operator==(const Cause&) const = default;
};

/// A trouble that ends when another one does, or cannot be judged until then.
struct Consequence {
    Trouble trouble;
    std::size_t root = 0;  ///< 0 stands for Verdict::cause, and 1 for the first of Verdict::others.
};

struct Verdict {
    std::optional<Cause> cause{};
    Troubles others{};  ///< the troubles that no other one explains, the most severe first
    std::vector<Consequence> consequences{};

    [[nodiscard]] bool is_stopped() const { return cause && cause->stops; }
    /// Makes a trouble that only the reader knows the cause. All others stay.
    void lead_with(Trouble trouble);
};

/// `told` is the cause that a member has found itself. It may know more than its reader.
[[nodiscard]] Verdict verdict_of(Troubles troubles, const std::optional<Cause>& told = {});

/// Returns `No problems`, or a text such as `Stopped for 12.0 s`.
[[nodiscard]] std::string headline_of(const Verdict& verdict);
/// Returns the headline, the cause and its remedy as one line.
[[nodiscard]] std::string line_of(const Verdict& verdict, const Reader& reader);

}  // namespace fulmar::health
