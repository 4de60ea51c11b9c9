"""Turns a Murphi model into C++ with murphi2c, or into Rumur's own verifier.

Both tools copy a function's text into each of its calls, so their time grows exponentially with the depth of calls: minutes for
the model of the consensus. They are therefore given an empty function to call beside each real one, and the names are swapped in
their output.
"""
import pathlib
import re
import subprocess

HERE = pathlib.Path(__file__).resolve().parent
SIGNATURE = re.compile(r'^(function|procedure) (\w+)(\([^)]*\)(?:: [^;]+)?;)', re.M)


class Refused(Exception):
    pass


def model_text(files, constants):
    """The files, in order. A constant that names a value of an enum follows the first file, which declares the types."""
    def block(late):
        return ''.join(f'const {name}: {str(value).lower() if isinstance(value, bool) else value};\n'
                       for name, value in constants.items() if isinstance(value, str) == late)
    texts = [(HERE / file).read_text(encoding='utf-8') for file in files]
    return '\n'.join([block(False), texts[0], block(True), *texts[1:]])


def run_tool(command, text, prefix):
    names = [match[2] for match in SIGNATURE.finditer(text)]
    stubbed = SIGNATURE.sub(r'\1 \2\3 begin end;\n\1 \2_body\3', text)
    done = subprocess.run(command, input=stubbed, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        lines = stubbed.splitlines()
        place = re.search(r'(\d+)\.\d+', done.stderr)
        raise Refused(f'{command[0]} refuses the model: {done.stderr}{lines[int(place[1]) - 1] if place else ""}')
    # Rumur has judged by the empty functions which ones are pure.
    code = done.stdout.replace('__attribute__((pure)) ', '')
    for name in names:
        code, count = re.subn(rf'^(\w[^\n(]* {prefix}){name}\(', rf'\1{name}_stub(', code, count=1, flags=re.M)
        assert count == 1, name
        code = code.replace(f' {prefix}{name}_body(', f' {prefix}{name}(')
    return code


def verifier(text):
    """The C source of Rumur's verifier."""
    return run_tool(['rumur', '--threads', '1', '--deadlock-detection', 'off', '--pack-state', 'off', '--colour', 'off',
                     '--value-type', 'int16_t', '--output', '/dev/stdout'], text, 'ru_')


def c_name(name):
    return re.sub(r'\W', '_', name)


def enum_values(text, name):
    return re.findall(r'\w+', re.search(rf'\b{name}: enum {{([^}}]*)}}', text)[1])


def rule_names(text):
    return re.findall(r'^ *rule "([^"]+)"', text, re.M)


def rule_table(text, code):
    """for_each_rule(visit) calls visit(number, name, parameters, guard, action) for each instance of each rule."""
    lines = []
    for name in rule_names(text):
        listed = re.search(rf'^bool guard_{c_name(name)}\((.*)\)', code, re.M)[1]
        parameters = [pair.split() for pair in listed.split(', ') if pair != 'void']
        loops = ''
        for kind, variable in parameters:
            bounds = re.search(rf'\b{kind}: ([^;.\n]+)\.\.([^;]+);', text)
            first, last = bounds.groups() if bounds else (0, 1 if kind == 'boolean' else len(enum_values(text, kind)) - 1)
            loops += f'for (int {variable} = {first}; {variable} <= {last}; ++{variable}) '
        arguments = ', '.join(f'{kind}({variable})' for kind, variable in parameters)
        values = ', '.join(f'{{"{variable}", {variable}}}' for _, variable in parameters)
        call = f'{c_name(name)}({arguments})'
        lines.append(f'{loops}visit({len(lines)}, "{name}", {{{values}}}, [=](Model& m) {{ return m.guard_{call}; }},'
                     f' [=](Model& m) {{ m.rule_{call}; }});')
    return 'template <class Visit> static void for_each_rule(Visit&& visit) {\n' + '\n'.join(lines) + '\n}\n'


def struct(text, value_type):
    """C++ for `struct Model`: its members are the model's variables, and its methods the model's functions and rules.

    Whoever includes it defines failed_assertion(message) and cover(message).
    """
    code = run_tool(['murphi2c', '--value-type', value_type], text, '')
    code = code[code.index('const __typeof__'):].replace('__attribute__((packed)) ', '')
    code = re.sub(r'^\w[^\n(]* \w+_stub\(.*\{\n\}\n', '', code, flags=re.M)
    code = re.sub(r'^const ', 'static constexpr ', code, flags=re.M)
    # C++ has no ++ for an enum.
    code = re.sub(r'(for \(__typeof__.*; )(\w+)\+\+\)', r'\1\2 = static_cast<decltype(\2)>(\2 + 1))', code)
    invariants = ''.join(f'if (!{c_name(name)}()) failed_assertion("{name}");\n'
                         for name in re.findall(r'^invariant "([^"]+)"', text, re.M))
    plants = ', '.join(f'"{name}"' for name in enum_values(text, 'Plant'))
    return (f'#pragma GCC system_header\n#include <cstdint>\n#include <cstring>\n#define {value_type}_VALUE_C(v) (v)\n'
            f'struct Model {{\nusing boolean = bool;\n{code}\nvoid check_invariants() {{\n{invariants}}}\n'
            f'static constexpr const char* kPlants[] = {{{plants}}};\n{rule_table(text, code)}}};\n')
