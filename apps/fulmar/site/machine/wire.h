/// The messages between a deploy and `fulmar site machine`. Each is one line of JSON, in whose strings each
/// character stands for one byte. The contents of a request's files and pieces follow its line as they are.
/// An empty line is a sign of life.
/// threads: pure functions, except that read_request() blocks.  errors: kGeneric, one line.
#pragma once

#include <cstddef>
#include <cstdio>
#include <optional>
#include <string>

#include "apps/fulmar/site/deploy/step.h"
#include "apps/fulmar/site/machine/zone_host.h"

namespace fulmar::site {

/// Raise it whenever a field of a message, or the meaning of one, changes. A new std::optional needs no new
/// number, since each side takes a missing field for an empty one.
inline constexpr int kMachineProtocol = 1;
inline constexpr std::size_t kLongestWireLine = std::size_t{16} << 20;

/// The machine sends it first.
struct MachineGreeting {
    int site_protocol = kMachineProtocol;
    std::string version{};
};

/// It has one of the three.
struct MachineRequest {
    std::optional<SurveyRequest> survey{};
    std::optional<Step> step{};
    std::optional<TakeoverStep> takeover{};
};

struct MachineAnswer {
    std::optional<std::string> error{};
    std::optional<Survey> survey{};
    bool lacks_space = false;  ///< The error is of that kind.
    std::optional<ZoneHost> host{};
};

[[nodiscard]] MachineGreeting own_greeting();

[[nodiscard]] std::string to_wire(MachineGreeting greeting);
[[nodiscard]] std::string to_wire(MachineRequest request);
[[nodiscard]] std::string to_wire(MachineAnswer answer);

/// These return nothing for any other line. They make the machine's texts printable.
[[nodiscard]] std::optional<MachineGreeting> greeting_in(const std::string& line);
[[nodiscard]] std::optional<MachineAnswer> answer_in(const std::string& line);

/// Returns nothing at the end of the input.  errors: the request is malformed or incomplete.
[[nodiscard]] Result<std::optional<MachineRequest>> read_request(std::FILE* input);

}  // namespace fulmar::site
