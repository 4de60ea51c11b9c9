// The verbs `echo` and `stream` of fulmar-perf. They build without archive and cluster, so the demo starts
// sooner.
#include "perf/e2e/arguments.h"
#include "perf/e2e/node.h"

int main(int argc, char** argv) {
    using namespace fulmar::perf;
    fulmar::drivers::Flags app{"Measures round trips or a stream between two drivers, as fulmar-perf does."};
    Arguments arguments;
    const auto* echo = add_echo(app, arguments);
    add_stream(app, arguments);
    if (const auto status = app.parse(argc, argv)) {
        return *status;
    }
    for (const std::string& why : {read_load(arguments), read_role(arguments)}) {
        if (!why.empty()) {
            return usage(why);
        }
    }
    watch_signals();
    return run_link(arguments.options, *echo ? Test::kEcho : Test::kStream);
}
