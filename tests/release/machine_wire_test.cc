// A desk understands a machine that still has the last release. A field that is new must be optional.
#include <fstream>
#include <string>

#include <doctest/doctest.h>

#include "apps/fulmar/site/machine/wire.h"

TEST_CASE("release: a machine's answer of 0.4.0 is understood") {
    std::string line;
    REQUIRE(std::getline(std::ifstream(MACHINE_ANSWER), line));
    const auto answer = fulmar::site::answer_in(line);
    REQUIRE(answer);
    const fulmar::site::Survey survey = answer.value().survey.value();
    CHECK(survey.log.has_files);
    CHECK(survey.services.size() == 1);
    CHECK(answer.value().host.value().log);
}
