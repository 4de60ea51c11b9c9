#include "fulmar/sbe/schema_xml.h"

#include <map>
#include <string>

#include <doctest/doctest.h>

#include "fulmar/sbe/resolved_schema.h"
#include "tests/unit/golden.h"
#include "tests/unit/sbe/has.h"

namespace fulmar::sbe {

namespace {

/// A schema with these types and messages.
std::string schema_of(const std::string& types, const std::string& messages = "") {
    return "<sbe:messageSchema xmlns:sbe='http://fixprotocol.io/2016/sbe' package='p' id='1' "
           "version='2'>\n<types>" +
           types + "</types>\n" + messages + "</sbe:messageSchema>";
}

std::string xml_error(const std::string& xml) {
    const auto schema = read_xml(xml, {.name = "x.xml"});
    REQUIRE_MESSAGE(!schema, xml);
    return schema.error().message;
}

ir::Schema read(const std::string& xml) {
    auto schema = read_xml(xml);
    REQUIRE_MESSAGE(schema, (schema ? "" : schema.error().message));
    return *schema;
}

}  // namespace

TEST_CASE("every construct: read, laid out, written, read again") {
    const ir::Schema schema = read(fulmar::test::read_golden("sbe/every_construct.xml"));
    CHECK(schema.package == "fulmar.test.every_construct");
    CHECK(schema.id == 7001);
    CHECK(schema.version == 3);
    CHECK(schema.types.size() == 34);
    REQUIRE(schema.messages.size() == 4);
    CHECK(schema.messages[0].fields.size() == 33);

    const auto resolved = ResolvedSchema::resolve(schema);
    REQUIRE_MESSAGE(resolved, (resolved ? "" : resolved.error().message));

    const std::string once = write_xml(schema);
    const ir::Schema again = read(once);
    CHECK(again == schema);
    CHECK(write_xml(again) == once);
}

TEST_CASE("encodings: a schema is read in the one that its bytes or its declaration name") {
    const auto described = [](const std::string& declared, const std::string& text) {
        return "<?xml version='1.0' encoding='" + declared +
               "'?>\n<messageSchema package='p' id='1' version='2' " + "description='" + text +
               "'><types/></messageSchema>";
    };
    const auto as_utf16 = [](const std::string& ascii, bool is_big) {
        std::string out = is_big ? "\xFE\xFF" : "\xFF\xFE";
        for (const char c : ascii) {
            out += is_big ? '\0' : c;
            out += is_big ? c : '\0';
        }
        return out;
    };
    const ir::Schema plain = read(described("UTF-8", "Order entry"));
    CHECK(read("\xEF\xBB\xBF" + described("utf-8", "Order entry")) == plain);
    CHECK(read(as_utf16(described("UTF-16", "Order entry"), false)) == plain);
    CHECK(read(as_utf16(described("UTF-16", "Order entry"), true)) == plain);
    CHECK(has(xml_error(as_utf16(described("UTF-16", "Order entry"), false).substr(2)), "has zero bytes"));
    CHECK(read(described("utf-16", "Order entry")) == plain);
    CHECK(read(described("US-ASCII", "Order entry")) == plain);

    const ir::Schema accented = read(described("UTF-8", "B\xC3\xB6rse \xE2\x82\xAC"));
    CHECK(accented.description == "B\xC3\xB6rse \xE2\x82\xAC");
    CHECK(read(described("windows-1252", "B\xF6rse \x80")) == accented);
    CHECK(read(described("ISO-8859-15", "B\xF6rse \xA4")) == accented);

    CHECK(has(
        xml_error(described("klingon", "x")), "x.xml:1: is in an encoding that this system does not know"));
    CHECK(has(xml_error(described("UTF-16//IGNORE", "x\xFF")), "not UTF-8"));
    CHECK(has(xml_error(described("US-ASCII//IGNORE", "x")), "does not know"));
    CHECK(has(xml_error(described("US-ASCII", "\xF6")), "is not valid US-ASCII text at byte"));
}

TEST_CASE("values: read as their primitive's, with text where it matters kept") {
    const ir::Schema schema = read(fulmar::test::read_golden("sbe/every_construct.xml"));
    const auto encoding = [&](const char* name) {
        return std::get<ir::Encoding>(*ir::find_type(schema, name));
    };
    CHECK(encoding("constantNumber").constant == ir::Value{std::uint64_t{42}});
    CHECK(encoding("constantText").constant == ir::Value{std::string("R&D <1>")});
    CHECK(encoding("constantText").length == 7);
    CHECK(encoding("constantRoom").constant == ir::Value{std::string("XNAS")});
    CHECK(encoding("constantRoom").length == 6);
    CHECK(encoding("anInt64").null_value == ir::Value{std::int64_t{INT64_MIN}});
    CHECK(encoding("aUint64").max_value == ir::Value{std::uint64_t{UINT64_MAX - 1}});
    CHECK(encoding("aFloat").max_value == ir::Value{1e10});
    CHECK(encoding("aUint32").deprecated == 2U);
    const auto side = std::get<ir::Enum>(*ir::find_type(schema, "Side"));
    CHECK(side.values[1].value == ir::Value{std::int64_t{'2'}});
    CHECK(side.values[2].since_version == 2);
    const auto is_signed = std::get<ir::Enum>(*ir::find_type(schema, "Signed"));
    CHECK(is_signed.values[0].value == ir::Value{std::int64_t{-1}});
}

TEST_CASE("char limits: a printable character or a code of two or more digits") {
    const ir::Schema schema =
        read(schema_of("<type name='a' primitiveType='char' nullValue='0' minValue=' '/>"
                       "<type name='b' primitiveType='char' nullValue='00'/>"));
    const auto& a = std::get<ir::Encoding>(*ir::find_type(schema, "a"));
    CHECK(a.null_value == ir::Value{std::int64_t{'0'}});
    CHECK(a.min_value == ir::Value{std::int64_t{' '}});
    CHECK(std::get<ir::Encoding>(*ir::find_type(schema, "b")).null_value == ir::Value{std::int64_t{0}});
    CHECK(read(write_xml(schema)) == schema);
}

TEST_CASE("defaults: header and group dimensions are added, names of primitives are types") {
    const ir::Schema schema = read(schema_of("<type name='t' primitiveType='int8'/>",
        "<message name='M' id='1'><field name='f' id='1' type='uint32'/><group name='g' id='2'/></message>"));
    CHECK(schema.types.size() == 3);
    CHECK(ResolvedSchema::resolve(schema));
    CHECK(read(write_xml(schema)) == schema);
}

TEST_CASE("namespaces: any prefix of elements, and attributes of others are left out") {
    const ir::Schema schema = read(
        "<a:messageSchema xmlns:a='urn:a' xmlns:b='urn:b' package='p' b:owner='me' id='1' version='0'>"
        "<message name='M' id='1'/><a:message name='N' id='2' b:x='y'/></a:messageSchema>");
    CHECK(schema.messages.size() == 2);
}

TEST_CASE("texts: escaped on writing, with blanks and line breaks kept") {
    ir::Schema schema = read(schema_of("<type name='t' primitiveType='char' presence='constant'>x</type>"));
    schema.description = "a < b & \"c\"\n\tü ";
    auto& encoding = std::get<ir::Encoding>(schema.types[1]);
    encoding.constant = ir::Value{std::string(" <&> ")};
    encoding.length = 5;
    CHECK(read(write_xml(schema)) == schema);
    encoding.constant = ir::Value{std::string("  ")};
    encoding.length = 9;
    CHECK(read(write_xml(schema)) == schema);
}

TEST_CASE("errors: file, line, element and what is wrong with it") {
    CHECK(xml_error("<messageSchema id='x'/>") ==
          "x.xml:1: <messageSchema>: id 'x' is not a number from 0 to 65535");
    CHECK(xml_error(schema_of("\n<type name='t' primitiveType='int7'/>")) ==
          "x.xml:3: <type name='t'>: primitiveType 'int7' is not an SBE type");
    CHECK(has(xml_error("<messageSchema"), "x.xml:1: not well-formed XML"));
    CHECK(has(xml_error("<schema/>"), "begins with messageSchema"));
    CHECK(has(xml_error(""), "not well-formed"));
    CHECK(has(xml_error("<messageSchema/><messageSchema/>"), "second root"));
    CHECK(has(xml_error(schema_of("<typ name='t'/>")), "<typ name='t'>: SBE knows no such element here"));
    CHECK(has(xml_error(schema_of("<type name='t' primitiveType='int8' size='2'/>")), "no attribute 'size'"));
    CHECK(has(xml_error(schema_of("<type name='t' primitiveType='int8' name='u'/>")), "'name' twice"));
    CHECK(has(xml_error(schema_of("<type primitiveType='int8'/>")), "it has no name"));
    CHECK(has(xml_error(schema_of("<type name='t' primitiveType='int8' nullValue='200'/>")),
        "is not a valid int8"));
    CHECK(has(
        xml_error(schema_of("<type name='t' primitiveType='int8' presence='maybe'/>")), "presence 'maybe'"));
    CHECK(has(xml_error(schema_of("<type name='t' primitiveType='int8' presence='constant'/>")),
        "is not a valid int8"));
    CHECK(has(xml_error(schema_of("<enum name='E' encodingType='nope'/>")), "encodingType 'nope'"));
    CHECK(has(xml_error(schema_of(
                  "<enum name='E' encodingType='char'><validValue name='v'>12</validValue></enum>")),
        "its value '12' is not a valid char"));
    CHECK(has(xml_error(schema_of("",
                  "<message name='M' id='1'><data name='d' id='1' type='v'/>"
                  "<field name='f' id='2' type='int8'/></message>")),
        "<field name='f'>: fields come before groups and data"));
    CHECK(has(xml_error(schema_of("", "<message name='M'/>")), "it has no id"));
    CHECK(has(xml_error(schema_of("", "<message name='M' id='1'>words</message>")), "it holds text"));
}

TEST_CASE("published schemas: a bare DOCTYPE and a description of the types are read") {
    CHECK(read("<!DOCTYPE xml>\n" + schema_of("")).package == "p");
    CHECK(read("<messageSchema package='p'><types description='common'/></messageSchema>").package == "p");
    CHECK(has(xml_error("<!DOCTYPE m SYSTEM 'm.dtd'><messageSchema/>"), "document type definition"));
}

TEST_CASE("hostile text: no DTD, no foreign characters, no bottomless nesting") {
    CHECK(has(xml_error("<!DOCTYPE m [<!ENTITY a 'b'>]><messageSchema/>"), "document type definition"));
    CHECK(has(xml_error("<messageSchema description='\xC0\x80'/>"), "not UTF-8"));
    CHECK(has(xml_error(std::string("<messageSchema description='a\0b'/>", 35)), "has zero bytes"));
    CHECK(has(xml_error("<messageSchema\n package='&#0;'/>"), "x.xml:2: an invalid character reference"));
    CHECK(has(xml_error("<messageSchema package='&#4294967296;'/>"), "an invalid character reference"));
    CHECK(has(xml_error("<messageSchema package='&#xD800;'/>"), "an invalid character reference"));
    std::string deep;
    for (int i = 0; i < 10000; ++i) {
        deep += "<composite name='c'>";
    }
    for (int i = 0; i < 10000; ++i) {
        deep += "</composite>";
    }
    CHECK(has(xml_error(schema_of(deep)), "nested deeper than 16"));
    const auto too_long = read_xml("<messageSchema/>", {.name = "x.xml", .include = {}, .bytes_max = 8});
    REQUIRE_FALSE(too_long);
    CHECK(has(too_long.error().message, "longer than 8 bytes"));
}

TEST_CASE("include: through the caller, with its own lines, and bounded") {
    const std::string outer =
        "<m:messageSchema xmlns:m='urn:m' xmlns:xi='http://www.w3.org/2001/XInclude' package='p' id='1' "
        "version='0'>\n"
        "<xi:include href='types.xml'/></m:messageSchema>";
    CHECK(has(xml_error(outer), "x.xml:2: <xi:include>: including 'types.xml' is not possible here"));

    std::map<std::string, std::string> files{
        {"types.xml",
            "<types>\n<type name='t' primitiveType='int8'/>\n<xi:include href='more.xml'/></types>"},
        {"more.xml", "<type name='u' primitiveType='int16'/>"}};
    std::string asked;
    XmlOptions options{.name = "x.xml"};
    options.include = [&](const std::string& href, const std::string& from) -> fulmar::Result<IncludedXml> {
        asked += from + ">" + href + " ";
        return IncludedXml{href, files[href]};
    };
    const auto schema = read_xml(outer, options);
    REQUIRE_MESSAGE(schema, (schema ? "" : schema.error().message));
    CHECK(asked == "x.xml>types.xml types.xml>more.xml ");
    REQUIRE(schema->types.size() == 3);
    CHECK(ir::about(schema->types[2]).name == "u");
    CHECK(schema->sources[ir::about(schema->types[1]).origin.source] == "types.xml");
    CHECK(ir::about(schema->types[1]).origin.line == 2);

    files["more.xml"] = "<type name='u'/>";
    const auto bad = read_xml(outer, options);
    REQUIRE_FALSE(bad);
    CHECK(has(bad.error().message, "more.xml:1: <type name='u'>"));

    files["more.xml"] = "<xi:include href='more.xml'/>";
    const auto endless = read_xml(outer, options);
    REQUIRE_FALSE(endless);
    CHECK(has(endless.error().message, "too deep"));
}

}  // namespace fulmar::sbe
