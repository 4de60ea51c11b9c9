/// The doorbells of a driver's directory, `<dir>/bells.dat`: who sleeps, and on what.
///
/// A thread that sleeps has a seat, which is one word here and a pipe in `<dir>/bells/`.
///
///     sleeper                                 writer
///     1. empty the pipe                       1. write
///     2. exchange the word: asleep            2. read the word by a read-modify-write
///     3. look for work once more              3. if asleep: write a byte to the pipe,
///     4. block until the pipe is readable        and then mark that sleep as over
///
/// Both steps 2 modify one word, so one of them comes first. If the writer's does, the sleeper acquires the
/// write and finds it in step 3. Otherwise the writer sees that it sleeps. The writer marks the word last, so
/// one that dies in between keeps no other writer from ringing. Each sleep has a number, so a late mark
/// cannot end a later sleep.
///
/// A writer skips step 2 if the seat is busy, or does not listen to what was written. It reads that without a
/// fence, so a seat that stops being busy or begins to listen keeps looking for kSettleTime.
///
/// No value in this file is used as an index or a length. A wrong one costs a wake-up, or delays one until
/// the sleeper's deadline.
/// threads: any.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/bytes.h"
#include "fulmar/time.h"

namespace fulmar::layout {

inline constexpr std::string_view kBellsFileName = "bells.dat";
inline constexpr std::string_view kPipesFolderName = "bells";

/// After this time every CPU sees a write whose writer has read an older word of listeners or a busy seat.
inline constexpr Duration kSettleTime = microseconds(20);

/// One seat's word.
class Doorbell {
  public:
    explicit Doorbell(std::byte* word) : word_(word) {}

    /// Sleeper, step 2. `sleep` differs from call to call.
    void announce(std::uint64_t sleep) const {
        // SYNC(doorbell.word): acquire; pairs with the release in ring().
        (void)word().exchange(sleep << kStateBits | kAsleep, std::memory_order_acquire);
    }
    // relaxed: neither publishes anything. As exchanges, they continue the writers' release sequences.
    void show_awake() const { (void)word().exchange(kAwake, std::memory_order_relaxed); }
    void show_busy() const { (void)word().exchange(kBusy, std::memory_order_relaxed); }

    /// Writer: calls write_to_pipe() if the seat is asleep.
    template <class Write>
    void ring(Write&& write_to_pipe) const {
        // relaxed: see kSettleTime.
        if (word().load(std::memory_order_relaxed) == kBusy) {
            return;
        }
        // SYNC(doorbell.word): release; pairs with the acquire in announce().
        std::uint64_t seen = word().fetch_add(0, std::memory_order_release);
        if ((seen & kStateMask) == kAsleep) {
            write_to_pipe();
            // relaxed: it only spares later writers their system call.
            (void)word().compare_exchange_strong(seen, kAwake, std::memory_order_relaxed);
        }
    }

  private:
    static constexpr std::uint64_t kBusy = 0;
    static constexpr std::uint64_t kAwake = 1;
    static constexpr std::uint64_t kAsleep = 2;
    static constexpr int kStateBits = 2;
    static constexpr std::uint64_t kStateMask = 3;

    [[nodiscard]] decltype(base::atomic_at<std::uint64_t>(nullptr, 0)) word() const {
        return base::atomic_at<std::uint64_t>(word_, 0);
    }

    std::byte* word_;
};

/// What a seat listens to, beside logs. Each has a word of listeners.
enum class Topic : std::uint8_t {
    kConductor,
    kSender,
    kReceiver,
    kResource,
    kEvents,     ///< the driver's events, for the near seats
    kFarEvents,  ///< the same, for the far seats
};
inline constexpr std::size_t kTopics = 6;

/// A view of the file.
class BellsFile {
  public:
    /// Only the near seats can listen to logs and to agents' topics. The far ones are for clients'
    /// conductors.
    static constexpr std::size_t kNearSeats = 64;
    static constexpr std::size_t kSeats = 2 * kNearSeats;
    static constexpr std::size_t kLength = 4096 + kSeats * base::kCacheLineBytes;

    /// `bytes` holds at least kLength bytes, which are zero at first.
    explicit BellsFile(std::byte* bytes) : bytes_(bytes) {}

    [[nodiscard]] Doorbell doorbell(std::size_t seat) const {
        return Doorbell(bytes_ + kDoorbells + seat * base::kCacheLineBytes);
    }
    [[nodiscard]] std::byte* listeners(Topic topic) const {
        return bytes_ + kListeners + static_cast<std::size_t>(topic) * sizeof(std::uint64_t);
    }

    /// A client that rings says so before each command. Two clients may share a word. The driver may then
    /// take one of them for silent, which only costs looks.
    void show_ringing(std::int64_t client_id) const {
        // relaxed: the command's release takes it along.
        base::store_relaxed(bytes_, ringing_word(client_id), client_id);
    }
    [[nodiscard]] bool is_ringing(std::int64_t client_id) const {
        return base::load_relaxed<std::int64_t>(bytes_, ringing_word(client_id)) == client_id;
    }

    /// The driver has a client that rings no bell. relaxed: the conductor rings everybody after a change.
    void show_silent_client(bool is_there) const {
        base::store_relaxed<std::uint64_t>(bytes_, kHasSilentClient, is_there ? 1 : 0);
    }
    [[nodiscard]] bool has_silent_client() const {
        return base::load_relaxed<std::uint64_t>(bytes_, kHasSilentClient) != 0;
    }

    /// Asks the conductor to look at every publisher's limit before it sleeps.
    void ask_for_room() const {
        // SYNC(bells.room): release; pairs with the acquire in take_room_request().
        (void)base::atomic_at<std::uint64_t>(bytes_, kRoomRequest).exchange(1, std::memory_order_release);
    }
    [[nodiscard]] bool take_room_request() const {
        const auto request = base::atomic_at<std::uint64_t>(bytes_, kRoomRequest);
        // SYNC(bells.room): acquire; pairs with the release in ask_for_room(). relaxed: zero says nothing.
        return request.load(std::memory_order_relaxed) != 0 &&
               request.exchange(0, std::memory_order_acquire) != 0;
    }

  private:
    static constexpr std::size_t kListeners = 0;
    static constexpr std::size_t kHasSilentClient = 56;
    static constexpr std::size_t kRoomRequest = 128;
    static constexpr std::size_t kRinging = 2048;
    static constexpr std::size_t kRingingWords = 256;
    static constexpr std::size_t kDoorbells = 4096;

    [[nodiscard]] static std::size_t ringing_word(std::int64_t client_id) {
        return kRinging + static_cast<std::uint64_t>(client_id) % kRingingWords * sizeof(std::int64_t);
    }

    std::byte* bytes_;
};

}  // namespace fulmar::layout
