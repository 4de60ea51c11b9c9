/// The changes that have led to a folder (lib/decisions/0141). A machine keeps the list that it got last, and
/// accepts only one that contains its last id.
/// threads: values.
#pragma once

#include <string>
#include <vector>

#include "apps/fulmar/site/settings.h"

namespace fulmar::site {

inline constexpr const char* kGenerationsFile = "generations";

struct Generation {
    std::string id;
    std::string digest = "-";  ///< of what the folder had for its machines
    std::string time = "-";
    std::string author = "-";
    /// `+PEER` for each denial that a verb has made, and `-PEER` for each that one has ended.
    Words denials{};
};

class Generations {
  public:
    /// Each line has the fields of one generation. It skips the lines that have no id.
    [[nodiscard]] static Generations parse(const std::string& text);
    [[nodiscard]] std::string text() const;

    [[nodiscard]] bool empty() const { return list_.empty(); }
    [[nodiscard]] const Generation& first() const { return list_.front(); }
    [[nodiscard]] const Generation& last() const { return list_.back(); }
    [[nodiscard]] bool has(const std::string& id) const;
    /// Returns whether a machine that has `earlier` accepts this list.
    [[nodiscard]] bool follows(const Generations& earlier) const {
        return earlier.empty() || has(earlier.last().id);
    }
    [[nodiscard]] bool is_related_to(const Generations& other) const;
    /// Returns the peers that have this sign in the generations that `other` lacks.
    [[nodiscard]] Words denials_since(const Generations& other, char sign) const;

    void append(Generation next) { list_.push_back(std::move(next)); }
    /// Takes in the ids of `other` up to `id`, and keeps its own last one. Returns whether any is new.
    bool supersede(const Generations& other, const std::string& id);

  private:
    std::vector<Generation> list_;
};

/// Returns the id that a released `fulmar init` has put into the first line of a member's settings. That is
/// empty if today's has written them, and derived from the text if neither has.
[[nodiscard]] std::string released_id_in(const std::string& settings);

}  // namespace fulmar::site
