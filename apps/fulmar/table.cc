#include "apps/fulmar/table.h"

#include <algorithm>
#include <cstdlib>
#include <fmt/format.h>
#include <numeric>
#include <span>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utility>

#include "base/printable.h"

namespace fulmar::cli {
namespace {

constexpr std::size_t kColumnGap = 2;

std::string cell_text(std::string_view text) {
    std::string cell = base::printable(text);
    std::ranges::replace(cell, '\t', ' ');
    return cell;
}

/// Counts bytes, which are never fewer than the columns that they take, and keeps UTF-8 characters whole.
std::string shortened(std::string_view text, std::size_t width) {
    if (text.size() <= width) {
        return std::string(text);
    }
    std::size_t end = width - std::min(width, std::size_t{2});
    while (end > 0 && (text[end] & 0xC0) == 0x80) {
        --end;
    }
    return std::string(text.substr(0, end)) + "..";
}

/// Breaks the text at blanks into lines.
void add_wrapped(
    std::vector<std::string>& lines, std::string_view text, std::size_t width, std::string_view indent) {
    const std::size_t room = width - std::min(width, indent.size());
    while (!text.empty()) {
        const std::size_t end =
            std::min(text.size(), text.size() <= room ? text.size() : text.rfind(' ', room));
        lines.push_back(std::string(indent) + std::string(text.substr(0, end)));
        text.remove_prefix(std::min(text.size(), end + 1));
    }
}

/// source: no-color.org
bool is_colour_wanted() {
    const auto variable = [](const char* name) {
        const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets the environment
        return std::string_view(value == nullptr ? "" : value);
    };
    return variable("NO_COLOR").empty() && variable("TERM") != "dumb";
}

}  // namespace

Screen Screen::of_output(bool is_redrawn) {
    winsize size{};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) {
        return {};
    }
    const std::size_t height = size.ws_row > 0 ? size.ws_row : 24;
    return {.width = size.ws_col > 0 ? size.ws_col : std::size_t{80},
        .height = is_redrawn ? height : Screen::kUnbounded,
        .has_colour = is_colour_wanted()};
}

std::vector<std::string> Screen::wrapped(std::string_view text, std::string_view style) const {
    std::vector<std::string> lines;
    add_wrapped(lines, cell_text(text), width, "");
    std::ranges::transform(lines, lines.begin(), [&](const std::string& each) { return line(each, style); });
    return lines;
}

std::string Screen::line(std::string_view text, std::string_view style) const {
    const std::string cut = shortened(text, width);
    return has_colour && !style.empty() ? fmt::format("\033[{}m{}\033[0m", style, cut) : cut;
}

std::string_view Screen::style_of(metrics::Severity severity) {
    switch (severity) {
        case metrics::Severity::kNone: break;
        case metrics::Severity::kNotice: return "2";
        case metrics::Severity::kWarning: return "33";
        case metrics::Severity::kCritical: return "1;31";
    }
    return "";
}

Table::Table(std::string_view alignment, std::vector<std::string> titles) : alignment_(alignment) {
    rows_.push_back({std::move(titles)});
}

void Table::add(std::vector<std::string> cells, metrics::Severity severity, std::string_view matter) {
    std::ranges::transform(cells, cells.begin(), cell_text);
    rows_.push_back({std::move(cells), severity, cell_text(matter)});
}

void Table::add_detail(std::string_view text) {
    rows_.back().detail = cell_text(text);
}

std::vector<std::size_t> Table::widths(const Screen& screen) const {
    constexpr std::size_t kShortest = 8;
    std::vector<std::size_t> widths(alignment_.size());
    for (const Row& row : std::span(rows_).first(std::min(rows_.size(), screen.height + 2))) {
        for (std::size_t column = 0; column < widths.size(); ++column) {
            widths[column] = std::max(widths[column], row.cells[column].size());
        }
    }
    const auto is_too_wide = [&] {
        std::size_t total = 0;
        for (const std::size_t width : widths) {
            total += width == 0 ? 0 : width + kColumnGap;
        }
        return total > screen.width + kColumnGap;
    };
    for (std::size_t column = 0; column < widths.size() && is_too_wide(); ++column) {
        widths[column] = alignment_[column] == '?' ? 0 : widths[column];
    }
    for (std::size_t most = std::ranges::max(widths); most >= kShortest && is_too_wide(); --most) {
        for (std::size_t column = 0; column < widths.size(); ++column) {
            widths[column] = alignment_[column] == '~' ? std::min(widths[column], most) : widths[column];
        }
    }
    return widths;
}

std::vector<std::string> Table::lines_of(
    const Row& row, const std::vector<std::size_t>& widths, std::size_t screen_width) const {
    std::string line;
    for (std::size_t column = 0; column < widths.size(); ++column) {
        if (const std::size_t width = widths[column]; width > 0) {
            const std::string cell = shortened(row.cells[column], width);
            const bool is_number = alignment_[column] == '>' || alignment_[column] == '?';
            line += is_number ? fmt::format("{:>{}}  ", cell, width) : fmt::format("{:<{}}  ", cell, width);
        }
    }
    const bool has_room = line.size() + row.matter.size() <= screen_width;
    line += has_room ? row.matter : "";
    std::vector<std::string> lines{line.erase(line.find_last_not_of(' ') + 1)};
    if (!has_room) {
        add_wrapped(lines, row.matter, screen_width, "    ");
    }
    add_wrapped(lines, row.detail, screen_width, "    ");
    return lines;
}

std::vector<std::string> Table::lines(const Screen& screen) const {
    const std::vector<std::size_t> width = widths(screen);
    std::vector<std::string> lines;
    for (std::size_t i = 0; i < rows_.size(); ++i) {
        const std::vector<std::string> of_row = lines_of(rows_[i], width, screen.width);
        const std::size_t rows_after = rows_.size() - i - 1;
        if (i > 1 && lines.size() + of_row.size() + (rows_after > 0 ? 1 : 0) > screen.height) {
            lines.push_back(
                screen.line(fmt::format("({} more; `fulmar top --once` prints all)", rows_after + 1)));
            break;
        }
        for (const std::string& line : of_row) {
            lines.push_back(screen.line(line, i == 0 ? "1" : Screen::style_of(rows_[i].severity)));
        }
    }
    return lines;
}

std::vector<std::string> stacked(
    std::vector<std::string> head, std::vector<Section> sections, const Screen& screen, bool may_close_up) {
    std::erase_if(sections,
        [](const Section& each) { return each.lines.empty() && (!each.table || each.table->size() == 0); });
    const auto rows_of = [&screen](const Section& section, std::size_t height) {
        return section.table ? section.table->lines({screen.width, height, screen.has_colour})
                             : std::vector<std::string>();
    };
    std::size_t room = screen.height;
    const auto take = [&room](std::size_t count) { room -= std::min(room, count); };
    take(head.size());
    std::vector<std::size_t> heights;
    for (const Section& section : sections) {
        take(section.lines.size());
        heights.push_back(rows_of(section, screen.height).size());
    }
    const auto needed = [&heights] {
        return std::accumulate(heights.begin(), heights.end(), std::size_t{0});
    };
    const std::size_t blanks = may_close_up ? room - std::min(room, needed()) : sections.size();
    take(std::min(blanks, sections.size()));
    while (needed() > room) {
        --*std::max_element(heights.rbegin(), heights.rend());
    }
    std::vector<std::string> lines = std::move(head);
    for (std::size_t i = 0; i < sections.size(); ++i) {
        if (i < blanks) {
            lines.emplace_back();
        }
        const std::vector<std::string> rows = rows_of(sections[i], heights[i]);
        lines.insert(lines.end(), rows.begin(), rows.end());
        lines.insert(lines.end(), sections[i].lines.begin(), sections[i].lines.end());
    }
    lines.resize(std::min(lines.size(), screen.height));
    return lines;
}

}  // namespace fulmar::cli
