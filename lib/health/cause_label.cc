#include "health/cause_label.h"

#include <algorithm>
#include <vector>

#include "base/printable.h"

namespace fulmar::health {
namespace {

/// An exception's text may be long, and the place before it matters more.
constexpr std::size_t kFaultInLabelMax = 160;

std::string label_field(std::string_view text) {
    std::string field = base::printable(text);
    std::ranges::replace(field, '\t', ' ');
    return field + '\t';
}

}  // namespace

std::string label_of(const Cause& cause, std::size_t room) {
    std::vector<std::string> figures;
    for (const auto& [name, value] : cause.trouble.figures) {
        figures.push_back(
            label_field(name + "=" + (name == "fault" ? value.substr(0, kFaultInLabelMax) : value)));
    }
    std::ranges::stable_sort(figures, {}, &std::string::size);
    std::string label = "\t" + label_field(cause.stops ? "stops" : "endangers") +
                        label_field(row_of(cause.trouble.kind).name) + label_field(cause.trouble.subject);
    for (const std::string& figure : figures) {
        label += label.size() + figure.size() <= room ? figure : "";
    }
    return label.substr(0, room);
}

std::optional<Cause> cause_in_label(std::string_view label, std::optional<Duration> age) {
    std::vector<std::string_view> fields;
    for (std::size_t end = label.find('\t'); end != std::string_view::npos; end = label.find('\t')) {
        fields.push_back(label.substr(0, end));
        label.remove_prefix(end + 1);
    }
    constexpr std::size_t kFirstFigure = 4;
    if (fields.size() < kFirstFigure) {
        return std::nullopt;
    }
    Cause cause{.trouble = trouble_named(fields[2], fields[3]), .stops = fields[1] == "stops", .age = age};
    for (const std::string_view figure : std::span(fields).subspan(kFirstFigure)) {
        if (const std::size_t equals = figure.find('='); equals != std::string_view::npos) {
            cause.trouble.with(figure.substr(0, equals), figure.substr(equals + 1));
        }
    }
    return cause;
}

}  // namespace fulmar::health
