/// One copy of the site's folder, and the verbs and hand edits that change it.
/// threads: one.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "apps/fulmar/site/site.h"
#include "tests/sim/site/run.h"

namespace fulmar::site::model {

[[nodiscard]] inline Author desk_author() {
    return {"ann", "today"};
}

/// A copy of the object is a copy of the folder.
class Desk {
  public:
    /// Does what `fulmar init` does.
    Desk(Run& run, Description description);

    Folder folder;
    /// The denials that a verb has ended here.
    Denials ended;

    /// Returns site.toml, which lacks the hand edits of subfolders until the next verb.
    [[nodiscard]] Description described() const;
    [[nodiscard]] bool has_restored_logs() const;
    /// Runs a verb as the command line does, and returns whether it was accepted.
    bool change(const std::string& what, const std::function<Status(Site&)>& verb);
    /// `code` is the program's text.
    void put_build(std::uint32_t version, const std::string& code);
    /// Takes back the settings and builds with which no deploy could pass.
    void mend(const std::string& active_build);
    /// Call it when the subfolders are rendered.
    void check_rendering(const Description& site);

    // desk_draws.cc
    void draw_verb();
    void draw_build();
    void draw_denial();
    void draw_hand_edit();

  private:
    void set_key(const std::string& file, const std::string& key, const std::string& value);
    /// Also expects it in all later renderings.
    void edit(const std::string& file, const std::string& key, const std::string& value);
    void edit_all_hosts(const std::string& key, const std::string& value);

    // desk_draws.cc
    void draw_client();
    void draw_rotation();
    void draw_certificates();
    void edit_in_both_places(const std::string& file);

    Run* run_;
    std::map<std::pair<std::string, std::string>, std::string> edits_;  // by file and key
};

[[nodiscard]] std::string settings_file_of(const Member& member);
/// Returns a machine for a gateway or the backup.
[[nodiscard]] std::string draw_machine(Run& run);
[[nodiscard]] std::string address_of_host(int number);
[[nodiscard]] Member member_at(const std::string& address, bool has_port);

}  // namespace fulmar::site::model
