/// Adds troubles to a row of `fulmar top`. The row's `severity` is that of its worst trouble, and its
/// `matter` is the text of them all.
#pragma once

#include <algorithm>

#include "health/trouble.h"
#include "metrics/look.h"

namespace fulmar::metrics {

using health::Severity;

/// Adds a trouble to those that the row has already.
template <class Row>
void add_trouble(Row& row, const health::Trouble& trouble, const Look& look) {
    row.severity = std::max(row.severity, trouble.severity());
    row.matter += row.matter.empty() ? "" : "; ";
    row.matter += words_for(trouble, {.dir = look.dir(), .row = Row::kAbout}).text;
    row.troubles.push_back(trouble);
}

}  // namespace fulmar::metrics
