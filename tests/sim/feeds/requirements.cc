#define DOCTEST_CONFIG_IMPLEMENT
#include "tests/sim/feeds/requirements.h"

#include <string>

#include <doctest/doctest.h>

namespace fulmar::sim::feeds {

void throw_on_unmet_requirements() {
    static doctest::Context context;
    context.setAsDefaultForAssertsOutOfTestCases();
    context.setAssertHandler([](const doctest::AssertData& unmet) {
        throw Unmet(std::string(unmet.m_file) + ":" + std::to_string(unmet.m_line) + ": " + unmet.m_expr);
    });
}

}  // namespace fulmar::sim::feeds
