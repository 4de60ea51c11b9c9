/// The subscription on which a client hears an archive or a cluster while it opens a session.
/// threads: the client's.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <utility>

#include "client/requested.h"
#include "config/channel_uri.h"
#include "fulmar/fragment_assembler.h"

namespace fulmar::connecting {

class ReplyStream {
  public:
    using OnMessage = std::function<void(std::span<const std::byte>)>;

    ReplyStream(config::ChannelUri channel, std::int32_t stream_id, OnMessage on_message)
        : channel_(std::move(channel)),
          stream_id_(stream_id),
          assembler_(OneMessage{std::move(on_message)}) {}

    /// The channel may be changed until the first call of await_subscription().
    [[nodiscard]] config::ChannelUri& channel() { return channel_; }
    [[nodiscard]] const config::ChannelUri& channel() const { return channel_; }
    /// Returns true once the driver has made the subscription. Everything below requires that.
    [[nodiscard]] Result<bool> await_subscription(Client& client) {
        return subscription_.await(client, channel_.text(), stream_id_);
    }
    [[nodiscard]] Subscription& subscription() const { return *subscription_; }

    /// Reads at most one fragment, because what follows the last reply belongs to the session.
    int poll() { return subscription_->controlled_poll(assembler_, 1); }
    [[nodiscard]] std::unique_ptr<Subscription> take() { return subscription_.take(); }

  private:
    struct OneMessage {
        OnMessage on_message;
        ControlledAction operator()(std::span<const std::byte> message, const Header&) const {
            on_message(message);
            return ControlledAction::kBreak;
        }
    };

    config::ChannelUri channel_;
    std::int32_t stream_id_;
    client::Requested<Subscription> subscription_;
    ControlledFragmentAssembler<OneMessage> assembler_;
};

}  // namespace fulmar::connecting
