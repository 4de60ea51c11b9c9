/// The draws, the time and the outcome of one run. Generations and keys are really random, so nothing that
/// follows from them may reach the hash or a draw.
/// threads: one.
#pragma once

#include <cstdint>
#include <iterator>
#include <map>
#include <string>
#include <string_view>

#include "apps/fulmar/site/folder.h"
#include "base/prng.h"
#include "tests/sim/site/site_world.h"
#include "tests/sim/trace.h"

namespace fulmar::site::model {

/// Ends the process with the error of a call that no seed can make fail.
inline void must(const Status& done) {
    (void)done.value();
}

class Run {
  public:
    Run(std::uint64_t seed, bool verbose) : draws_(seed, 62), verbose_(verbose) {}

    [[nodiscard]] bool chance(double share) { return draws_.chance(share); }
    /// Returns a number from 0 to `most`.
    [[nodiscard]] int up_to(int most) { return static_cast<int>(draws_.between(0, most)); }
    [[nodiscard]] auto one_of(const auto& choices) {
        return *std::next(std::begin(choices), up_to(static_cast<int>(std::size(choices)) - 1));
    }
    /// Returns a number that it has not returned before.
    [[nodiscard]] int serial() { return ++serial_; }

    [[nodiscard]] int moment() const { return moment_; }
    void pass_moment() { ++moment_; }

    /// Adds an event to the hash. Only a verbose run shows `detail`, which may be random.
    void note(const std::string& event, const std::string& detail = "");
    /// Takes one of kSiteCountNames.
    void count(std::string_view name);
    /// Keeps the first failure.
    void require(bool holds, const std::string& otherwise);
    [[nodiscard]] bool has_failed() const { return !result_.failure.empty(); }
    [[nodiscard]] sim::RunResult result() const;

    /// Returns the name in a certificate, which it reads only once.
    [[nodiscard]] const std::string& subject_of(const Blob& certificate);

  private:
    base::Prng draws_;
    bool verbose_;
    int serial_ = 0;
    int moment_ = 0;
    sim::Trace trace_;
    sim::RunResult result_;
    std::map<std::string, std::string> subjects_;
};

}  // namespace fulmar::site::model
