/// Seals and opens the datagrams of one agent, on all ports.
///
/// A binding either dials or answers. One that dials asks each address who is there, gets the link to that
/// run, and returns the answer's cookie under the link's keys. One that answers knows an address only from
/// such a proof. sealer.cc has what each packet passes, and sealer_paths.cc has the rest.
/// threads: that agent.  bounds: kPathsMax for a binding, and kHeldMax packets that wait for links. Only a
/// new path, new keys, a handshake or a refusal allocates.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/owning_process.h"
#include "base/statistic.h"
#include "secure/cookies.h"
#include "secure/journal.h"
#include "secure/mail.h"
#include "secure/options.h"
#include "secure/station.h"

namespace fulmar::secure {

class Sealer {
  public:
    static constexpr std::size_t kPathsMax = 16'384;
    static constexpr std::size_t kHeldMax = 1024;
    static constexpr std::size_t kHeldBytesMax = 64;  ///< of each
    /// So many plain datagrams get an answer in a tenth of a second, because their source may be forged.
    static constexpr int kPlainAnswersMax = 16;

    Sealer(Side side, const LinkOptions& options, const RunId& run, Cookies cookies, Post& post,
        Journal& journal);

    void add(Station& station, port::PacketQueue& queue);
    void remove(Station& station);

    /// Call this after receiving packets and before opening them. Their keys are then known.
    void poll(Instant now) {
        if (has_letters() || now >= next_sweep_) [[unlikely]] {
            do_chores(now);
        }
    }
    [[nodiscard]] bool has_letters() const { return post_.to_sealer.has_letters(); }

    /// Returns the packet that is to go in its place, with a length of 0 if there is none. `out` has room for
    /// the packet and kSealingBytes.
    [[nodiscard]] port::TxPacket seal(
        Instant now, Station& station, const port::TxPacket& packet, std::byte* out);
    /// Returns false unless the packet is for the agent. Its bytes are then in `out`, and it has its peer.
    [[nodiscard]] bool open(Instant now, Station& station, port::RxPacket& packet, std::byte* out);

    /// Call this while no packet waits. The ciphers that were used last get ready for their next packets.
    void prepare() {
        if (Keys::Outgoing* key = std::exchange(last_sealed_, nullptr)) {
            key->cipher->expect(true, key->counter);
        }
        if (Keys::Incoming* key = std::exchange(last_opened_, nullptr)) {
            key->cipher->expect(false, key->window.highest() + 1);
        }
    }

    /// Counts a refusal, and has some of them logged. The agent calls it too.
    void refuse(Instant now, LinkRefusal reason, const port::Endpoint& address,
        const LinkPeer* peer = nullptr, std::string_view detail = {});
    /// threads: any.
    [[nodiscard]] std::uint64_t plain_packets() const { return base::read_count(plain_packets_); }

  private:
    /// A setup or a status message that waits for its path.
    struct Held {
        std::uint64_t station = 0;
        port::Endpoint address;
        Instant since;
        std::size_t length = 0;
        std::array<std::byte, kHeldBytesMax> bytes{};
    };
    /// A dialled path whose peer says nothing for so long is in doubt.
    static constexpr Duration kSilence = seconds(1);

    // sealer.cc
    [[nodiscard]] std::size_t seal_with(Keys& keys, Side to, std::uint32_t flags, const Station& station,
        const port::Endpoint& address, Bytes plain, std::byte* out);
    [[nodiscard]] bool open_sealed(Instant now, Station& station, port::RxPacket& packet, std::byte* out);
    [[nodiscard]] bool take_plain(Instant now, Station& station, port::RxPacket& packet, std::byte* out);
    [[nodiscard]] bool may_answer_plain(Instant now);
    [[nodiscard]] Keys* find_keys(std::uint32_t number);
    void do_chores(Instant now);
    void read(Instant now, Piece& piece);
    void read(Instant now, AddKeys& added);
    void read(Instant now, Confirm& confirmed);
    void read(Instant now, DropKeys& dropped);
    void read(Instant now, Renew& renew);
    void confirm(Instant now, Keys& keys);

    // sealer_paths.cc
    [[nodiscard]] port::TxPacket send_without_keys(
        Instant now, Station& station, const port::TxPacket& packet);
    void ask(Instant now, Station& station, const port::Endpoint& address, Path& path);
    void on_link_packet(Instant now, Station& station, const port::RxPacket& packet);
    void on_answer(Instant now, Station& station, const port::Endpoint& source, const LinkPacket& answer);
    void on_unknown_key(Instant now, Station& station, const port::Endpoint& source, std::uint64_t number);
    void on_signal(
        Instant now, Station& station, const port::Endpoint& source, Keys& keys, Side side, Bytes bytes);
    void on_proof(Instant now, Station& station, const port::Endpoint& source, Keys& keys, Side side);
    void challenge(Instant now, Station& station, const port::RxPacket& packet, Keys& keys, Side side);
    [[nodiscard]] bool admits(const Station& station, const LinkFacts& link) const;
    void refuse_peer(Instant now, const Station& station, const port::Endpoint& source, const LinkPeer* peer);
    void join(
        Instant now, Station& station, const port::Endpoint& address, Path& path, const Path::Answer& answer);
    void join_awaiting(Instant now);
    void send_held(Instant now, Station& station, const port::Endpoint& address);
    void signal(Instant now, Station& station, const port::Endpoint& address, Keys& keys, Side side,
        const Signal& signal);
    static void send(Instant now, Station& station, const port::Endpoint& address, Bytes bytes);
    static void send(Instant now, Station& station, const port::Endpoint& address, const LinkPacket& packet);
    /// Returns null unless the link has keys that seal.
    [[nodiscard]] std::shared_ptr<Link> find_link(const RunId& run) const;
    void sweep(Instant now);

    const Side side_;
    const LinkOptions options_;
    const RunId run_;
    const base::OwningProcess owner_;
    Cookies cookies_;
    Post& post_;
    Journal& journal_;

    std::unordered_map<std::uint32_t, std::unique_ptr<Keys>> keys_;  ///< by their own number
    Keys* recent_keys_ = nullptr;
    Keys::Outgoing* last_sealed_ = nullptr;
    Keys::Incoming* last_opened_ = nullptr;
    std::map<RunId, std::shared_ptr<Link>> links_;
    std::map<std::uint64_t, Station*> stations_;
    std::uint64_t last_station_ = 0;
    std::vector<Place> awaiting_;  ///< paths that have an awaited answer
    std::deque<Held> held_;

    Instant next_sweep_;
    std::uint64_t swept_ = 0;  ///< the last station of an unfinished sweep
    std::array<Instant, layout::kLinkRefusalCount> next_telling_{};
    Instant next_plain_telling_;
    Instant next_plain_answers_;
    int plain_answers_left_ = 0;
    std::uint64_t plain_packets_ = 0;
};

}  // namespace fulmar::secure
