/// Lays out rows of text in columns that are as wide as their widest cell, each with what is the matter.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "metrics/severity.h"

namespace fulmar::cli {

struct Screen {
    static constexpr std::size_t kUnbounded = std::numeric_limits<int>::max();

    std::size_t width = kUnbounded;
    std::size_t height = kUnbounded;
    bool has_colour = false;

    /// Cuts the text to the width, and gives it a style such as `1;31`, which is bold red.
    [[nodiscard]] std::string line(std::string_view text, std::string_view style = "") const;
    /// Breaks the text at blanks instead. Control characters are escaped.
    [[nodiscard]] std::vector<std::string> wrapped(std::string_view text, std::string_view style = "") const;
    [[nodiscard]] static std::string_view style_of(metrics::Severity severity);
    /// Measures standard output. A pipe gets each row whole on one line, for programs such as grep.
    [[nodiscard]] static Screen of_output(bool is_redrawn);
};

class Table {
  public:
    /// `alignment` has a character for each column: `<` for text, `>` for a number, `~` for text that may be
    /// shortened to fit the screen, and `?` for a number that may be left out.
    Table(std::string_view alignment, std::vector<std::string> titles);

    /// Control characters are escaped, so that a client's name cannot command the terminal.
    void add(std::vector<std::string> cells, metrics::Severity severity, std::string_view matter);
    /// The text stands below the row that was added last.
    void add_detail(std::string_view text);
    [[nodiscard]] std::size_t size() const { return rows_.size() - 1; }
    /// Returns the titles and as many rows as fit the screen, but at least one. A last line says how many
    /// rows were left out. A matter that does not fit beside its row stands below it.
    [[nodiscard]] std::vector<std::string> lines(const Screen& screen) const;

  private:
    struct Row {
        std::vector<std::string> cells;
        metrics::Severity severity = metrics::Severity::kNone;
        std::string matter{};
        std::string detail{};
    };

    /// A column that is left out has the width 0.
    [[nodiscard]] std::vector<std::size_t> widths(const Screen& screen) const;
    [[nodiscard]] std::vector<std::string> lines_of(
        const Row& row, const std::vector<std::size_t>& widths, std::size_t screen_width) const;

    std::string alignment_;
    std::vector<Row> rows_;
};

/// A part of a screen. Its lines follow its table, and fit the screen's width already.
struct Section {
    std::optional<Table> table{};
    std::vector<std::string> lines{};
};

/// Returns the head and the sections that are not empty, with a blank line before each section. On a low
/// screen the tables share the height, so that their first rows stay in view. If `may_close_up`, the blank
/// lines give way before any row does.
[[nodiscard]] std::vector<std::string> stacked(
    std::vector<std::string> head, std::vector<Section> sections, const Screen& screen, bool may_close_up);

}  // namespace fulmar::cli
