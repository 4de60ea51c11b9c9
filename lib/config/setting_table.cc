#include "config/setting_table.h"

#include <algorithm>

#include "base/assert.h"
#include "config/text.h"

namespace fulmar::config {
namespace {

/// Ignores the case, and takes `.` and `_` for one letter.
bool is_same_property(std::string_view one, std::string_view other) {
    const auto fold = [](char each) {
        return each == '.' ? '_' : each >= 'A' && each <= 'Z' ? each + ('a' - 'A') : each;
    };
    return !one.empty() && std::ranges::equal(one, other, {}, fold, fold);
}

std::string joined(const std::vector<std::string>& items) {
    std::string out;
    for (const std::string& item : items) {
        out += (out.empty() ? "" : " ") + item;
    }
    return out;
}

}  // namespace

SettingRow& SettingTable::start_row(SettingNames names, std::string_view doc, std::string limits) {
    FULMAR_ASSERT(find(names.name) == nullptr, "two settings have one name");
    SettingRow& row = rows_.emplace_back();
    row.names = names;
    row.doc = doc;
    row.limits = std::move(limits);
    return row;
}

SettingRow& SettingTable::add_list(
    SettingNames names, std::vector<std::string>& where, std::string_view doc) {
    const auto append = [&where](std::string_view text) -> Status {
        where.emplace_back(text);
        return Done{};
    };
    return add_custom(
        names, append, [&where] { return joined(where); }, doc)
        .becomes_list([&where] { where.clear(); });
}

SettingRow& SettingTable::add_custom(SettingNames names, std::function<Status(std::string_view)> set,
    std::function<std::string()> show, std::string_view doc) {
    SettingRow& row = start_row(names, doc, {});
    row.set = std::move(set);
    row.show = std::move(show);
    row.default_text = row.show();
    return row;
}

const SettingRow* SettingTable::find(std::string_view name) const {
    const auto found = std::find_if(rows_.begin(), rows_.end(), [name](const SettingRow& row) {
        return row.names.name == name || (!name.empty() && row.names.alias == name);
    });
    return found == rows_.end() ? nullptr : &*found;
}

const SettingRow* SettingTable::find_property(std::string_view property) const {
    const auto found = std::ranges::find_if(rows_, [property](const SettingRow& row) {
        return is_same_property(row.names.property, property) ||
               is_same_property(row.names.c_property, property);
    });
    return found == rows_.end() ? nullptr : &*found;
}

}  // namespace fulmar::config
