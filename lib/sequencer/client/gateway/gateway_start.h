/// Finds the place in the log at which a gateway that has just opened begins to read.
///
/// By default the gateway reads from its own opening. If GatewayOptions has a `from` index or a bookmark,
/// this class asks a member for the place. With a bookmark it first asks whether the cluster has lost
/// anything that the bookmark covers. Gateway::survived() returns that answer.
/// threads: single-threaded.
/// errors: error() is permanent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "fulmar/sequencer.h"
#include "sequencer/client/locator.h"
#include "sequencer/client/question.h"
#include "sequencer/client/source_writer.h"

namespace fulmar::sequencer {

class GatewayStart {
  public:
    /// The visitor outlives this object.
    GatewayStart(cluster_client::Visitor& visitor, const GatewayOptions& options,
        const SourceWriter::Opening& opening);

    /// Returns true once the results are available, or error() is set.
    bool poll(Instant now);

    /// The first index to deliver. It is 0 if nothing is replayed.
    [[nodiscard]] std::uint64_t from() const { return from_; }
    /// The history, term and position at which the gateway begins to read the feed.
    [[nodiscard]] const Trace& trace() const { return trace_; }
    /// The last index before trace(). It is 0 if nothing is replayed, since no earlier message matters then.
    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] const std::optional<Gateway::Survived>& survived() const { return survived_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Describes what poll() is waiting for.
    [[nodiscard]] std::string step() const;

  private:
    void on_bookmark_checked(const cluster_client::VisitResult& result);
    void locate();

    cluster_client::Visitor& visitor_;
    const SourceWriter::Opening opening_;
    const Bookmark bookmark_;
    Question question_;
    std::optional<Locator> locator_;
    std::uint64_t from_;
    Trace trace_;
    std::uint64_t index_ = 0;
    std::optional<Gateway::Survived> survived_;
    std::optional<Ending> error_;
};

}  // namespace fulmar::sequencer
