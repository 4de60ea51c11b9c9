#include "apps/fulmar/table.h"

#include <algorithm>
#include <fmt/core.h>
#include <numeric>
#include <span>
#include <utility>

#include "apps/fulmar/message_text.h"

namespace fulmar::cli {

Table::Table(std::string_view alignment, std::vector<std::string> titles) : alignment_(alignment) {
    rows_.push_back(std::move(titles));
}

void Table::add(std::vector<std::string> cells) {
    for (std::string& cell : cells) {
        cell = printable(std::as_bytes(std::span(cell)));
    }
    rows_.push_back(std::move(cells));
}

std::vector<std::size_t> Table::widths(std::size_t count, std::size_t screen_width) const {
    constexpr std::size_t kShortest = 18;
    std::vector<std::size_t> widths(alignment_.size());
    for (const auto& row : std::span(rows_).first(count + 1)) {
        for (std::size_t column = 0; column < widths.size(); ++column) {
            widths[column] = std::max(widths[column], row[column].size());
        }
    }
    std::size_t total = std::accumulate(widths.begin(), widths.end(), 2 * (widths.size() - 1));
    for (std::size_t column = 0; column < widths.size() && total > screen_width; ++column) {
        if (alignment_[column] == '~' && widths[column] > kShortest) {
            const std::size_t less = std::min(widths[column] - kShortest, total - screen_width);
            widths[column] -= less;
            total -= less;
        }
    }
    return widths;
}

std::vector<std::string> Table::lines(std::size_t count, std::size_t screen_width) const {
    count = std::min(count, size());
    const std::vector<std::size_t> width = widths(count, screen_width);
    std::vector<std::string> lines;
    for (const auto& row : std::span(rows_).first(count + 1)) {
        std::string line;
        for (std::size_t column = 0; column < width.size(); ++column) {
            const std::string& whole = row[column];
            const std::string cell =
                whole.size() > width[column] ? whole.substr(0, width[column] - 2) + ".." : whole;
            line += alignment_[column] == '>' ? fmt::format("{:>{}}  ", cell, width[column])
                                              : fmt::format("{:<{}}  ", cell, width[column]);
        }
        lines.push_back(line.erase(line.find_last_not_of(' ') + 1));
    }
    if (count < size()) {
        lines.push_back(fmt::format("({} more; `fulmar top --once` prints all)", size() - count));
    }
    return lines;
}

}  // namespace fulmar::cli
