// fulmar top shows the service and the streams of a driver, and what is the matter with each part.
#include <chrono>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <poll.h>
#include <string>
#include <termios.h>
#include <unistd.h>

#include "apps/fulmar/command.h"
#include "apps/fulmar/status/service_screen.h"
#include "apps/fulmar/status/service_watch.h"
#include "apps/fulmar/top_screen.h"
#include "apps/watch/monitor.h"
#include "apps/watch/service/service_json.h"
#include "apps/watch/service/service_monitor.h"

namespace fulmar::cli {

namespace {

struct TopOptions {
    std::shared_ptr<StatusOptions> line;
    bool once = false;
    bool all = false;

    [[nodiscard]] bool is_remote() const { return line->is_remote() && !all; }
};

/// Makes the terminal hand over each key at once and without an echo, for as long as this object lives.
class Keyboard {
  public:
    explicit Keyboard(bool is_wanted) {
        // A process in the background would be stopped if it changed the terminal.
        const pid_t foreground = ::tcgetpgrp(STDIN_FILENO);
        is_on_ = is_wanted && (foreground < 0 || foreground == ::getpgrp()) &&
                 ::tcgetattr(STDIN_FILENO, &before_) == 0;
    }
    ~Keyboard() {
        if (is_on_) {
            (void)::tcsetattr(STDIN_FILENO, TCSANOW, &before_);
        }
    }
    Keyboard(const Keyboard&) = delete;
    Keyboard& operator=(const Keyboard&) = delete;

    [[nodiscard]] bool is_on() const { return is_on_; }

    /// Waits for up to a second. Returns a key, 0 if there was none, or `q` after a signal or a hang-up.
    [[nodiscard]] char next_key() const {
        if (!is_on_) {
            return wait_seconds(1) ? 0 : 'q';
        }
        // This is set each time, since a shell resets it when it suspends the process.
        termios keys = before_;
        keys.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
        keys.c_cc[VMIN] = 1;
        (void)::tcsetattr(STDIN_FILENO, TCSANOW, &keys);
        pollfd input{STDIN_FILENO, POLLIN, 0};
        char key = 0;
        const bool has_ended = ::poll(&input, 1, 1000) > 0 && ::read(STDIN_FILENO, &key, 1) != 1;
        return has_ended || stop_requested() ? 'q' : key;
    }

  private:
    termios before_{};
    bool is_on_ = false;
};

/// Every line has these keys of a stream, so that a program can read them without looking at its `kind`.
void print_json_row(const nlohmann::ordered_json& row) {
    nlohmann::ordered_json line{{"direction", ""}, {"channel", ""}, {"stream_id", 0}, {"session_id", 0},
        {"bytes_per_s", 0.0}, {"backlog", 0}, {"losses_per_s", 0.0}};
    line.update(row);
    print_json(line);
}

void print_json_rows(const watch::Overview& overview, const std::optional<watch::ServiceView>& service) {
    const nlohmann::ordered_json all = watch::to_json(overview);
    for (const char* list : watch::kOverviewLists) {
        for (const auto& row : all[list]) {
            print_json_row(row);
        }
    }
    if (service) {
        // Programs that count the rows with a matter would count the verdict's cause twice.
        nlohmann::ordered_json row{{"kind", "service"}, {"severity", "none"}, {"matter", ""}};
        row.update(watch::service_json(*service));
        print_json_row(row);
    }
}

/// Prints one picture, or fails. `is_first` is true for the look that only begins the rates.
using Painter = std::function<Status(const TopView& view, bool is_first)>;

void print_picture(std::vector<std::string> lines, const Screen& screen) {
    const bool is_redrawn = screen.height != Screen::kUnbounded;
    lines.resize(std::min(lines.size(), std::max(screen.height, std::size_t{2})));
    // A line feed after the screen's last line would scroll the first one away.
    fmt::print("{}{}{}", is_redrawn ? kClearScreen : "", fmt::join(lines, "\n"), is_redrawn ? "" : "\n");
    std::fflush(stdout);
}

int paint_until_quit(const TopOptions& options, const Painter& paint) {
    watch_signals();
    const bool is_redrawn = isatty(STDOUT_FILENO) != 0 && !options.once && !options.line->common.json;
    const Keyboard keyboard(is_redrawn);
    TopView view{.screen = {}, .shows_all = options.all, .takes_keys = keyboard.is_on()};
    for (bool is_first = !options.is_remote();; is_first = false) {
        view.screen = Screen::of_output(is_redrawn);
        if (const Status painted = paint(view, is_first); !painted) {
            fmt::print("{}", is_redrawn && !is_first ? "\n" : "");
            std::fflush(stdout);
            return stop_requested() ? kExitPass : report("top", painted.error());
        }
        const char key = !is_first && options.once ? 'q' : keyboard.next_key();
        if (key == 'q' || key == 'Q') {
            fmt::print("{}", is_redrawn ? "\n" : "");
            return kExitPass;
        }
        view.shows_all = view.shows_all != (key == 'a');
    }
}

int watch_driver(const TopOptions& options) {
    watch::Monitor monitor(options.line->common.dir);
    watch::ServiceMonitor service_monitor(options.line->common.dir);
    return paint_until_quit(options, [&](const TopView& view, bool is_first) -> Status {
        FULMAR_TRY(overview, monitor.look());
        const bool needs_service = overview->verdict && (options.line->common.json || !view.shows_all);
        const auto service = needs_service ? service_monitor.look() : std::nullopt;
        if (!is_first && options.line->common.json) {
            print_json_rows(*overview, service);
        } else if (!is_first) {
            print_picture(top_lines(*overview, service, view), view.screen);
        }
        return Done{};
    });
}

int watch_service(const TopOptions& options, const CLI::App& verb) {
    ServiceWatch watch(*options.line, verb);
    return paint_until_quit(options, [&](const TopView& view, bool /*is_first*/) -> Status {
        FULMAR_TRY(service, watch.look());
        if (options.line->common.json) {
            nlohmann::ordered_json line{{"kind", "service"}};
            line.update(watch::service_json(service));
            print_json(line);
            return Done{};
        }
        Screen above_footer = view.screen;
        above_footer.height -= view.takes_keys ? std::size_t{1} : 0;
        std::vector<std::string> lines = service_lines(service, above_footer, ServiceVerb::kTop);
        if (view.takes_keys) {
            lines.push_back(
                view.screen.line("q quits. With --dir alone, top shows a driver's streams.", "2"));
        }
        print_picture(std::move(lines), view.screen);
        return Done{};
    });
}

}  // namespace

Run add_top(CLI::App& app) {
    auto options = std::make_shared<TopOptions>();
    auto* verb = app.add_subcommand(
        "top", "show members, applications, gateways, recordings and streams, and the problems of each");
    options->line = add_status_options(*verb);
    verb->add_flag("--once", options->once, "watch for one second, print all rows, and end");
    verb->add_flag("--all", options->all,
        "show the driver's own tables and all its streams, instead of the service's view");
    verb->footer(
        "Press q to quit, and a to switch --all on or off. NO_COLOR=1 switches colours off.\n"
        "The backlog is data that is not sent yet, or that the slowest subscriber has not read. The delay is\n"
        "how long such data has been waiting. A member's driver shows the leader's view first.\n"
        "With --members or a cluster file, and without --all, it shows the screen of `fulmar status` instead.");
    return [options, verb] {
        return options->is_remote() ? watch_service(*options, *verb) : watch_driver(*options);
    };
}

}  // namespace fulmar::cli
