/// What the keeper and an agent's sealer tell each other.
/// threads: a mailbox has one writer and one reader. Its ring orders a letter's contents.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "port/endpoint.h"
#include "ring/slot_ring.h"
#include "secure/keys.h"

namespace fulmar::secure {

/// A remote address as one binding sees it.
struct Place {
    Side side = Side::kSender;
    std::uint64_t station = 0;
    port::Endpoint address;

    bool operator==(const Place&) const = default;
};

/// A datagram of a handshake.
struct Piece {
    Place place;
    std::vector<std::byte> bytes;
};

/// A run has answered there, and the sealer needs keys for it that are newer than `generation`.
struct Reach {
    Place place;
    RunId run;
    Cookie cookie{};
    std::uint64_t generation = 0;
};
/// The peer has these keys, so they may seal.
struct Confirm {
    std::uint32_t key_number = 0;
};
struct Refused {
    port::Endpoint address;
    Refusal refusal;
};
/// Plain packets come from there, and the mode lets them in.
struct TookPlain {
    port::Endpoint address;
};
using ToKeeper = std::variant<Piece, Reach, Confirm, Refused, TookPlain>;

/// The keys open packets from now on.
struct AddKeys {
    std::shared_ptr<LinkFacts> link;
    std::unique_ptr<Keys> keys;
};
/// A link ends with its last keys.
struct DropKeys {
    std::uint32_t key_number = 0;
};
struct Renew {
    RunId run;
};
using ToSealer = std::variant<Piece, AddKeys, Confirm, DropKeys, Renew>;

template <class Letter>
class Mailbox {
  public:
    Mailbox() = default;
    ~Mailbox() {
        while (take() != nullptr) {
        }
    }
    Mailbox(const Mailbox&) = delete;
    Mailbox& operator=(const Mailbox&) = delete;

    /// Set this before any letter is written.
    std::function<void()> wake_reader;

    /// The letter is lost if the box is full.
    void offer(Letter letter) {
        if (backlog_.empty() && ring_.depth() < kCapacity) {
            post(std::move(letter));
        }
    }
    /// The letter waits for flush() if the box is full.
    void post(Letter letter) {
        backlog_.push_back(std::make_unique<Letter>(std::move(letter)));
        flush();
    }
    void flush() {
        const std::size_t before = backlog_.size();
        while (!backlog_.empty() && ring_.try_push(backlog_.front().get())) {
            (void)backlog_.front().release();  // NOLINT(bugprone-unused-return-value): the ring has it
            backlog_.pop_front();
        }
        if (backlog_.size() != before && wake_reader) {
            wake_reader();
        }
    }
    [[nodiscard]] bool is_backlogged() const { return !backlog_.empty(); }

    [[nodiscard]] bool has_letters() const { return ring_.depth() > 0; }
    [[nodiscard]] std::unique_ptr<Letter> take() {
        Letter* letter = nullptr;
        return std::unique_ptr<Letter>(ring_.try_pop(letter) ? letter : nullptr);
    }

  private:
    static constexpr std::size_t kCapacity = 1024;

    ring::SpscSlotRing<Letter*> ring_{kCapacity};
    std::deque<std::unique_ptr<Letter>> backlog_;  ///< the writer's
};

/// Both directions between the keeper and one sealer.
struct Post {
    Mailbox<ToKeeper> to_keeper;
    Mailbox<ToSealer> to_sealer;
};
using Posts = std::array<Post, kSides.size()>;

}  // namespace fulmar::secure
