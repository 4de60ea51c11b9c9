/// The values of an option `cpu` that name no processor.
#pragma once

namespace fulmar {

/// The thread is not pinned.
inline constexpr int kAnyCpu = -1;
/// The best free core: an isolated one near the card, if there is one. On a command line it is `auto`.
inline constexpr int kBestCpu = -2;

}  // namespace fulmar
