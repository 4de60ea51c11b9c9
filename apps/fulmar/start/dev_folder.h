/// The folder `.fulmar` of a `fulmar dev`: its lock, its members' data, its login and its cluster file.
/// threads: one.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::cli {

class DevFolder {
  public:
    static constexpr const char* kLogin = "dev";

    /// Locks the folder, chooses free ports, and writes the files. `size` is the number of members; by
    /// default it is that of the last run, or 1.
    /// errors: another `fulmar dev` runs here, the folder is not this user's, or its data has another size.
    [[nodiscard]] static Result<std::unique_ptr<DevFolder>> open(std::optional<int> size, bool is_fresh);
    DevFolder(std::string path, int lock);
    /// Removes the drivers' directories. End their processes first.
    ~DevFolder();
    DevFolder(const DevFolder&) = delete;
    DevFolder& operator=(const DevFolder&) = delete;

    /// The folder stays locked while any process has this descriptor.
    [[nodiscard]] int lock() const { return lock_; }
    /// Whether it had the log of an earlier run.
    [[nodiscard]] bool had_data() const { return had_data_; }
    [[nodiscard]] int size() const { return size_; }

    [[nodiscard]] const std::string& path() const { return path_; }
    /// The cluster is named after the project's folder, if that has a valid name.
    [[nodiscard]] std::string cluster_name() const;
    [[nodiscard]] std::string cluster_file() const;
    [[nodiscard]] std::string login_file() const { return path_ + "/login"; }
    [[nodiscard]] std::string token_file() const { return path_ + "/token"; }
    [[nodiscard]] std::string data_of(int member) const { return path_ + "/member" + std::to_string(member); }
    /// The member's live page has the same address, over TCP.
    [[nodiscard]] std::string address_of(int member) const;
    /// The directory of the driver that replicas and gateways use.
    [[nodiscard]] const std::string& driver_dir() const { return driver_dir_; }
    [[nodiscard]] std::string driver_dir_of(int member) const {
        return driver_dir_ + "-" + std::to_string(member);
    }

  private:
    [[nodiscard]] Status take_lock() const;
    [[nodiscard]] Status choose_size(std::optional<int> wanted, bool is_fresh);
    [[nodiscard]] Status choose_ports();
    [[nodiscard]] Status write_files() const;
    void remove_driver_dirs() const;

    const std::string path_;
    const int lock_;
    std::string driver_dir_;  // It is empty until the folder is locked.
    bool had_data_ = false;
    int size_ = 1;
    int first_port_ = 0;
};

}  // namespace fulmar::cli
