/// The flags by which a replica or a gateway finds its cluster, its driver and its login.
/// threads: one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "drivers/client_runtime/own_flags.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/cluster_file/cluster_file.h"
#include "drivers/flags/flags.h"
#include "fulmar/sequencer.h"

namespace fulmar::drivers {

struct ConnectionFlags {
    std::optional<std::string> cluster{};
    std::optional<std::string> members{};
    std::optional<std::string> dir{};
    std::optional<std::string> channel{};
    std::optional<std::string> credentials_file{};
    /// The file that find() has used.
    std::optional<ClusterFile> file{};

    void add_to(Flags& command);
    /// For a program that parses its own flags. Returns the other words, which all those after `--` are.
    /// It takes the `further` ones too.  errors: a flag has no value, or `--help` is the only word.
    [[nodiscard]] Result<std::vector<std::string>> take_from(
        int argc, char** argv, std::vector<OwnFlag> further);

    /// Looks for the cluster file.  errors: it is faulty, or nothing names the members.
    [[nodiscard]] Status find();
    /// Sets what the flags say, and else what the file says.  errors: the login cannot be read.
    [[nodiscard]] Status apply(ClientOptions& driver, SequencerOptions& sequencer) const;
    [[nodiscard]] Sealing sealing() const { return Sealing::of(file ? &*file : nullptr); }
};

}  // namespace fulmar::drivers
