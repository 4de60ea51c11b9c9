/// Special values for the `cpu` options, which otherwise hold a processor's number.
#pragma once

namespace fulmar {

/// The thread is not pinned.
inline constexpr int kAnyCpu = -1;
/// Picks the best free core: an isolated one near the network card, if possible. On a command line, write
/// `auto`.
inline constexpr int kBestCpu = -2;

}  // namespace fulmar
