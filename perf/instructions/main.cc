// Runs one kind of calls for callgrind to count; perf/instructions/count knows the kinds and judges.
#include <cstdio>
#include <gnu/libc-version.h>
#include <string>
#include <string_view>

#include "perf/instructions/calls.h"

using namespace fulmar::instructions;

int main(int argc, char** argv) {
    const std::string_view what = argc == 2 ? argv[1] : "";
    std::int64_t messages = 0;
    if (what == "build") {
        // What the same source makes other instructions of.
        std::printf("%s, %s, glibc %s\n", FULMAR_COMPILER, FULMAR_OPTIONS, gnu_get_libc_version());
        return 0;
    }
    if (what == "exclusive" || what == "shared") {
        messages = send_stream(what == "exclusive");
    } else if (what == "idle-0" || what == "idle-100" || what == "idle-1000") {
        messages = idle(std::stoi(argv[1] + std::string_view("idle-").size()));
    } else if (what == "rings") {
        messages = pass_rings();
    } else if (what == "cluster") {
        messages = command_cluster();
    } else if (what == "sequencer" || what == "sequencer-16" || what == "sequencer-backup") {
        messages = sequence(what == "sequencer-16" ? 16 : 1, what == "sequencer-backup");
    } else if (what == "sequencer-jumbo") {
        messages = sequence(1, false, 8192);
    } else if (what == "lone" || what == "lone-eager") {
        messages = request_alone(what == "lone-eager", fulmar::Reads::kFeed);
    } else if (what == "lone-inbox") {
        messages = request_alone(false, fulmar::Reads::kInbox);
    } else if (what == "inbox-0" || what == "inbox-1" || what == "inbox-1000") {
        messages = sequence_to_inbox(std::stoi(argv[1] + std::string_view("inbox-").size()));
    } else if (what == "backup") {
        messages = back_up();
    } else if (what == "series-feed" || what == "series-inbox") {
        pass_in_series(what == "series-inbox");
        return 0;
    } else {
        std::fputs(
            "usage: hot_paths build|exclusive|shared|idle-0|idle-100|idle-1000|rings|cluster|sequencer|sequencer-16|"
            "sequencer-backup|sequencer-jumbo|lone|lone-eager|lone-inbox|inbox-0|inbox-1|inbox-1000|backup|"
            "series-feed|series-inbox\n",
            stderr);
        return 2;
    }
    std::printf("%lld\n", static_cast<long long>(messages));
    return 0;
}
