/// What a subscription reads: an image, an IPC publication, or as a spy a network publication. Images belong
/// to the receiver agent, which is told of their readers; publications follow their readers themselves.
/// threads: the conductor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>
#include <variant>

#include "agent/conductor_services.h"
#include "agent/driver_state.h"

namespace fulmar::agent {

/// What clients see as the source of an image that did not come over a network. source: Aeron.
inline constexpr std::string_view kLocalSourceIdentity = "aeron:ipc";

/// The readers that an image has. Resting ones have no position that counts.
struct ImageReaders {
    std::size_t count = 0;
    std::int64_t slowest = std::numeric_limits<std::int64_t>::max();
    std::int64_t furthest = std::numeric_limits<std::int64_t>::min();
};

class SubscribedStream {
  public:
    explicit SubscribedStream(ImageState& image) : stream_(&image) {}
    explicit SubscribedStream(IpcPublicationState& publication) : stream_(&publication) {}
    explicit SubscribedStream(NetworkPublicationState& spied) : stream_(&spied) {}

    /// What clients are told of it.
    struct Description {
        std::int64_t id = 0;
        std::int32_t session_id = 0;
        std::int32_t stream_id = 0;
        std::string_view log_path;
        std::string_view source;
        const LinkPeer* peer = nullptr;
    };
    [[nodiscard]] Description describe() const;

    [[nodiscard]] bool is_image() const { return std::holds_alternative<ImageState*>(stream_); }
    [[nodiscard]] bool is_active() const;
    [[nodiscard]] const UntetheredTimeouts& untethered() const;
    /// A broadcast waits for no other client's spy, which would stop it for all its readers.
    [[nodiscard]] bool may_wait_for(std::int64_t client_id) const;

    // `readers` are an image's; of publications they are not looked at.

    /// Where a new reader starts: with the slowest, but nowhere that a reader's scribbled position could say.
    [[nodiscard]] std::int64_t join_position(const ImageReaders& readers) const;
    [[nodiscard]] std::int64_t newest_position() const;
    /// Whoever has not read beyond here keeps the sender to a last quarter of its window. source: Aeron.
    [[nodiscard]] std::int64_t lag_limit(const ImageReaders& readers) const;
    /// A closed network publication waits for a spy at this position, and keeps its session id taken
    /// meanwhile.
    [[nodiscard]] bool is_end_held_by(std::int64_t position) const;

    /// False: a publication has its maximum of readers; an image's is Image::kSubscribersMax. The counter
    /// must already hold the position it joins at.
    [[nodiscard]] bool add_reader(ConductorServices& services, const observe::Counter& position,
        std::optional<std::int64_t> group_tag) const;
    /// Its position counts for nothing until it is added again.
    void rest_reader(ConductorServices& services, const observe::Counter& position) const;
    void remove_reader(ConductorServices& services, const observe::Counter& position) const;

    /// Is equal for equal streams, and serves as their key in an Index.
    [[nodiscard]] const void* key() const {
        return std::visit([](const void* stream) { return stream; }, stream_);
    }
    bool operator==(const SubscribedStream&) const = default;

  private:
    std::variant<ImageState*, IpcPublicationState*, NetworkPublicationState*> stream_;
};

}  // namespace fulmar::agent
