/// The hosts of one zone, as `fulmar cluster takeover` reaches them by ssh.
/// threads: one; blocks.  errors: kGeneric, one line.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/site/machine/ssh_line.h"

namespace fulmar::cli {

class ZoneHosts {
  public:
    struct Host {
        Host(std::string name, std::optional<int> member) : machine(std::move(name)), listed(member) {}

        std::string machine;
        std::optional<int> listed;  ///< the member that the cluster file has there
        site::SshLine line{machine};
        Result<site::ZoneHost> seen = fail(ErrorCode::kGeneric, "it does not answer");
    };

    ZoneHosts(std::string cluster, std::string zone) : cluster_(std::move(cluster)), zone_(std::move(zone)) {}

    void add(const std::string& machine, std::optional<int> member) { all_.emplace_back(machine, member); }
    /// Looks at all machines. It waits 2 s for the voters of another zone, and 10 s for its learners.
    /// The members in `left_out` do not count as near.  errors: no other host of the zone answers.
    [[nodiscard]] Status find(const std::vector<int>& left_out);
    /// Takes the step on these members' hosts side by side.  errors: that of the first host that has failed.
    [[nodiscard]] Status take(site::TakeoverStep step, const std::vector<int>& members);

    /// Puts what the hosts have last said into the view.
    void describe(operator_client::TakeoverView& view) const;
    [[nodiscard]] const std::list<Host>& all() const { return all_; }

  private:
    /// Returns null if no host of the zone has that member.
    [[nodiscard]] Host* near(int member) const;
    [[nodiscard]] bool is_far(int member) const;
    [[nodiscard]] Status ask(site::TakeoverStep step, std::vector<Host*> hosts,
        const std::function<bool(const Host&)>& is_awaited);
    [[nodiscard]] bool is_near(const Host& host) const;

    const std::string cluster_;
    const std::string zone_;
    std::list<Host> all_;
    std::vector<Host*> near_;  ///< those of the zone that answer, by id
};

}  // namespace fulmar::cli
