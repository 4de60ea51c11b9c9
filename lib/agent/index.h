/// Finds the conductor's objects by a key that several of them may share, so that a command does not search
/// through all that the driver holds.
///
/// Objects of one key come in the order in which they were added. So a key may contain an address without
/// making a run depend on addresses, as long as nobody calls all().
/// owner: the index owns nothing; an object is removed before it is destroyed.
/// threads: one owner.
#pragma once

#include <iterator>
#include <map>
#include <unordered_map>
#include <utility>

namespace fulmar::agent {

template <class Key, class Object>
class Index {
    using Entries = std::multimap<Key, Object*>;
    using Place = typename Entries::const_iterator;

  public:
    struct Iterator {
        Place place;

        Object* operator*() const { return place->second; }
        void operator++() { ++place; }
        bool operator==(const Iterator&) const = default;
    };
    /// Its iterators stay valid until the objects at which they stand are removed.
    struct Range {
        Place from;
        Place to;

        [[nodiscard]] Iterator begin() const { return {from}; }
        [[nodiscard]] Iterator end() const { return {to}; }
    };

    /// An object has one key. Adding it again gives it another.
    void add(Key key, Object& object) {
        remove(object);
        places_.emplace(&object, entries_.emplace(std::move(key), &object));
    }
    /// Does nothing if the object is not in the index.
    void remove(const Object& object) {
        if (const auto known = places_.find(&object); known != places_.end()) {
            entries_.erase(known->second);
            places_.erase(known);
        }
    }
    void clear() {
        entries_.clear();
        places_.clear();
    }

    [[nodiscard]] Range all() const { return {entries_.begin(), entries_.end()}; }
    [[nodiscard]] Range of(const Key& key) const {
        const auto [from, to] = entries_.equal_range(key);
        return {from, to};
    }

    // Each of these returns null if there is no such object.
    template <class Condition>
    [[nodiscard]] Object* oldest(const Key& key, Condition&& condition) const {
        for (Object* object : of(key)) {
            if (condition(*object)) {
                return object;
            }
        }
        return nullptr;
    }
    [[nodiscard]] Object* oldest(const Key& key) const {
        return oldest(key, [](const Object&) { return true; });
    }
    [[nodiscard]] Object* newest(const Key& key) const {
        const Range range = of(key);
        return range.from == range.to ? nullptr : std::prev(range.to)->second;
    }

  private:
    Entries entries_;
    std::unordered_map<const Object*, Place> places_;
};

}  // namespace fulmar::agent
