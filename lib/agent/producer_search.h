/// Finds publications whose producers have claimed something while the sender did not look at them: those of
/// our own clients by their bell, the others in turn.
/// threads: the sender.  Bounds: memory is taken where publications are added.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "layout/bell.h"
#include "transport/network_publication.h"

namespace fulmar::agent {

class ProducerSearch {
  public:
    explicit ProducerSearch(layout::Bell bell) : bell_(bell) {}

    void add(transport::NetworkPublication& publication) {
        const Entry entry{&publication, publication.log().metadata(), 0};
        by_bit_[layout::Bell::bit_of(publication.registration_id())].push_back(entry);
        silent_.push_back(entry);
    }
    void remove(const transport::NetworkPublication& publication) {
        drop(by_bit_[layout::Bell::bit_of(publication.registration_id())], publication);
        drop(silent_, publication);
    }

    /// Calls found(publication) for each whose log has changed and whose bit was rung. Costs one load where
    /// nobody rang.
    template <class Found>
    void answer_bell(Found&& found) {
        for (std::uint64_t rung = bell_.answer(); rung != 0; rung &= rung - 1) {
            for (Entry& entry : by_bit_[static_cast<std::size_t>(std::countr_zero(rung))]) {
                if (!entry.rings && entry.publication->log().rings_bell()) {
                    entry.rings = true;
                    drop(silent_, *entry.publication);
                }
                look(entry, found);
            }
        }
    }
    /// The same for the next `count` of those whose producers need not ring.
    template <class Found>
    void look_around(std::size_t count, Found&& found) {
        for (count = std::min(count, silent_.size()); count > 0; --count) {
            next_ = next_ + 1 < silent_.size() ? next_ + 1 : 0;
            look(silent_[next_], found);
        }
    }

  private:
    struct Entry {
        transport::NetworkPublication* publication = nullptr;
        const std::byte* metadata = nullptr;
        std::uint64_t mark = 0;  ///< as of the last look
        bool rings = false;
    };

    static void drop(std::vector<Entry>& entries, const transport::NetworkPublication& publication) {
        std::erase_if(entries, [&](const Entry& entry) { return entry.publication == &publication; });
    }
    template <class Found>
    static void look(Entry& entry, Found&& found) {
        const std::uint64_t mark = layout::LogBuffer::claims_mark(entry.metadata);
        if (mark != entry.mark) {
            entry.mark = mark;
            found(*entry.publication);
        }
    }

    layout::Bell bell_;
    std::array<std::vector<Entry>, layout::Bell::kBits> by_bit_;  ///< all
    std::vector<Entry> silent_;                                   ///< those that are looked at in turn
    std::size_t next_ = 0;
};

}  // namespace fulmar::agent
