"""fulmar.Schema reads and writes what the reference's codecs wrote, agrees with C++, and names what is wrong."""
import json
import math
import pathlib
import random
import struct
import zipapp

import fulmar
from harness import FULMAR, SystemTest, json_lines, main, run

GOLDEN = pathlib.Path(__file__).resolve().parents[2] / 'golden/sbe'
EVERY_CONSTRUCT = GOLDEN / 'every_construct.xml'
# What every_construct.xml lacks.
ODD = '''<messageSchema xmlns:xi="http://www.w3.org/2001/XInclude" id="5" version="0" headerType="short">
<xi:include href="types.xml"/>
<message name="Odd" id="1">
    <field name="price" id="1" type="Price" presence="optional"/>
    <field name="levels" id="2" type="levels"/>
    <field name="name" id="3" type="latin"/>
    <field name="ratio" id="4" type="tenth"/>
    <field name="pi" id="5" type="pi"/>
    <group name="marks" id="6" dimensionType="signed"/>
</message>
</messageSchema>'''
ODD_TYPES = '''<types>
<composite name="short">
    <type name="templateId" primitiveType="uint8"/>
    <type name="blockLength" primitiveType="uint8"/>
    <type name="schemaId" primitiveType="uint8" presence="constant">5</type>
    <type name="version" primitiveType="uint8"/>
</composite>
<composite name="signed">
    <type name="blockLength" primitiveType="uint8"/><type name="numInGroup" primitiveType="int32"/>
</composite>
<composite name="Price"><type name="mantissa" primitiveType="int16"/></composite>
<type name="levels" primitiveType="uint8" length="2" presence="optional"/>
<type name="latin" primitiveType="char" length="2" characterEncoding="ISO-8859-1"/>
<type name="tenth" primitiveType="float" presence="optional" nullValue="0.1"/>
<type name="pi" primitiveType="double" presence="constant">3</type>
</types>'''


def golden(name):
    return json.loads((GOLDEN / f'{name}.json').read_text(encoding='utf-8'))['messages']


def as_the_tool_prints(value):
    if isinstance(value, dict):
        return {name: as_the_tool_prints(each) for name, each in value.items()}
    if isinstance(value, list):
        return [as_the_tool_prints(each) for each in value]
    return value.hex() if isinstance(value, bytes) else value


class Sbe(SystemTest):
    def setUp(self):
        super().setUp()
        self.schema = fulmar.Schema(EVERY_CONSTRUCT)
        self.samples = {(each['name'], each['variant']): bytes.fromhex(each['hex']) for each in golden('every_construct_little')}

    def write(self, name, content):
        path = pathlib.Path(self.scratch, name)
        path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return path

    def decoded_in_cpp(self, path, messages):
        return json_lines(run([FULMAR, 'sbe', 'decode', '--schema', path, self.write('all.bin', b''.join(messages))]).stdout)

    def assert_golden(self, name, path):
        schema, messages = fulmar.Schema(path), golden(name)
        messages = [(each, bytes.fromhex(each['hex'])) for each in messages]
        bodies = [data[:len(data) - each.get('trailing', 0)] for each, data in messages]
        for (each, data), body, cpp in zip(messages, bodies, self.decoded_in_cpp(path, bodies), strict=True):
            with self.subTest(name, message=each['name'], variant=each.get('variant')):
                record = schema.decode(data)
                self.assertEqual((record.name, record.version, record.length), (each['name'], each['version'], len(body)))
                self.assertEqual(json.dumps(as_the_tool_prints(record)), json.dumps(cpp['fields']))
                self.assertEqual(schema.encode(record.name, record, version=record.version).hex(), body.hex())

    def test_every_construct_in_both_byte_orders(self):
        self.assert_golden('every_construct_little', EVERY_CONSTRUCT)
        big = EVERY_CONSTRUCT.read_text(encoding='utf-8').replace('littleEndian', 'bigEndian')
        self.assert_golden('every_construct_big', self.write('big.xml', big))

    def test_aerons_protocols(self):
        for name in ('archive', 'archive_mark', 'archive_session', 'cluster', 'cluster_mark', 'cluster_session'):
            protocol = name.removesuffix('_session').replace('_', '-')
            self.assert_golden(name, self.write('schema.xml', run([FULMAR, 'sbe', 'export', protocol]).stdout))

    def test_what_a_newer_sender_adds_is_skipped(self):
        text = EVERY_CONSTRUCT.read_text(encoding='utf-8').replace('version="3"', 'version="4"')
        for field, group in (('x', '<group name="legs"'), ('y', '<group name="fills"')):
            text = text.replace(group, f'<field name="{field}" id="2" type="int8" sinceVersion="4"/>{group}')
        newer = fulmar.Schema(self.write('newer.xml', text))
        known = self.schema.decode(self.samples['Nested', 'full'])
        sent = newer.encode('Nested', {**known, 'x': 1, 'legs': [{**leg, 'y': 2} for leg in known['legs']]})
        record = self.schema.decode(memoryview(sent))
        self.assertEqual((record, record.version), (known, 4))

    def test_odd_headers_and_nulls(self):
        self.write('types.xml', ODD_TYPES)
        path = self.write('odd.xml', ODD)
        schema = fulmar.Schema(path)
        data = schema.encode('Odd', {'levels': [None, 3], 'name': 'é', 'marks': [{}, {}]})
        self.assertEqual(data, struct.pack('<BBBhBB2sfBi', 1, 10, 0, -32768, 255, 3, b'\xe9', 0.1, 0, 2))
        self.assertEqual(schema.decode(data), {'price': {'mantissa': -32768}, 'levels': [None, 3], 'name': 'é', 'ratio': None,
                                               'pi': 3.0, 'marks': [{}, {}]})
        for count in (-1, 2**31 - 1):
            with self.assertRaisesRegex(ValueError, f'Odd.marks cannot have {count} entries'):
                schema.decode(data[:-4] + struct.pack('<i', count))

    def test_other_members_of_the_header_are_read_and_written(self):
        self.write('types.xml', ODD_TYPES.replace('<type name="version"', """<type name="sequence" primitiveType="uint16"/>
            <type name="venue" primitiveType="char" length="2" presence="optional"/><type name="version\""""))
        schema = fulmar.Schema(self.write('odd.xml', ODD))
        fields = {'levels': [1, 2], 'name': 'a'}
        data = schema.encode('Odd', fields, header={'sequence': 258, 'venue': 'NY'})
        self.assertEqual(data[:7], b'\1\x0a\2\1NY\0')
        record = schema.decode(data)
        self.assertEqual(record.header, {'sequence': 258, 'venue': 'NY'})
        self.assertEqual(schema.encode('Odd', record), data)
        renumbered = schema.decode(schema.encode('Odd', record, header={'sequence': 9}))
        self.assertEqual(renumbered.header, {'sequence': 9, 'venue': None})
        for words, header in (('header.sequence needs a value', {}), ("no field 'version'", {'sequence': 1, 'version': 1})):
            self.assertRaisesRegex(ValueError, words, schema.encode, 'Odd', fields, header=header)
        with self.assertLogs('fulmar') as logged:
            self.assertEqual([schema.encode('Odd', fields)[2:6] for _ in range(2)], [bytes(4)] * 2)
        self.assertEqual(['sequence, venue' in line for line in logged.output], [True])
        self.assertEqual(self.schema.decode(self.samples['Fields', 'full']).header, {})

    def test_equal_values_give_equal_bytes(self):
        fields = self.schema.decode(self.samples['Fields', 'full'])
        one = {**fields, 'value': math.nan, 'conditions': ['Late', 'Open']}
        other = dict(reversed({**fields, 'value': -math.nan, 'conditions': {'Open', 7}}.items()))
        self.assertEqual(self.schema.encode('Fields', one), self.schema.encode('Fields', other))

    def test_what_the_schema_does_not_name_is_a_number(self):
        fields = {**self.schema.decode(self.samples['Fields', 'full']), 'trend': 9, 'wide': ['Last', 5]}
        self.assertEqual(self.schema.decode(self.schema.encode('Fields', fields)), fields)

    def test_a_wrong_value_is_named(self):
        wrong = {'Fields': [
            (ValueError, 'octet', 256), (ValueError, 'octet', -1), (ValueError, 'octet', None), (TypeError, 'octet', 1.0),
            (TypeError, 'octet', '1'), (ValueError, 'small', 128), (ValueError, 'number64', 2**63), (ValueError, 'ratio', 1e39),
            (ValueError, 'value', -10**400), (TypeError, 'value', '1'), (TypeError, 'symbol', b'A'),
            (ValueError, 'symbol', 'x' * 9), (ValueError, 'symbol', 'é'), (ValueError, 'symbol', 'a\0b'),
            (ValueError, 'note', 'é' * 7), (ValueError, 'samples', [1, 2]), (ValueError, 'samples', [1, 2, 2**15]),
            (TypeError, 'samples', 5), (ValueError, 'side', 'buy'), (TypeError, 'side', []), (TypeError, 'conditions', 'Open'),
            (ValueError, 'conditions', ['Shut']), (ValueError, 'conditions', [8]), (TypeError, 'price', 5),
            (ValueError, 'price', {}), (ValueError, 'price', {'mantissa': 1, 'exponent': 2}),
            (ValueError, 'price', {'mantisa': 1}), (ValueError, 'fixedSide', 'Buy'), (ValueError, 'octett', 1)],
            'Nested': [
            (TypeError, 'legs', {}), (TypeError, 'legs', [5]), (ValueError, 'legs', [{'ratio': 1}]), (TypeError, 'text', b''),
            (ValueError, 'legs', [{'instrument': 1, 'ratio': 1, 'fills': [{'quantity': 1}] * 256}]),
            (TypeError, 'blob', ''), (ValueError, 'blob', bytes(65536))]}
        for message, cases in wrong.items():
            fields = self.schema.decode(self.samples[message, 'full'])
            for error, name, value in cases:
                with self.subTest(name=name, value=str(value)[:40]), self.assertRaisesRegex(error, f'^{message}.*{name}'):
                    self.schema.encode(message, {**fields, name: value})
        for message, name, version in (('Fields', 'old', 2), ('Nested', 'blob', 2), ('Nested', 'version 4', 4)):
            with self.assertRaisesRegex(ValueError, name):
                self.schema.encode(message, self.schema.decode(self.samples[message, 'full']), version=version)
        with self.assertRaisesRegex(ValueError, "no message 'Field': it has Fields, "):
            self.schema.encode('Field')

    def test_a_damaged_message_is_a_value_error(self):
        for data in self.samples.values():
            for length in range(len(data)):
                with self.assertRaisesRegex(ValueError, 'is cut short'):
                    self.schema.decode(data[:length])
        fields = self.samples['Fields', 'full']
        for words, data in (('Fields.octet is cut short', b'\1\0' + fields[2:]), ('templateId is 9', b'\0\0\x09' + fields[3:]),
                            ('schemaId is 0', fields[:4] + bytes(2) + fields[6:]),
                            ('Fields.symbol is not US-ASCII', fields[:60] + b'\xff' + fields[61:])):
            with self.assertRaisesRegex(ValueError, words):
                self.schema.decode(data)
        for data in ('text', 8):
            self.assertRaises(TypeError, self.schema.decode, data)

    def test_what_survives_damage_is_what_cpp_reads(self):
        chance, survivors = random.Random(1), []
        for _ in range(3000):
            data = bytearray(self.samples['Nested', 'full'])
            data[chance.randrange(len(data))] = chance.choice((0, 1, 2, 3, 9, 127, 255))
            try:
                record = self.schema.decode(data)
            except ValueError:
                continue
            if record.name == 'Nested':
                survivors.append((record, data[:record.length]))
        self.assertGreater(len(survivors), 1000)
        lines = self.decoded_in_cpp(EVERY_CONSTRUCT, [data for _, data in survivors])
        for (record, _), cpp in zip(survivors, lines, strict=True):
            self.assertEqual(as_the_tool_prints(record), cpp['fields'])

    def test_a_schema_in_a_zipapp(self):
        pathlib.Path(self.scratch, 'desk/schemas').mkdir(parents=True)
        plain = self.write('desk/schemas/odd.xml', ODD)
        self.write('desk/schemas/types.xml', ODD_TYPES)
        packed = pathlib.Path(self.scratch, 'desk.pyz')
        zipapp.create_archive(packed.with_suffix(''), packed, '/usr/bin/env python3', 'desk:main')
        fields = {'levels': [1, 2], 'name': 'a'}
        self.assertEqual(fulmar.Schema(packed / 'schemas/odd.xml').encode('Odd', fields),
                         fulmar.Schema(plain).encode('Odd', fields))
        self.assertRaisesRegex(ValueError, 'desk.pyz/none.xml: No such file', fulmar.Schema, packed / 'none.xml')
        self.assertRaisesRegex(ValueError, 'not a zip file', fulmar.Schema, plain / 'odd.xml')

    def test_a_bad_schema_is_a_value_error(self):
        text = EVERY_CONSTRUCT.read_text(encoding='utf-8')
        for words, path in (('none.xml: No such file', 'none.xml'), ('Is a directory', self.scratch), ('/dev/zero', '/dev/zero'),
                            ('a.xml:112.*uint9', self.write('a.xml', text.replace('"2" type="uint8"', '"2" type="uint9"'))),
                            ('Fields.symbol.*ASKII', self.write('b.xml', text.replace('US-ASCII', 'ASKII')))):
            with self.assertRaisesRegex(ValueError, words):
                fulmar.Schema(path)


if __name__ == '__main__':
    main()
