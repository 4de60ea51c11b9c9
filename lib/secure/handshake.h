/// One end of one handshake: TLS, then a greeting from each end, then keys.
///
/// The client greets first. The server adds the keys before it greets, and the client after it is greeted. So
/// no link is up at one end that the other has refused. The server seals with the keys only when the client
/// has acknowledged the greeting, or has used them.
/// threads: the keeper.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "secure/link_table.h"
#include "secure/piece_stream.h"

namespace fulmar::secure {

class Handshake {
  public:
    /// What all handshakes of a driver use.
    struct Context {
        RunId run;
        Crypto& crypto;
        LinkTable& links;
        Posts& posts;
        Journal& journal;
    };
    struct Start {
        bool is_server = false;
        std::uint64_t number = 0;
        Place place;
        RunId run;  ///< of the other end, as it claims
        Cookie cookie{};
    };

    Handshake(Instant now, const Context& context, const Start& start, std::unique_ptr<TlsSession> tls);

    void receive(Instant now, const LinkPacket& piece);
    /// Sends the pieces that are due.
    void transmit(Instant now);
    /// A later answer from the same place has brought another cookie.
    void use_cookie(const Cookie& cookie) { start_.cookie = cookie; }

    [[nodiscard]] const Start& start() const { return start_; }
    [[nodiscard]] const PieceStream& stream() const { return stream_; }
    /// TLS is over. What is left is to deliver the last pieces.
    [[nodiscard]] bool is_finished() const { return tls_ == nullptr; }
    /// Returns the reason of a failure, once.
    [[nodiscard]] std::optional<Refusal> take_failure() { return std::exchange(failure_, std::nullopt); }
    /// Returns the number of keys that both ends have, once.
    [[nodiscard]] std::optional<std::uint32_t> take_confirmed();

  private:
    void advance(Instant now, Bytes bytes);
    void refuse(LinkRefusal reason);
    [[nodiscard]] std::optional<Refusal> converse(Instant now, const Certificate& peer);
    [[nodiscard]] Greeting new_greeting() const;
    [[nodiscard]] std::optional<LinkRefusal> add_keys(
        Instant now, const Certificate& peer, const Greeting& theirs);

    const Context& context_;
    Start start_;
    std::unique_ptr<TlsSession> tls_;
    PieceStream stream_;
    std::vector<std::byte> input_;
    Greeting own_;
    bool has_unconfirmed_keys_ = false;
    std::optional<Refusal> failure_;
};

}  // namespace fulmar::secure
