/// The two facts about an application that only an operator may end (lib/decisions/0172).
/// threads: plain values, with no shared state.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "fulmar/sbe/description.h"
#include "fulmar/sbe/value.h"

namespace fulmar::sequencer {

struct Caution {
    /// The builds that ran at the last halt. It is empty if the leader did not know them all.
    std::vector<std::uint64_t> halted_builds{};
    /// A writer that had another state than the one that was handed over after `doubted_at`, or empty.
    std::string doubted_by{};
    std::uint64_t doubted_at = 0;

    [[nodiscard]] std::size_t variable_length() const {
        return std::span(halted_builds).size_bytes() + doubted_by.size();
    }
    bool operator==(const Caution&) const = default;
};

/// The SBE fields that hold a Caution in log entries and members' snapshots.
template <template <class...> class Holder>
using WithCautionFields = Holder<sbe::Field<"doubtedAt", 41, std::uint64_t>,
    sbe::Group<"haltedBuilds", 42, sbe::Field<"build", 43, std::uint64_t>>,
    sbe::Data<"doubtedBy", 44, sbe::VarAscii>>;

template <class To>
void put_caution(To& to, const Caution& caution) {
    to.template set<"doubtedAt">(caution.doubted_at);
    auto builds = to.template group<"haltedBuilds">();
    for (const std::uint64_t build : caution.halted_builds) {
        builds.add().template set<"build">(build);
    }
    to.template data<"doubtedBy">(caution.doubted_by);
}

template <class View>
[[nodiscard]] Caution caution_in(const View& from) {
    Caution caution{.doubted_by = std::string(from.template data<"doubtedBy">()),
        .doubted_at = from.template get<"doubtedAt">()};
    for (const auto each : from.template group<"haltedBuilds">()) {
        caution.halted_builds.push_back(each.template get<"build">());
    }
    return caution;
}

}  // namespace fulmar::sequencer
