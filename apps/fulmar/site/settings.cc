#include "apps/fulmar/site/settings.h"

#include <algorithm>

namespace fulmar::site {

Words lines_of(const std::string& text) {
    Words lines;
    for (std::size_t at = 0; at < text.size(); at += lines.back().size() + 1) {
        lines.push_back(text.substr(at, text.find('\n', at) - at));
    }
    return lines;
}

bool contains(const Words& words, std::string_view word) {
    return std::ranges::find(words, word) != words.end();
}

bool is_within(std::string_view name, std::string_view table) {
    return name.starts_with(table) && (name.size() == table.size() || name[table.size()] == '.');
}

bool Settings::has(std::string_view name) const {
    return std::ranges::any_of(entries_, [&](const Entry& each) { return is_within(each.first, name); });
}

const Words& Settings::list(std::string_view name) const {
    static const Words none;
    const auto found = std::ranges::find(entries_, name, &Entry::first);
    return found == entries_.end() ? none : found->second;
}

std::string Settings::text(std::string_view name) const {
    const Words& values = list(name);
    return values.empty() ? "" : values.front();
}

Settings Settings::below(std::string_view table) const {
    Settings part;
    for (const auto& [name, values] : entries_) {
        if (name != table && is_within(name, table)) {
            part.entries_.emplace_back(name.substr(table.size() + 1), values);
        }
    }
    return part;
}

Words Settings::differences(const Settings& other) const {
    Words names;
    for (const Settings* side : {this, &other}) {
        for (const auto& [name, values] : *side) {
            if (list(name) != other.list(name) && !contains(names, name)) {
                names.push_back(name);
            }
        }
    }
    return names;
}

Words& Settings::at(std::string_view name) {
    const auto found = std::ranges::find(entries_, name, &Entry::first);
    return found != entries_.end() ? found->second : entries_.emplace_back(name, Words()).second;
}

void Settings::erase(std::string_view name) {
    std::erase_if(entries_, [&](const Entry& each) { return is_within(each.first, name); });
}

}  // namespace fulmar::site
