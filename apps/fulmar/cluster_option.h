/// `--cluster`: a cluster file fills in the options by which a verb reaches the members or a driver.
/// threads: one.
#pragma once

#include <CLI/CLI.hpp>
#include <string_view>

#include "drivers/cluster_file/cluster_file.h"

namespace fulmar::cli {

/// Gives the option to each verb below `app` that has `--members` or `--dir`. Call it when all verbs are
/// there.
void add_cluster_options(CLI::App& app);

/// The file that the running verb uses, or null.
[[nodiscard]] const drivers::ClusterFile* cluster_in_use();

/// Whether `--cluster` has named that file. Otherwise another command finds it by itself.
[[nodiscard]] bool is_cluster_named();

/// Names that cluster on standard error, if `verb` changes something. `verb` is such as `cluster transfer`.
void announce_cluster(std::string_view verb);

}  // namespace fulmar::cli
