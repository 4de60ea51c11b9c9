// A test names the cases it runs by their source file; a name that fits none must not pass.
// Each skipped case gets a line, which scripts/checks/summarise.py counts. If all are skipped, so is the
// test.
#define DOCTEST_CONFIG_IMPLEMENT
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "tests/unit/skip.h"

namespace {

constexpr int kSkippedStatus = 77;

unsigned cases_chosen = 0;
std::string present_case;
std::string skip_reason;  // of the present case
std::vector<std::string> skipped_cases;

struct CaseCount : doctest::IReporter {
    explicit CaseCount(const doctest::ContextOptions& /*options*/) {}
    void report_query(const doctest::QueryData& /*query*/) override {}
    void test_run_start() override {}
    void test_run_end(const doctest::TestRunStats& stats) override {
        cases_chosen = stats.numTestCasesPassingFilters;
    }
    void test_case_start(const doctest::TestCaseData& test) override {
        present_case = test.m_name;
        skip_reason.clear();
    }
    void test_case_reenter(const doctest::TestCaseData& /*test*/) override {}
    void test_case_end(const doctest::CurrentTestCaseStats& stats) override {
        if (!skip_reason.empty() && stats.failure_flags == 0) {
            skipped_cases.push_back(present_case + ": " + skip_reason);
        }
    }
    void test_case_exception(const doctest::TestCaseException& /*exception*/) override {}
    void subcase_start(const doctest::SubcaseSignature& /*subcase*/) override {}
    void subcase_end() override {}
    void log_assert(const doctest::AssertData& /*assertion*/) override {}
    void log_message(const doctest::MessageData& /*message*/) override {}
    void test_case_skipped(const doctest::TestCaseData& /*test*/) override {}
};
REGISTER_LISTENER("case_count", 1, CaseCount);

}  // namespace

void fulmar::test::skip_case(std::string reason) {
    skip_reason = std::move(reason);
}

int main(int argc, char** argv) {
    doctest::Context context(argc, argv);
    const int status = context.run();
    if (!context.shouldExit() && cases_chosen == 0) {
        std::fputs("no test case fits the command line\n", stderr);
        return 1;
    }
    for (const std::string& skipped : skipped_cases) {
        std::printf("skipped case: %s\n", skipped.c_str());
    }
    return !skipped_cases.empty() && skipped_cases.size() == cases_chosen ? kSkippedStatus : status;
}
