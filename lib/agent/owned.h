/// Owns objects that indexes point to, and destroys any of them in constant time. It cannot be iterated,
/// since its order depends on addresses.
/// threads: one owner.
#pragma once

#include <cstddef>
#include <memory>
#include <unordered_map>
#include <utility>

namespace fulmar::agent {

template <class Object>
class Owned {
  public:
    Object& add(Object value) {
        auto owner = std::make_unique<Object>(std::move(value));
        Object& object = *owner;
        objects_.emplace(&object, std::move(owner));
        return object;
    }
    void destroy(const Object& object) { objects_.erase(&object); }
    void clear() { objects_.clear(); }
    [[nodiscard]] std::size_t size() const { return objects_.size(); }

  private:
    std::unordered_map<const Object*, std::unique_ptr<Object>> objects_;
};

}  // namespace fulmar::agent
