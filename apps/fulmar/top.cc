// fulmar top shows the service and the streams of a driver, and what is the matter with each part.
#include <chrono>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <poll.h>
#include <string>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "apps/fulmar/command.h"
#include "apps/fulmar/top_screen.h"
#include "apps/watch/monitor.h"

namespace fulmar::cli {

namespace {

struct TopOptions {
    Common common;
    bool once = false;
    bool all = false;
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

/// source: no-color.org
bool is_colour_wanted() {
    const auto variable = [](const char* name) {
        const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nothing sets the environment
        return std::string_view(value == nullptr ? "" : value);
    };
    return variable("NO_COLOR").empty() && variable("TERM") != "dumb";
}

/// A pipe gets each row whole on one line, for programs such as grep.
Screen screen_of_output(bool is_redrawn) {
    winsize size{};
    if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) {
        return {};
    }
    const std::size_t height = size.ws_row > 0 ? size.ws_row : 24;
    return {.width = size.ws_col > 0 ? size.ws_col : std::size_t{80},
        .height = is_redrawn ? height : Screen::kUnbounded,
        .has_colour = is_colour_wanted()};
}

/// Every line has these keys of a stream, so that a program can read them without looking at its `kind`.
void print_json_rows(const watch::Overview& overview) {
    const nlohmann::ordered_json all = watch::to_json(overview);
    for (const char* list : watch::kOverviewLists) {
        for (const auto& row : all[list]) {
            nlohmann::ordered_json line{{"direction", ""}, {"channel", ""}, {"stream_id", 0},
                {"session_id", 0}, {"bytes_per_s", 0.0}, {"backlog", 0}, {"losses_per_s", 0.0}};
            line.update(row);
            print_json(line);
        }
    }
}

int run(const TopOptions& options) {
    watch_signals();
    watch::Monitor monitor(options.common.dir);
    const bool is_redrawn = isatty(STDOUT_FILENO) != 0 && !options.once && !options.common.json;
    const Keyboard keyboard(is_redrawn);
    TopView view{.screen = {}, .shows_own_streams = options.all, .takes_keys = keyboard.is_on()};
    for (bool is_first = true;; is_first = false) {
        const auto overview = monitor.look();
        if (!overview) {
            fmt::print("{}", is_redrawn && !is_first ? "\n" : "");
            std::fflush(stdout);
            return report("top", overview.error());
        }
        // The first look has no rates yet.
        if (!is_first && options.common.json) {
            print_json_rows(**overview);
        } else if (!is_first) {
            view.screen = screen_of_output(is_redrawn);
            // A line feed after the screen's last line would scroll the first one away.
            fmt::print("{}{}{}", is_redrawn ? kClearScreen : "", fmt::join(top_lines(**overview, view), "\n"),
                is_redrawn ? "" : "\n");
            std::fflush(stdout);
        }
        const char key = !is_first && options.once ? 'q' : keyboard.next_key();
        if (key == 'q' || key == 'Q') {
            fmt::print("{}", is_redrawn ? "\n" : "");
            return kExitPass;
        }
        view.shows_own_streams = view.shows_own_streams != (key == 'a');
    }
}

}  // namespace

Run add_top(CLI::App& app) {
    auto options = std::make_shared<TopOptions>();
    auto* verb = app.add_subcommand(
        "top", "show members, applications, gateways, recordings and streams, and the problems of each");
    add_common(*verb, options->common);
    verb->add_flag("--once", options->once, "watch for one second, print all rows, and end");
    verb->add_flag(
        "--all", options->all, "also show Fulmar's own streams that have no problem; --json always does");
    verb->footer(
        "Press q to quit, and a to show or hide Fulmar's own streams. NO_COLOR=1 switches colours off.\n"
        "The backlog is data that is not sent yet, or that the slowest subscriber has not read. The delay is\n"
        "how long such data has been waiting. The driver of a cluster's leader shows the most.");
    return [options] { return run(*options); };
}

}  // namespace fulmar::cli
