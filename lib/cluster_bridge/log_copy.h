/// The stream from which a container reads the log. Each entry has its position in the log, since services
/// store positions. Its fields are as Aeron's consensus module would have written them.
/// threads: the member's thread.
#pragma once

#include <vector>

#include "client/requested.h"
#include "cluster_bridge/messages.h"
#include "cluster_bridge/options.h"
#include "cluster_member/layer.h"

namespace fulmar::bridge {

class LogCopy {
  public:
    LogCopy(const Options& options, const cluster::LayerPorts& member) : options_(options), member_(member) {}

    /// Ends the stream. A container changes its role only with a new one.
    void close();
    /// Opens the next stream, and orders the container to join it. Returns false until that is done.
    [[nodiscard]] bool open(std::int32_t role, ExclusivePublication& orders, Instant now);

    /// Appends the entry that ends at `end`, or padding if Aeron has no such entry. Returns false on back
    /// pressure.
    [[nodiscard]] bool append(Bytes entry, std::int64_t end);

    [[nodiscard]] const ExclusivePublication& stream() const { return *stream_; }
    [[nodiscard]] std::int64_t begin() const { return begin_; }
    /// The appVersion of the last term's event.
    [[nodiscard]] std::int32_t term_version() const { return term_version_; }

  private:
    [[nodiscard]] bool write(Bytes head, Bytes rest, std::int64_t end);

    const Options& options_;
    const cluster::LayerPorts& member_;
    client::Requested<ExclusivePublication> stream_;
    std::int64_t begin_ = 0;
    std::int32_t term_version_ = options_.app_version;
    Instant ask_at_{};
    std::vector<std::byte> head_;  // the part of an entry that is rewritten
    /// The event of a term with another major version waits for the term's next entry. A term without one is
    /// left out, because its version may have been a mistake that ends every container.
    std::vector<std::byte> deferred_;
    std::int64_t deferred_end_ = 0;
};

}  // namespace fulmar::bridge
