#include "cluster_services/builtin.h"

#include <string>

#include "cluster_services/echo.h"
#include "cluster_services/key_value.h"

namespace fulmar::cluster_services {

Result<std::unique_ptr<ClusterService>> make_builtin_service(std::string_view name) {
    if (name == "echo") {
        return std::unique_ptr<ClusterService>(std::make_unique<Echo>());
    }
    if (name == "kv") {
        return std::unique_ptr<ClusterService>(std::make_unique<KeyValue>());
    }
    return fail(ErrorCode::kNotSupported,
        "there is no cluster service '" + std::string(name) + "': use echo, kv or aeron");
}

}  // namespace fulmar::cluster_services
