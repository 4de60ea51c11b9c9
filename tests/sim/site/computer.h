/// The model of a Machine. An interruption may strike between any two of its changes.
/// threads: one.  errors: as those of Machine.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "tests/sim/site/systemd.h"

namespace fulmar::site::model {

class Cluster;

class Computer final : public Machine {
  public:
    Computer(Run& run, Cluster& cluster, std::string address);

    const std::string name;
    Disk disk;
    Systemd systemd;
    bool is_on = true;
    bool is_gone = false;  ///< It never comes back.
    bool has_ssh = true;   ///< Its services run without it.
    bool has_other_release = false;
    bool is_full = false;
    bool was_damaged = false;
    /// It is asked before each change, and returns true if the step ends there.
    std::function<bool()> is_interrupted;
    int changes = 0;

    [[nodiscard]] bool answers() const { return is_on && has_ssh && !has_other_release; }
    void cut_power();
    void switch_on();
    /// Returns null if the member's directory has none.
    [[nodiscard]] Log* log();
    [[nodiscard]] Process* member() { return systemd.process_of(places().member_unit()); }
    [[nodiscard]] Generations generations();
    /// Returns the denials of each secure-dir, by its file `roles`.
    [[nodiscard]] std::map<std::string, Denials> denials();

    std::string identity() override { return name; }
    std::string programs_folder() override { return has_package_ ? "/usr/bin" : "/opt/fulmar/bin"; }
    Status locked(const std::string& /*cluster*/, const std::function<Status()>& work) override {
        return work();
    }
    std::optional<Words> names_in(const std::string& path) override { return disk.names_in(path); }
    std::optional<File> look_at(const std::string& path) override;
    std::string owner_of(const std::string& path) override;
    std::string read(const std::string& path) override { return disk.text_of(path); }
    Status write(const std::string& path, const std::string& bytes, const Access& access) override;
    Status write_like(const std::string& path, const std::string& bytes, const std::string& model) override;
    Status make_private_folder(const std::string& path) override;
    Status write_piece(const std::string& folder, const Piece& piece) override;
    Status give(const std::string& folder, const std::string& user) override;
    Status sync(const std::string& path) override;
    Status replace(const std::string& from, const std::string& to) override;
    Status remove(const std::string& path) override;
    Status add_user(const std::string& user) override;
    UnitState state_of(const std::string& unit) override { return systemd.state_of(unit); }
    Status control(Control what, const std::string& unit) override;
    Words resolve(const std::string& /*host*/) override { return {name}; }
    LongFrames probe_path(const std::string& /*ip_address*/) override { return LongFrames::kPass; }
    Readiness readiness_for(const Service& /*service*/) override { return {.needs_root = !has_iommu_}; }
    Status try_out(const Service& service) override;
    LogFacts log_in(const std::string& dir) override;
    std::string history_of_backup(const std::string& dir) override { return read(dir + kHistoryFile); }
    std::string rejection_of(const Service& /*service*/) override { return ""; }
    MemberFacts facts_of(const Service& service) override;
    std::optional<ClusterView> ask_leader(const Service& service) override;
    Status command(const Step& step) override;

  private:
    [[nodiscard]] Status begin_change();
    void check_holds_no_data(const std::string& path);

    Run& run_;
    Cluster& cluster_;
    bool has_package_;
    bool has_iommu_;
    std::set<std::string> users_;
};

}  // namespace fulmar::site::model
