/// Asks a cluster's leader how the service is, or else the member that knows most.
/// threads: one owner.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "apps/fulmar/cluster/member_line.h"
#include "apps/fulmar/sequencer/view.h"
#include "apps/watch/service/service_view.h"

namespace fulmar::cli {

using watch::ServiceView;

class ServiceWatch {
  public:
    /// `verb` has parsed the options, and outlives this.
    ServiceWatch(StatusOptions options, const CLI::App& verb) : options_(std::move(options)), verb_(verb) {}

    /// Silence is a verdict.  errors: a wrong option, a refused login, or a signal.
    [[nodiscard]] Result<ServiceView> look();
    /// Returns 0 if no member tells it.
    [[nodiscard]] Duration election_timeout();

  private:
    [[nodiscard]] CallResult<Done> open();
    [[nodiscard]] CallResult<ServiceView> ask();

    const StatusOptions options_;
    const CLI::App& verb_;
    std::unique_ptr<MemberLine> line_;
    watch::LocalMember local_;  // the one that --dir leads to
    watch::RateMeter rate_ = tool_rate_meter();
};

}  // namespace fulmar::cli
