#include "apps/fulmar/site/generations.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <sstream>

#include "apps/fulmar/site/folder.h"
#include "apps/fulmar/site/forms.h"
#include "base/hex.h"

namespace fulmar::site {

Generations Generations::parse(const std::string& text) {
    Generations parsed;
    for (const std::string& line : lines_of(text)) {
        std::istringstream words(line);
        Generation each;
        words >> each.id >> each.digest >> each.time >> each.author;
        each.denials.assign(std::istream_iterator<std::string>(words), {});
        if (!each.id.empty() && base::is_lower_hex(each.id)) {
            parsed.list_.push_back(std::move(each));
        }
    }
    return parsed;
}

std::string Generations::text() const {
    std::string all = "# Each change of the site: its id, a digest, its time, its author, and its denials.\n";
    for (const Generation& each : list_) {
        all += fmt::format("{} {} {} {}", each.id, each.digest, each.time, each.author);
        for (const std::string& denial : each.denials) {
            all += " " + denial;
        }
        all += "\n";
    }
    return all;
}

bool Generations::has(const std::string& id) const {
    return std::ranges::find(list_, id, &Generation::id) != list_.end();
}

bool Generations::is_related_to(const Generations& other) const {
    return std::ranges::any_of(list_, [&](const Generation& each) { return other.has(each.id); });
}

Words Generations::denials_since(const Generations& other, char sign) const {
    Words peers;
    for (const Generation& each : list_) {
        for (const std::string& denial : each.denials) {
            if (denial.starts_with(sign) && !other.has(each.id)) {
                peers.push_back(denial.substr(1));
            }
        }
    }
    return peers;
}

bool Generations::supersede(const Generations& other, const std::string& id) {
    if (!other.has(id) || has(id)) {
        return false;
    }
    std::vector<Generation> foreign(
        other.list_.begin(), std::ranges::find(other.list_, id, &Generation::id) + 1);
    std::erase_if(foreign, [this](const Generation& each) { return has(each.id); });
    // These changes are overruled, so they no longer end a denial.
    for (Generation& each : foreign) {
        each.denials.clear();
    }
    list_.insert(list_.end() - (empty() ? 0 : 1), foreign.begin(), foreign.end());
    return true;
}

std::string released_id_in(const std::string& settings) {
    constexpr std::size_t kIdDigits = 8;
    const std::string line = settings.substr(0, settings.find('\n'));
    if (settings.empty() || line.find(kRenderedHead) != std::string::npos) {
        return "";
    }
    const std::string id = line.substr(line.find('(') + 1, kIdDigits);
    const bool is_released = line.find(kReleasedHead) != std::string::npos && base::is_lower_hex(id);
    return is_released ? id : hash_of(line).substr(0, kIdDigits);
}

}  // namespace fulmar::site
