#include "apps/fulmar/site/steps.h"

#include <cerrno>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/random.h>
#include <system_error>

namespace fulmar::site {

Result<std::string> draw(std::size_t bytes) {
    std::vector<unsigned char> drawn(bytes);
    if (::getrandom(drawn.data(), bytes, 0) != static_cast<ssize_t>(bytes)) {
        return fail(
            ErrorCode::kGeneric, "the system gives no randomness: " + std::generic_category().message(errno));
    }
    return fmt::format("{:02x}", fmt::join(drawn, ""));
}

Status begin_step(Folder& folder) {
    if (folder.has(kUndeployed)) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "the last step has not reached all machines: {}install it everywhere and remove its file `undeployed`",
                folder.is_site() ? "run the folder's `deploy`, or " : ""));
    }
    folder.write(kUndeployed, "A secret is being changed, and the last step has not reached all machines.\n");
    return Done{};
}

}  // namespace fulmar::site
