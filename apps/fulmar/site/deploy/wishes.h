/// Where a deploy learns what is wanted, and notes what it has learned: a site's folder, or one subfolder.
/// threads: one; blocks on files.  errors: kGeneric, one line.
#pragma once

#include "apps/fulmar/site/deploy/fleet.h"

namespace fulmar::site {

/// Without a site, nothing is noted.
class Wishes {
  public:
    Wishes(Site& site, Fleet& fleet) : site_(&site), folder_(site.folder()), fleet_(fleet) {}
    Wishes(Folder& subfolder, Fleet& fleet) : folder_(subfolder), fleet_(fleet) {}

    /// Sets what is wanted, and the machines that the deploy has to ask.
    [[nodiscard]] Status begin(Situation& now);
    /// Takes in what the machines know better: denials, the membership, and what is superseded.
    [[nodiscard]] Status learn(Situation& now);
    [[nodiscard]] Status note_restore(Situation& now, const std::optional<Restore>& restore);
    /// After the next commit, no deploy founds a cluster.
    void end_unfounded(Situation& now);
    /// Call it before a machine changes.
    [[nodiscard]] Status commit(const Situation& now);
    /// Notes which subfolders, machines and steps of a rotation are done.
    [[nodiscard]] Status finish(Situation& now, const Plan& rest);

    [[nodiscard]] Folder& folder() { return folder_; }
    [[nodiscard]] std::string copy_of(const std::string& part) const {
        return site_ != nullptr ? part + "/restored" : "restored";
    }

  private:
    [[nodiscard]] Status read(Situation& now);
    [[nodiscard]] Status read_copies(Wanted& wanted);
    void drop_copies();
    [[nodiscard]] Result<bool> learn_denials(Situation& now);
    [[nodiscard]] Result<bool> learn_membership(const Situation& now);
    void learn_founding(Situation& now);

    Site* site_ = nullptr;
    Folder& folder_;
    Fleet& fleet_;
};

}  // namespace fulmar::site
