/// The names and addresses for which an authority may sign. A host is a DNS name or an IP address.
/// threads: values.  source: RFC 5280, 4.2.1.10.
#pragma once

#include <compare>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace fulmar::site {

/// Returns 4 or 16 bytes, or none if the text is no IP address.
[[nodiscard]] std::string address_bytes(const std::string& text);
/// Returns an empty text unless there are 4 or 16 bytes.
[[nodiscard]] std::string address_text(const std::string& bytes);
/// Returns the host as a certificate spells it, or nothing if none can hold it, like some aliases of ssh.
[[nodiscard]] std::optional<std::string> certified_form(const std::string& host);

struct Network {
    std::string address;  ///< bytes
    std::string mask;

    [[nodiscard]] bool contains(const std::string& bytes) const;
    auto operator<=>(const Network&) const = default;
};

struct Subtrees {
    /// A domain holds itself and the names below it. With a leading dot, it holds only the latter.
    std::set<std::string> domains{};
    std::set<Network> networks{};

    [[nodiscard]] bool contains(const std::string& host) const;
};

struct NameConstraints {
    Subtrees permitted{};  ///< An empty set permits all of its kind.
    Subtrees excluded{};

    /// Permits the domain of a name, or the private range or else the subnet of an address.
    void permit_around(const std::string& host);
    void permit_private_ranges();
    /// Excludes the address families that have no network, and what lies below a permitted name that could be
    /// a top-level domain. Call it last.
    void exclude_the_rest();

    /// `host` has its certified form.
    [[nodiscard]] bool permits(const std::string& host) const;
    /// Returns the permitted domains and networks in words, or nothing if there is no constraint.
    [[nodiscard]] std::vector<std::string> words() const;
};

}  // namespace fulmar::site
