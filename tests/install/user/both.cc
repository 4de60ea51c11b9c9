// Has the static libraries and the C library, and so two copies of Fulmar. Each runs a driver of its own.
#include <cstdio>
#include <fulmar/c.h>
#include <fulmar/driver.h>

int main(int argc, char** /*argv*/) {
    const bool is_c_first = argc > 1;
    auto early = is_c_first ? nullptr : fulmar::MediaDriver::start({}).value();
    fulmar_client* client = nullptr;
    fulmar_subscription* in = nullptr;
    if (fulmar_client_open(nullptr, &client) != FULMAR_OK) {
        std::puts(fulmar_last_error()->text);
        return 1;
    }
    auto late = is_c_first ? fulmar::MediaDriver::start({}).value() : nullptr;
    const bool opens = fulmar_subscription_open(client, "aeron:ipc", 1001, &in) == FULMAR_OK;
    std::puts(opens ? "hello" : fulmar_last_error()->text);
    fulmar_subscription_close(in);
    fulmar_client_close(client);
}
