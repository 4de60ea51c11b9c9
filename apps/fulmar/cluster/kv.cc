// fulmar cluster put, get and delete: the key-value store that every member has.
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include "apps/fulmar/cluster/member_line.h"
#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/cluster_verbs.h"
#include "apps/fulmar/stream_options.h"
#include "base/printable.h"
#include "fulmar/cluster_client.h"
#include "fulmar/cluster_kv.h"

namespace fulmar::cli {

namespace {

struct KvOptions {
    Common common;
    MemberLogin login;
    std::string key;
    std::string value;
};

/// Nothing: the key has no value.
Result<std::optional<std::string>> ask(const KvOptions& options, kv::Operation operation) {
    FULMAR_TRY(client, ToolClient::open(options.common, "cluster"));
    FULMAR_TRY(session, options.login.session_options(*client, "fulmar-cluster"));
    session.ingress_channel = ClusterClientOptions().ingress_channel;  // This is no operator.
    FULMAR_TRY(connecting, ClusterClient::async_connect(*client, std::move(session)));
    std::unique_ptr<ClusterClient> cluster;
    for (Waiter waiter(*client); cluster == nullptr;) {
        FULMAR_TRY(connected, connecting->poll());
        cluster = std::move(connected);
        if (cluster == nullptr && !await_news(waiter)) {
            return fail(ErrorCode::kGeneric, "interrupted");
        }
    }
    std::vector<std::byte> buffer;
    const auto request =
        kv::encode({.operation = operation, .key = options.key, .value = options.value}, buffer);
    FULMAR_TRY(answer, operation == kv::Operation::kGet ? cluster->query(request) : cluster->call(request));
    const auto reply = kv::decode_reply(answer.bytes);
    if (!reply || reply->status == kv::Status::kInvalid) {
        return fail(ErrorCode::kGeneric,
            "the cluster's service is no key-value store; members with services = [\"kv\"] have one");
    }
    return reply->status == kv::Status::kMissing ? std::nullopt : std::optional(std::string(reply->value));
}

/// The value, and nothing else, so that a shell can use it.
int print_value(const KvOptions& options, const std::optional<std::string>& value) {
    if (options.common.json) {
        print_json({{"key", options.key}, {"found", value.has_value()}, {"value", value.value_or("")}});
    } else if (value) {
        fmt::print("{}\n", ::isatty(STDOUT_FILENO) != 0 ? base::printable(*value) : *value);
    } else {
        fmt::print(stderr, "fulmar cluster get: the key has no value\n");
    }
    return value ? kExitPass : kExitFailed;
}

Run add(CLI::App& cluster, const char* name, const char* about, kv::Operation operation) {
    auto options = std::make_shared<KvOptions>();
    auto* verb = cluster.add_subcommand(name, about);
    add_common(*verb, options->common);
    verb->add_option("KEY", options->key)->required()->check([](const std::string& key) {
        return key.size() <= kv::kKeyMax ? "" : "keys have at most 4096 bytes";
    });
    if (operation == kv::Operation::kPut) {
        verb->add_option("VALUE", options->value)->required()->check([](const std::string& value) {
            return value.size() <= kv::kValueMax ? "" : "values have at most 512 KiB";
        });
    }
    add_member_login(*verb, options->login, "a client");
    return [options, operation, name = std::string("cluster ") + name] {
        const auto value = ask(*options, operation);
        if (!value) {
            return report(name, value.error());
        }
        if (operation == kv::Operation::kGet) {
            return print_value(*options, *value);
        }
        print_outcome(options->common, operation == kv::Operation::kPut
                                           ? fmt::format("stored the value of '{}'", options->key)
                                       : value->has_value() ? fmt::format("deleted '{}'", options->key)
                                                            : fmt::format("'{}' had no value", options->key));
        return kExitPass;
    };
}

}  // namespace

Run add_cluster_put(CLI::App& cluster) {
    return add(cluster, "put", "set a key's value in the members' key-value store", kv::Operation::kPut);
}
Run add_cluster_get(CLI::App& cluster) {
    return add(cluster, "get", "print the value of a key; exit status 1 if it has none", kv::Operation::kGet);
}
Run add_cluster_delete(CLI::App& cluster) {
    return add(cluster, "delete", "delete a key", kv::Operation::kDelete);
}

}  // namespace fulmar::cli
