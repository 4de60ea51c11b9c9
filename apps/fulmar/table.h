/// Lays out rows of text in columns that are as wide as their widest cell.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace fulmar::cli {

class Table {
  public:
    /// `alignment` has a character for each column: `<` for text, `>` for a number, and `~` for text that may
    /// be shortened to fit the screen.
    Table(std::string_view alignment, std::vector<std::string> titles);

    /// Control characters in the cells are escaped, so that a client's name cannot command the terminal.
    void add(std::vector<std::string> cells);
    [[nodiscard]] std::size_t size() const { return rows_.size() - 1; }
    /// Returns the titles and the first `count` rows, and then a line that says how many rows were left out.
    [[nodiscard]] std::vector<std::string> lines(std::size_t count, std::size_t screen_width) const;

  private:
    [[nodiscard]] std::vector<std::size_t> widths(std::size_t count, std::size_t screen_width) const;

    std::string_view alignment_;
    std::vector<std::vector<std::string>> rows_;
};

}  // namespace fulmar::cli
