/// The live page that is served at `/`. The build makes it from the files in `page/`.
#pragma once

#include <string_view>

namespace fulmar::watch {

/// Returns one document that loads nothing but `/api/overview`.
[[nodiscard]] std::string_view watch_page();

}  // namespace fulmar::watch
