/// A `Trouble` is one occurrence of a row of table.h, with its subject and figures. words_for() turns it into
/// a sentence and a remedy for a given reader.
/// threads: values and pure functions.
#pragma once

#include <concepts>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "health/table.h"

namespace fulmar::health {

struct Trouble {
    Kind kind = Kind::kOther;
    std::string subject{};  ///< a member's id, or the name of an application or a backup
    /// The kind's row says which figures it uses. Every kind takes these: `mild` lowers the severity by one
    /// step, `it` replaces the subject's usual name, `login` says that `--members` needs one, and `text` has
    /// the words of a kind that the reader does not know. A verdict adds `root`, since it leaves out the
    /// troubles that would say what helps. `at` and `dir` are the id and the `driver-dir` of the one member
    /// that can see the trouble.
    std::map<std::string, std::string, std::less<>> figures{};

    /// An empty value counts as unknown.
    Trouble& with(std::string_view figure, std::string_view value);
    Trouble& with(std::string_view figure, std::integral auto value) {
        return with(figure, std::to_string(value));
    }
    Trouble& when(std::string_view figure, bool is_so) { return with(figure, is_so ? "yes" : ""); }

    [[nodiscard]] Severity severity() const;
    bool operator==(const Trouble&) const = default;
};
using Troubles = std::vector<Trouble>;

/// An unknown name becomes Kind::kOther.
[[nodiscard]] Trouble trouble_named(std::string_view name, std::string_view subject);

/// What the members accept from an operator on another machine. Each value includes those before it.
enum class Powers : std::uint8_t { kQuestions, kSequencerVerbs, kClusterVerbs };

/// Who reads about a trouble, and how a command of theirs reaches the member.
struct Reader {
    std::string dir{};           ///< the member's `driver-dir`, if it is known
    std::string where{};         ///< It follows each command that uses `dir`.
    std::optional<About> row{};  ///< The text stands in a row that names such a subject already.
    std::string verb{};          ///< the one that prints the text, which is not advised again
    std::string login{};         ///< the `--credentials-file` of the reader, if it has given one
    /// A reader on another machine reaches the cluster by these options. A cluster file may need none.
    std::optional<std::vector<std::string>> options{};
    Powers powers = Powers::kQuestions;  ///< what the members accept from that machine
};

struct Words {
    std::string text;                     ///< one printable line that says what is wrong and what helps
    std::vector<std::string> commands{};  ///< those in the text that can be run as they stand
};
[[nodiscard]] Words words_for(const Trouble& trouble, const Reader& reader = {});

}  // namespace fulmar::health
