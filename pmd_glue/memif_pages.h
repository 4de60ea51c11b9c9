/// Gives a memif's shared buffers their pages, so that the first packet in each buffer causes no page fault.
#pragma once

namespace fulmar::pmd_glue {

/// Call it when a link has come up. It does not wait: the library's interrupt thread does the work, for all
/// memifs of the process.
/// threads: any, after start_eal().
void touch_memif_pages();

}  // namespace fulmar::pmd_glue
