#include "apps/fulmar/site/machine/fleets.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <poll.h>

#include "apps/fulmar/command.h"
#include "apps/fulmar/site/deploy/installer.h"
#include "apps/fulmar/site/machine/probes.h"
#include "apps/fulmar/site/machine/ssh_line.h"
#include "apps/fulmar/site/outcome.h"
#include "apps/fulmar/work_progress.h"
#include "drivers/memory_map/system_clock.h"

namespace fulmar::cli {
namespace {

using SurveyRequests = std::vector<std::pair<std::string, site::SurveyRequest>>;

void leave_if_interrupted() {
    if (stop_requested()) {
        throw DeployInterrupted{};
    }
}

std::uint64_t bytes_below(const std::filesystem::path& dir) {
    std::uint64_t sum = 0;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator each(dir, error), end; !error && each != end;
         each.increment(error)) {
        std::error_code is_no_file;
        const std::uint64_t length = each->file_size(is_no_file);
        sum += is_no_file ? 0 : length;
    }
    return sum;
}

/// All but the way to the machines.
class RealFleet : public site::Fleet {
  public:
    explicit RealFleet(DeployOutput& output) : output_(output) {}

    Status apply(const std::string& machine, const site::Step& step) final {
        leave_if_interrupted();
        FULMAR_TRY_VOID(deliver(machine, step));
        output_.note_done(machine, step);
        return Done{};
    }

    Result<site::LogFacts> read_copy(const site::Folder& folder, const std::string& path) final {
        return site::read_restored_log(folder.root() / path);
    }

    Status each_piece(const site::Folder& folder, const std::string& path,
        const std::function<Status(site::Piece)>& take) final {
        const std::string dir = folder.root() / path;
        const std::uint64_t total = bytes_below(dir);
        WorkProgress progress;
        std::string file;
        std::uint64_t end_of_file = 0;  // among the bytes of all files
        return site::each_piece_of(dir, [&](site::Piece piece) {
            end_of_file += std::exchange(file, piece.file) == piece.file ? 0 : piece.length;
            progress.show("sending the log", end_of_file - piece.length + piece.offset, total);
            return take(std::move(piece));
        });
    }

    site::Author author() final { return present_author(); }
    Instant now() final { return drivers::SystemClock().now(); }
    bool pause() final {
        constexpr double kSeconds = 0.3;
        (void)wait_seconds(kSeconds);
        leave_if_interrupted();
        return true;
    }

    void show(const site::Plan& plan) final { output_.show(plan); }
    void tell(const std::string& machine, const std::string& text) final {
        leave_if_interrupted();
        output_.tell(machine, text);
    }

  private:
    [[nodiscard]] virtual Status deliver(const std::string& machine, const site::Step& step) = 0;

    DeployOutput& output_;
};

class FleetOfOne final : public RealFleet {
  public:
    FleetOfOne(site::Machine& machine, DeployOutput& output) : RealFleet(output), machine_(machine) {}

    std::vector<Result<site::Survey>> survey(const SurveyRequests& requests) override {
        std::vector<Result<site::Survey>> surveys;
        for (const auto& each : requests) {
            leave_if_interrupted();
            surveys.push_back(site::survey(machine_, each.second));
        }
        leave_if_interrupted();
        return surveys;
    }

  private:
    Status deliver(const std::string& /*machine*/, const site::Step& step) override {
        return site::apply(machine_, step);
    }

    site::Machine& machine_;
};

class FleetOverSsh final : public RealFleet {
  public:
    using RealFleet::RealFleet;
    FleetOverSsh(const FleetOverSsh&) = delete;
    FleetOverSsh& operator=(const FleetOverSsh&) = delete;
    ~FleetOverSsh() override {
        for (auto& each : lines_) {
            each.second.hang_up();
        }
    }

    std::vector<Result<site::Survey>> survey(const SurveyRequests& requests) override {
        Questions questions;
        for (const auto& [machine, request] : requests) {
            questions.push_back({machine, {.survey = request}});
        }
        std::vector<Result<site::Survey>> surveys;
        for (Result<site::MachineAnswer>& answer : ask(std::move(questions))) {
            if (answer) {
                surveys.emplace_back(std::move(answer->survey).value_or(site::Survey{}));
            } else {
                surveys.emplace_back(Unexpected{answer.error()});
            }
        }
        return surveys;
    }

  private:
    /// Each machine occurs once.
    using Questions = std::vector<std::pair<std::string, site::MachineRequest>>;

    static constexpr std::size_t kAskedAtOnce = 32;
    /// Each line takes three descriptors, and a process often gets only 1,024.
    static constexpr std::size_t kIdleLinesMax = 200;
    static constexpr int kPollMs = 100;

    Status deliver(const std::string& machine, const site::Step& step) override {
        Questions questions;
        questions.push_back({machine, {.step = step}});
        FULMAR_TRY_VOID(std::move(ask(std::move(questions)).front()));
        return Done{};
    }

    std::vector<Result<site::MachineAnswer>> ask(Questions questions) {
        std::vector<Result<site::MachineAnswer>> answers(questions.size(), site::MachineAnswer{});
        std::map<std::size_t, site::SshLine*> asked;  // by the question's place
        for (std::size_t next = 0; next < questions.size() || !asked.empty();) {
            for (; next < questions.size() && asked.size() < kAskedAtOnce; ++next) {
                auto& [machine, request] = questions[next];
                asked[next] = &lines_.try_emplace(machine, machine).first->second;
                asked[next]->ask(std::move(request));
                close_surplus_line();
            }
            std::vector<pollfd> events;
            const std::size_t answered = std::erase_if(asked, [&](const auto& each) {
                auto answer = each.second->advance();
                if (!answer) {
                    each.second->add_events(events);
                    return false;
                }
                if (*answer && (*answer)->error) {
                    answers[each.first] =
                        fail((*answer)->lacks_space ? ErrorCode::kStorageSpace : ErrorCode::kGeneric,
                            *(*answer)->error);
                } else {
                    answers[each.first] = *std::move(answer);
                }
                return true;
            });
            (void)::poll(events.data(), events.size(), answered > 0 ? 0 : kPollMs);
            leave_if_interrupted();
        }
        return answers;
    }

    /// The line that has been idle for longest goes.
    void close_surplus_line() {
        std::vector<site::SshLine*> idle;
        for (auto& each : lines_) {
            if (each.second.is_idle()) {
                idle.push_back(&each.second);
            }
        }
        if (idle.size() > kIdleLinesMax) {
            std::ranges::min(idle, {}, &site::SshLine::asked_at)->close();
        }
    }

    std::map<std::string, site::SshLine> lines_;
};

}  // namespace

std::unique_ptr<site::Fleet> fleet_over_ssh(DeployOutput& output) {
    return std::make_unique<FleetOverSsh>(output);
}

std::unique_ptr<site::Fleet> fleet_of_one(site::Machine& machine, DeployOutput& output) {
    return std::make_unique<FleetOfOne>(machine, output);
}

}  // namespace fulmar::cli
