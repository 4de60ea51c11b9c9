#include "perf/e2e/deployed.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fstream>
#include <nlohmann/json.hpp>
#include <unistd.h>
#include <utility>

#include "base/printable.h"
#include "client/link_state.h"
#include "cluster_client/endpoints.h"
#include "config/advice.h"
#include "config/text.h"
#include "drivers/client_runtime/linked_driver.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/cluster_file/cluster_file.h"
#include "drivers/secret_file/credentials.h"
#include "drivers/secure_dir/secure_folder.h"
#include "perf/e2e/deployed_page.h"
#include "perf/e2e/operator_tool.h"
#include "perf/e2e/report.h"
#include "perf/e2e/sequencer.h"
#include "perf/e2e/sequencer_ping.h"

namespace fulmar::perf {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

/// A terminal that is gone must not keep the names from being retired, so nothing here throws.
void write_line(std::FILE* to, const std::string& line) {
    (void)std::fputs((line + "\n").c_str(), to);
    (void)std::fflush(to);
}

void say(const std::string& line) {
    write_line(stderr, "fulmar-perf: " + line);
}

std::string rate_line(const Json& figures) {
    const Json& offered = figures["rate_target"];
    const auto at = [&](const char* key) { return time_text(figures["rtt_ns"][key]); };
    return fmt::format("{}: {:.0f}/s answered, {} lost; p50 {}, p99 {}, p99.9 {}, p99.99 {}, longest {}",
        offered.is_number() ? fmt::format("{:.0f}/s offered", offered.get<double>())
                            : figures["in_flight"].dump() + " at a time",
        figures["rate_msgs_per_s"].get<double>(), figures["lost"].dump(), at("p50"), at("p99"), at("p999"),
        at("p9999"), at("max"));
}

bool is_there(const fs::path& path) {
    std::error_code unknown;
    return fs::exists(path, unknown);
}

/// Returns the file with which the gateway and the application write. A site's folder has one for them.
Result<drivers::ClusterFile> writers_file(const drivers::ClusterFile& named) {
    const fs::path own =
        fs::path(named.path).parent_path() / kGuestApplication / "etc" / named.name / kGuestApplication;
    FULMAR_TRY(file, is_there(own.string() + ".toml") ? drivers::read_cluster_file(own.string() + ".toml")
                                                      : Result(named));
    // A gateway's file leaves that to its driver's settings.
    if (const fs::path secure = fs::path(file.path).replace_extension(".secure");
        file.secure_dir.empty() && is_there(secure)) {
        file.secure_dir = secure;
        file.secure = named.secure;
        // The tool needs it too, if no driver runs.
        // NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread so far
        (void)::setenv("FULMAR_SECURE_DIR", secure.c_str(), 0);
    }
    return file;
}

class Deployed {
  public:
    Deployed(
        Options options, ClusterOptions cluster, const DeployedOptions& deployed, drivers::ClusterFile named)
        : options_(std::move(options)),
          cluster_(std::move(cluster)),
          deployed_(deployed),
          named_(std::move(named)),
          tool_(deployed.program, deployed.admin.empty() ? named_.path : deployed.admin) {}

    /// Checks all that it can before anything enters the log.
    [[nodiscard]] Status prepare();
    /// Returns whether all messages came back.
    [[nodiscard]] Result<bool> measure();
    [[nodiscard]] Status retire() const { return to_retire_.empty() ? Done{} : tool_.retire(to_retire_); }
    [[nodiscard]] Status leave_report(bool is_well);

  private:
    [[nodiscard]] bool has_gateway() const { return deployed_.role != "application"; }
    [[nodiscard]] bool has_application() const { return deployed_.role != "gateway"; }
    [[nodiscard]] Status choose_driver();
    [[nodiscard]] Status check_names() const;
    [[nodiscard]] Status start(SequencerPing& ping);
    [[nodiscard]] Unexpected<Error> not_admitted(const std::string& why) const;
    [[nodiscard]] std::vector<std::string> machines() const;

    Options options_;
    ClusterOptions cluster_;
    const DeployedOptions& deployed_;
    const drivers::ClusterFile named_;
    const OperatorTool tool_;
    drivers::Sealing sealing_;
    SequencerOptions sequencer_;
    std::vector<std::string> to_retire_;  // A run that does not start must leave another's names alone.
    Json results_{{"test", "deployed sequencer"}, {"measurements", Json::array()}};
};

Unexpected<Error> Deployed::not_admitted(const std::string& why) const {
    const fs::path folder = fs::path(named_.path).parent_path();
    const bool is_site = is_there(folder / "deploy");
    const std::string commands = fmt::format("`fulmar site gateway {} {} --application && {}`",
        is_site ? config::shell_word(folder.string()) : "SITE", kGuestApplication,
        is_site ? config::shell_word((folder / "deploy").string()) : "SITE/deploy");
    return fail(ErrorCode::kGeneric, fmt::format("{}; to admit '{}', run {}{}", why, kGuestApplication,
                                         commands, is_site ? "" : " in a deployment of `fulmar init`"));
}

Status Deployed::choose_driver() {
    FULMAR_TRY(file, writers_file(named_));
    sealing_ = drivers::Sealing::of(&file);
    if (options_.ports.empty() && !file.port.empty() && options_.dir.empty()) {
        options_.ports = {file.port};
    }
    options_.cpu = options_.cpu >= 0 ? options_.cpu : config::parse_int32(file.cpu).value_or(-1);
    const bool may_attach = !options_.inline_driver && options_.ports.empty() && options_.settings.empty();
    if (options_.dir.empty() && may_attach && !file.driver_dir.empty() &&
        drivers::probe_driver(file.driver_dir)) {
        options_.dir = file.driver_dir;
    }
    options_.inline_driver = options_.dir.empty();
    if (options_.inline_driver) {
        options_.ports.resize(std::max<std::size_t>(options_.ports.size(), 1), "udp");
        sealing_.add_to(options_.settings);
    }
    if (options_.inline_driver && !sealing_.dir.empty()) {
        FULMAR_TRY(folder, drivers::read_secure_folder(sealing_.dir));
        const LinkRole role = folder.roles.judge(folder.credentials->own()).value();
        if (role == LinkRole::kOperator || role == LinkRole::kReader) {
            return not_admitted(
                fmt::format("{} has the role {}, which may not write", file.path, link_role_name(role)));
        }
    }
    cluster_.ingress = sequencer_.members = file.members;
    if (!file.credentials_file.empty()) {
        FULMAR_TRY(credentials, drivers::read_credentials(file.credentials_file));
        sequencer_.credentials = std::move(credentials);
    }
    return Done{};
}

Status Deployed::check_names() const {
    FULMAR_TRY(names, tool_.names());
    const bool has_own = names.applications.erase(kGuestApplication) > 0;
    if (!names.applications.empty() && !deployed_.allows_others) {
        return fail(ErrorCode::kGeneric,
            base::printable(fmt::format(
                "the cluster has other applications ({}), which the load would slow down: measure "
                "a cluster without them, or add --beside-others",
                fmt::join(names.applications, ", "))));
    }
    const bool is_served = names.running.contains(kGuestApplication);
    if ((has_application() && is_served) || (has_gateway() && names.running.contains(kGuestGateway))) {
        return fail(ErrorCode::kGeneric,
            "another measurement runs in this cluster, or was killed a moment ago: wait until it has ended");
    }
    if (!has_application() && !is_served) {
        return fail(ErrorCode::kGeneric,
            "no application answers: first start this command with --role application on its machine");
    }
    // That of a killed run would be replayed.
    return has_application() && has_own ? tool_.retire({kGuestApplication}) : Done{};
}

Status Deployed::prepare() {
    say(fmt::format("the messages of this measurement stay in the log of '{}' and in its backups",
        base::printable(named_.name)));
    FULMAR_TRY_VOID(choose_driver());
    FULMAR_TRY_VOID(check_names());
    std::error_code failed;
    if (has_gateway() && ((fs::create_directories(deployed_.out, failed), failed) ||
                             ::access(deployed_.out.c_str(), W_OK) != 0)) {
        return fail(ErrorCode::kGeneric, "the report cannot be written into " +
                                             config::quoted(deployed_.out) +
                                             ": name another folder with --out");
    }
    cluster_.durability = tool_.durability();
    sequencer_.on_error = [](const Error& error) { say(error.message); };
    if (cluster_.egress != ClusterOptions().egress) {
        sequencer_.channel = "aeron:udp?endpoint=" + cluster_.egress + ":0";
    }
    return Done{};
}

Status Deployed::start(SequencerPing& ping) {
    if (has_application()) {
        const Status started = ping.start_application();
        // A name that the members do not list counts as taken.
        const std::array refusals{
            EndReason::kRefused, EndReason::kNameTaken, EndReason::kAuthenticationRejected};
        if (!started && std::ranges::count(refusals, ping.end_reason()) > 0) {
            return not_admitted(started.error().message);
        }
        to_retire_ = {kGuestApplication};
        FULMAR_TRY_VOID(started);
    }
    if (has_gateway()) {
        to_retire_.insert(to_retire_.begin(), kGuestGateway);
        FULMAR_TRY_VOID(ping.open_gateway());
        to_retire_ = {kGuestGateway, kGuestApplication};
    }
    return Done{};
}

Result<bool> Deployed::measure() {
    FULMAR_TRY(stage, ClusterStage::open(options_, cluster_, true));
    FULMAR_TRY_VOID(sealing_.check(stage->node->client()));
    SequencerPing ping(*stage, sequencer_, {kGuestApplication, kGuestGateway, true});
    FULMAR_TRY_VOID(start(ping));
    bool is_well = true;
    if (has_gateway()) {
        ping.on_measured = [this](const Json& figures) {
            results_["measurements"].push_back(figures);
            write_line(options_.json ? stderr : stdout, rate_line(figures));
        };
        is_well = ping.measure_all() && !stop_requested();
    } else {
        say("the application is live: now start this command with --role gateway on the gateway's machine");
        ping.serve();
        // A retirement begins with a halt, and the application may end before it reads the rest.
        const bool is_retired = ping.end_reason() == EndReason::kRetired;
        is_well = !ping.error() || is_retired || ping.end_reason() == EndReason::kHalted;
        to_retire_.resize(is_retired ? 0 : 1);
    }
    if (ping.end_reason() == EndReason::kFenced) {
        to_retire_.clear();
        return fail(
            ErrorCode::kGeneric, "another measurement has started in this cluster: wait until it has ended");
    }
    if (!is_well) {
        results_["why"] = stop_requested() ? "it was interrupted"
                          : ping.error()   ? ping.error()->message
                                           : "some messages got no answer within 5 s: see `fulmar status`";
        say(results_["why"]);
    }
    if (const auto highest = ping.highest_rate()) {
        results_.update({{"p999_max_us", cluster_.limit_us}, {"highest_rate", *highest}});
    }
    results_.update(
        {{"device", options_.inline_driver ? "a driver inside, on the port " + stage->node->device()
                                           : "the driver in " + options_.dir},
            {"is_sealed", client::link_mode(stage->node->client().counters()) != layout::LinkMode::kOff}});
    return is_well;
}

/// A site's folder says how ssh reaches each member. Without one, the members' addresses are tried.
std::vector<std::string> Deployed::machines() const {
    std::vector<std::string> names = deployed_.machines;
    const auto members = cluster_client::parse_endpoints(named_.members);
    for (std::size_t at = 0; deployed_.machines.empty() && members && at < members->size(); ++at) {
        const auto& member = (*members)[at];
        std::string name = member.endpoint.substr(0, member.endpoint.rfind(':'));
        std::erase_if(name, [](char each) { return each == '[' || each == ']'; });
        std::ifstream(
            fs::path(named_.path).parent_path() / fmt::format("host{}/machines", member.member_id)) >>
            name;
        if (std::ranges::count(names, name) == 0 && name != "localhost" && !name.starts_with("127.")) {
            names.push_back(name);
        }
    }
    std::erase_if(names, [](const std::string& name) { return name == "none" || name.starts_with('-'); });
    return names;
}

Status Deployed::leave_report(bool is_well) {
    if (!has_gateway()) {
        return Done{};
    }
    const std::vector<std::string> asked = stop_requested() ? std::vector<std::string>() : machines();
    say(base::printable(fmt::format("asking `fulmar doctor` on this machine{}{}",
        asked.empty() ? "" : ", and by ssh on ", fmt::join(asked, ", "))));
    results_.update({{"pass", is_well}, {"cluster", named_.name}, {"members", named_.members},
        {"durability", cluster_.durability}, {"size", options_.size_min}, {"spins", options_.cpu >= 0},
        {"doctors", tool_.ask_doctors(options_.dir, asked, "/dev/shm/fulmar-node-" + named_.name)},
        {"env", environment()}});
    const auto text = [this](int indent) {
        return results_.dump(indent, ' ', false, Json::error_handler_t::replace);
    };
    const fs::path out = deployed_.out;
    if (!(std::ofstream(out / "results.json") << text(1) << '\n').flush() ||
        !(std::ofstream(out / "index.html") << deployed_page(results_)).flush()) {
        return fail(ErrorCode::kGeneric,
            "the report cannot be written into " + config::quoted(deployed_.out) + ": make room there");
    }
    if (options_.json) {
        write_line(stdout, text(-1));
        return Done{};
    }
    if (results_.contains("highest_rate")) {
        write_line(stdout, highest_rate_text(results_["highest_rate"], cluster_.limit_us));
    }
    write_line(
        stdout, fmt::format("the report is {}, with results.json beside it", (out / "index.html").string()));
    return Done{};
}

}  // namespace

int run_deployed(Options options, ClusterOptions cluster, const DeployedOptions& deployed) {
    auto named = drivers::read_cluster_file(deployed.cluster.value_or(""));
    if (!named) {
        return cannot_run(named.error());
    }
    (void)std::signal(SIGPIPE, SIG_IGN);
    Deployed run(std::move(options), std::move(cluster), deployed, *std::move(named));
    if (const Status prepared = run.prepare(); !prepared) {
        return cannot_run(prepared.error());
    }
    const Result<bool> is_well = run.measure();
    int status = is_well ? (*is_well ? 0 : 1) : cannot_run(is_well.error());
    for (const Status& step : {run.retire(), is_well ? run.leave_report(*is_well) : Status(Done{})}) {
        if (!step) {
            say(step.error().message);
            status = std::max(status, 1);
        }
    }
    return status;
}

}  // namespace fulmar::perf
