/// Chooses the objects whose life cycle the conductor checks in a call. It takes some in turn, so that a call
/// stays short, however many there are.
/// threads: one owner.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace fulmar::agent {

class Turns {
  public:
    /// Calls visit(index) for some, which may erase() that one. Each one's turn comes within kRound calls,
    /// unless that would take more than kAtMost visits in a call.
    template <class Object, class Visit>
    void take(const std::vector<Object>& objects, Visit&& visit) {
        const std::size_t due = std::clamp(objects.size() / kRound + 1, kAtLeast, kAtMost);
        for (std::size_t n = std::min(objects.size(), due); n > 0; --n) {
            next_ = next_ > 0 && next_ <= objects.size() ? next_ - 1 : objects.size() - 1;
            visit(next_);
        }
    }

    /// Erases the object that is being visited. The last one takes its place: turns go downwards, so that one
    /// has had its turn in this round or is new.
    template <class Object>
    static void erase(std::vector<Object>& objects, std::size_t index) {
        std::swap(objects[index], objects.back());
        objects.pop_back();
    }

  private:
    static constexpr std::size_t kAtLeast = 16;
    static constexpr std::size_t kAtMost = 64;
    static constexpr std::size_t kRound = 10;

    std::size_t next_ = 0;  ///< the last one that had its turn
};

}  // namespace fulmar::agent
