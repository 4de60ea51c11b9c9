#include "tests/sim/site/disk.h"

#include <utility>

namespace fulmar::site::model {

Node* Disk::find(const std::string& path) {
    const auto found = nodes_.find(path);
    return found == nodes_.end() ? nullptr : &found->second;
}

std::string Disk::text_of(const std::string& path) {
    const Node* const node = find(path);
    return node != nullptr && !node->is_folder ? *node->file.content.bytes : "";
}

std::optional<Words> Disk::names_in(const std::string& path) {
    if (const Node* const node = find(path); node == nullptr || !node->is_folder) {
        return std::nullopt;
    }
    Words names;
    for (const auto& [each, node] : below(path)) {
        if (each.rfind('/') == path.size()) {
            names.push_back(each.substr(path.size() + 1));
        }
    }
    return names;
}

Disk::Range Disk::below(const std::string& path) {
    constexpr char kAfterSlash = '/' + 1;
    return {nodes_.lower_bound(path + '/'), nodes_.lower_bound(path + kAfterSlash)};
}

Node& Disk::put(const std::string& path, Node node) {
    const Node folder{.file = {{}, {.is_executable = true}}, .is_folder = true};
    std::size_t end = path.rfind('/');
    while (end > 0 && nodes_.try_emplace(path.substr(0, end), folder).second) {
        end = path.rfind('/', end - 1);
    }
    return nodes_[path] = std::move(node);
}

Node& Disk::put_synced(const std::string& path, std::string text) {
    return put(path, {.file = {Blob::of(std::move(text)), {}}, .is_synced = true, .is_listed = true});
}

void Disk::sync(const std::string& path) {
    nodes_.at(path).is_synced = true;
    for (auto& [each, node] : below(path)) {
        node.is_synced = node.is_listed = true;
    }
}

void Disk::rename(const std::string& from, const std::string& to) {
    erase(to);
    nodes_.emplace(to, nodes_.at(from)).first->second.is_listed = true;
    const auto inside = below(from);
    for (const auto& [each, node] : Nodes(inside.begin(), inside.end())) {
        nodes_[to + each.substr(from.size())] = node;
    }
    erase(from);
}

void Disk::erase(const std::string& path) {
    const auto inside = below(path);
    nodes_.erase(inside.begin(), inside.end());
    nodes_.erase(path);
}

void Disk::cut_power(bool loses_names) {
    erase("/run");
    std::erase_if(nodes_,
        [&](const auto& each) { return loses_names && !each.second.is_folder && !each.second.is_listed; });
    for (auto& [path, node] : nodes_) {
        if (!node.is_folder && !std::exchange(node.is_synced, true)) {
            node.file = {Blob::of(""), node.file.access};
            node.log.reset();
        }
        node.is_listed = true;
    }
}

}  // namespace fulmar::site::model
