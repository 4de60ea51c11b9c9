/// Finds where a gateway that has just opened begins to read, and what is left of the run in its bookmark. A
/// gateway without `from` and without a bookmark asks nobody.
/// threads: one.  errors: error() is permanent.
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
    /// The visitor outlives it.
    GatewayStart(cluster_client::Visitor& visitor, const GatewayOptions& options,
        const SourceWriter::Opening& opening);

    /// Returns true once the results are there, or an error.
    bool poll(Instant now);

    /// The first index to deliver. It is 0 if nothing is replayed.
    [[nodiscard]] std::uint64_t from() const { return from_; }
    /// Where the feed begins.
    [[nodiscard]] const Trace& trace() const { return trace_; }
    /// The last index before that. It is 0 if nothing is replayed, so that no earlier message matters.
    [[nodiscard]] std::uint64_t index() const { return index_; }
    [[nodiscard]] const std::optional<Gateway::Survived>& survived() const { return survived_; }
    [[nodiscard]] const std::optional<Ending>& error() const { return error_; }
    /// Describes what poll() is waiting for.
    [[nodiscard]] std::string step() const;

  private:
    void on_bookmark_checked(const cluster_client::VisitResult& result);
    /// Members of an older version know only the previous epoch.
    void check_bookmark_alone();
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
