#include "health/trouble.h"

#include <algorithm>

#include "base/printable.h"
#include "config/advice.h"
#include "config/advice_text.h"

namespace fulmar::health {
namespace {

/// Removes the text up to the first `end`, and `end` itself. Returns that text.
std::string_view take_until(std::string_view& text, std::string_view end) {
    const std::string_view taken = text.substr(0, text.find(end));
    text.remove_prefix(std::min(text.size(), taken.size() + end.size()));
    return taken;
}

/// Fills in the forms that KindRow describes. A figure is never read as a form, since users choose some.
class FormFiller {
  public:
    FormFiller(const Trouble& trouble, const Reader& reader) : trouble_(trouble), reader_(reader) {}

    void fill(std::string_view form, Words& words) const {
        while (!form.empty()) {
            fill_choice(take_until(form, "[["), words);
            fill_choice(choose(take_until(form, "]]")), words);
        }
    }

  private:
    [[nodiscard]] std::string name_of_subject() const {
        switch (row_of(trouble_.kind).about) {
            case About::kMember: return "member " + trouble_.subject;
            case About::kApplication:
                return trouble_.subject.empty() ? "an application" : "'" + trouble_.subject + "'";
            default: return "the cluster";
        }
    }

    /// Returns an empty text if the figure is unknown.
    [[nodiscard]] std::string figure(std::string_view name) const {
        if (const auto found = trouble_.figures.find(name); found != trouble_.figures.end()) {
            return found->second;
        }
        if (name == "it" || name == "its") {
            return reader_.row == row_of(trouble_.kind).about
                       ? std::string(name)
                       : name_of_subject() + (name == "its" ? "'s" : "");
        }
        return name == "subject" ? trouble_.subject : "";
    }

    [[nodiscard]] bool knows_figures_of(std::string_view choice) const {
        for (take_until(choice, "{"); !choice.empty(); take_until(choice, "{")) {
            const std::string_view name = take_until(choice, "}");
            if (figure(name.substr(name.starts_with('?') ? 1 : 0)).empty()) {
                return false;
            }
        }
        return true;
    }

    [[nodiscard]] std::string_view choose(std::string_view choices) const {
        while (!choices.empty()) {
            if (const std::string_view choice = take_until(choices, "|"); knows_figures_of(choice)) {
                return choice;
            }
        }
        return {};
    }

    [[nodiscard]] std::string with_figures(std::string_view form) const {
        std::string text;
        while (!form.empty()) {
            text += take_until(form, "{");
            text += form.empty() ? "" : figure(take_until(form, "}"));
        }
        return text;
    }

    [[nodiscard]] config::Remedy remedy_of(std::string_view form) const {
        config::Remedy remedy;
        while (!form.empty()) {
            const std::string_view word = take_until(form, " ");
            if (word.starts_with("--") || !remedy.options.empty()) {
                remedy.options.push_back(with_figures(word));
            } else if (word.starts_with('{')) {
                remedy.arguments.push_back(with_figures(word));
            } else {
                remedy.verb.append(remedy.verb.empty() ? "" : " ").append(word);
            }
        }
        return remedy;
    }

    [[nodiscard]] bool works_from_afar(const config::Remedy& remedy) const {
        const std::string_view verb = remedy.verb;
        return std::ranges::count(remedy.options, "--dir") == 0 &&
               (remedy.names_member() || verb.ends_with("status") ||
                   (verb.starts_with("sequencer ") && reader_.powers >= Powers::kSequencerVerbs) ||
                   (verb.starts_with("cluster ") && reader_.powers >= Powers::kClusterVerbs));
    }

    /// Adds the options by which the reader's command reaches the cluster. Returns false if it needs `dir`.
    [[nodiscard]] bool address(config::Remedy& remedy) const {
        const auto members = std::ranges::find(remedy.options, "--members");
        if (reader_.options && works_from_afar(remedy)) {
            remedy.options.erase(members, remedy.options.end());  // Every form has it last.
            remedy.options.insert(remedy.options.end(), reader_.options->begin(), reader_.options->end());
            return true;
        }
        if (members != remedy.options.end() && trouble_.figures.contains("login")) {
            remedy.log_in(reader_.login);
        }
        return remedy.names_member();
    }

    void fill_choice(std::string_view form, Words& words) const {
        while (!form.empty()) {
            words.text += base::printable(with_figures(take_until(form, "<")));
            if (const std::string_view command = take_until(form, ">"); !command.empty()) {
                config::Remedy remedy = remedy_of(command);
                const bool is_addressed = address(remedy);
                const std::string line = config::command_line(remedy, is_addressed ? "" : reader_.dir);
                words.text += "`" + line + "`" + (is_addressed ? "" : reader_.where);
                if (!command.ends_with(config::kSomeDirectory) &&
                    std::ranges::count(remedy.options, config::kSomeLogin) == 0) {
                    words.commands.push_back(line);
                }
            }
        }
    }

    const Trouble& trouble_;
    const Reader& reader_;
};

/// The commands for a trouble that only one member can see have to go to that member.
Reader reader_at(const Trouble& trouble, Reader reader) {
    const auto at = trouble.figures.find("at");
    const auto dir = trouble.figures.find("dir");
    if (at != trouble.figures.end() && dir != trouble.figures.end()) {
        reader.dir = dir->second;
        reader.where = " on the machine of member " + base::printable(at->second);
    }
    return reader;
}

}  // namespace

Trouble& Trouble::with(std::string_view figure, std::string_view value) {
    if (!value.empty()) {
        figures[std::string(figure)] = value;
    }
    return *this;
}

Trouble trouble_named(std::string_view name, std::string_view subject) {
    const auto row = std::ranges::find(table(), name, &KindRow::name);
    Trouble trouble{row == table().end() ? Kind::kOther : row->kind, std::string(subject)};
    return trouble.with("kind", row == table().end() ? name : "");
}

Severity Trouble::severity() const {
    const Severity usual = row_of(kind).severity;
    return !figures.contains("mild")      ? usual
           : usual == Severity::kCritical ? Severity::kWarning
                                          : Severity::kNotice;
}

Words words_for(const Trouble& trouble, const Reader& reader) {
    if (const auto own = trouble.figures.find("text"); own != trouble.figures.end()) {
        const std::string said = base::printable(own->second);
        const std::string text = config::with_directory(said, reader.dir);
        return {text == said || reader.where.empty() ? text : text + "; run that" + reader.where};
    }
    const Reader local = reader_at(trouble, reader);
    const FormFiller filler(trouble, local);
    Words words;
    if (const auto at = trouble.figures.find("at");
        at != trouble.figures.end() && row_of(trouble.kind).about == About::kProcess) {
        words.text = "on member " + base::printable(at->second) + ", ";
    }
    filler.fill(row_of(trouble.kind).sentence, words);
    const std::size_t sentence_length = words.text.size();
    filler.fill(row_of(trouble.kind).remedy, words);
    if (words.commands == std::vector{config::command_line({reader.verb}, reader.dir)}) {
        // A command does not point to itself, but the advice before that clause stays.
        const std::size_t clause = words.text.find("; `" + words.commands.front(), sentence_length);
        words = {words.text.substr(0, clause == std::string::npos ? sentence_length : clause)};
    }
    if (words.text.size() > sentence_length) {
        words.text.insert(sentence_length, ": ");
    }
    return words;
}

}  // namespace fulmar::health
