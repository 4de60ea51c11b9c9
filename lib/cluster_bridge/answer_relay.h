/// Passes a service's answers to its clients. They all come on one stream, so waiting for one client makes
/// the service wait.
/// threads: the member's thread.
#pragma once

#include <memory>

#include "cluster/session_table.h"
#include "cluster_bridge/inlet.h"
#include "cluster_bridge/options.h"
#include "cluster_member/layer.h"

namespace fulmar::bridge {

class AnswerRelay {
  public:
    AnswerRelay(const Options& options, const cluster::LayerPorts& member)
        : options_(options), member_(member) {}
    ~AnswerRelay() { member_.client.cancel(request_); }
    AnswerRelay(const AnswerRelay&) = delete;
    AnswerRelay& operator=(const AnswerRelay&) = delete;

    /// Returns false until the stream is there.
    [[nodiscard]] Result<bool> open();
    /// is_early: the member is about to serve, so answers stay in the stream.
    int poll(Instant now, bool is_early);

    /// The last poll() has taken all that was there before it.
    [[nodiscard]] bool is_read() const { return inlet_.is_read(); }
    /// Answers stay in the stream for a slow client's sake.
    [[nodiscard]] bool is_holding() const { return awaited_ != 0; }
    /// Returns that client's session when the wait has become long, or else 0.
    [[nodiscard]] cluster::SessionId awaited_session(Instant now) const;

  private:
    [[nodiscard]] bool take(Bytes answer);

    const Options& options_;
    const cluster::LayerPorts& member_;
    Instant now_;
    bool is_early_ = false;
    Inlet inlet_{[this](Bytes answer) { return !is_early_ && take(answer); }};
    std::int64_t request_ = -1;
    std::unique_ptr<Publication> stream_;
    cluster::SessionId awaited_ = 0;
    Instant holds_since_;
};

}  // namespace fulmar::bridge
