#include "drivers/node_runtime/services.h"

#include <array>
#include <dlfcn.h>
#include <exception>
#include <unistd.h>

#include "cluster_services/builtin.h"
#include "drivers/memory_map/user_path.h"

namespace fulmar::drivers {
namespace {

/// Of what an object's factory makes. Its libraries may export a version, too: only its own counts.
std::uint32_t version_of(void* object, const void* factory) {
    const void* version = ::dlsym(object, std::string(kClusterServiceVersionName).c_str());
    Dl_info of_version{};
    Dl_info of_factory{};
    const bool is_its_own = version != nullptr && ::dladdr(version, &of_version) != 0 &&
                            ::dladdr(factory, &of_factory) != 0 &&
                            of_version.dli_fbase == of_factory.dli_fbase;
    return is_its_own ? *static_cast<const std::uint32_t*>(version) : 1;
}

Result<std::unique_ptr<ClusterService>> load(const std::string& path, const std::string& settings) {
    void* object = ::dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
    if (object == nullptr) {
        // NOLINTNEXTLINE(concurrency-mt-unsafe): glibc keeps the text for each thread
        return fail(ErrorCode::kGeneric, "cannot load the service " + path + ": " + ::dlerror());
    }
    const std::string symbol(kClusterServiceFactoryName);
    void* factory = ::dlsym(object, symbol.c_str());
    if (factory == nullptr) {
        return fail(ErrorCode::kGeneric, path + " is not a service: it does not export " + symbol);
    }
    if (const std::uint32_t version = version_of(object, factory);
        version < 1 || version > kClusterServiceVersion) {
        return fail(ErrorCode::kGeneric,
            "the service " + path + " was compiled for version " + std::to_string(version) +
                " of the service interface, and this member knows versions up to " +
                std::to_string(kClusterServiceVersion) + ": update the member, or compile the service with " +
                "the member's fulmar/cluster_service.h");
    }
    const auto make = reinterpret_cast<ClusterServiceFactory>(factory);
    std::array<char, 512> why{};
    std::unique_ptr<ClusterService> service;
    try {
        service.reset(make(settings.c_str(), why.data(), why.size() - 1));
    } catch (const std::exception& exception) {
        return fail(ErrorCode::kGeneric, "the service " + path + " does not start: " + exception.what());
    } catch (...) {
        return fail(ErrorCode::kGeneric,
            "the service " + path + " does not start: it threw something that is not a std::exception");
    }
    if (service == nullptr) {
        return fail(ErrorCode::kGeneric, "the service " + path + " does not start: " + why.data());
    }
    return service;
}

}  // namespace

Result<std::unique_ptr<ClusterService>> make_service(const std::string& name) {
    const std::size_t query = name.find('?');
    const std::string which = name.substr(0, query);
    const std::string settings = query == std::string::npos ? "" : name.substr(query + 1);
    if (which.find('/') != std::string::npos) {
        FULMAR_TRY(path, expand_home(which));
        return load(path, settings);
    }
    auto service = cluster_services::make_builtin_service(which);
    if (!service) {
        return fail(ErrorCode::kGeneric,
            service.error().message + "; a shared object is given by its path, with a slash in it");
    }
    return service;
}

bool is_shared_object(const std::string& name) {
    return name.find('/') < name.find('?');
}

Status check_service(const std::string& name) {
    const std::string which = name.substr(0, name.find('?'));
    if (!is_shared_object(name)) {
        const auto service = make_service(name);
        return service ? Status(Done{}) : Unexpected{service.error()};
    }
    FULMAR_TRY(path, expand_home(which));
    if (::access(path.c_str(), R_OK) != 0) {
        return fail(
            ErrorCode::kGeneric, "cannot read the service " + path + ": check the path and its permissions");
    }
    return Done{};
}

std::vector<std::string> names_of(const std::vector<std::string>& services) {
    std::vector<std::string> names;
    for (const std::string& service : services) {
        const std::string path = service.substr(0, service.find('?'));
        names.push_back(path.substr(path.rfind('/') + 1));
    }
    return names;
}

}  // namespace fulmar::drivers
