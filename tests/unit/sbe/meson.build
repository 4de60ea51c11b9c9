unit_groups += {'sbe': {
    'files': files('bad_input_test.cc', 'codec_test.cc', 'ir_test.cc', 'layout_test.cc', 'reference_test.cc', 'resolve_test.cc',
        'schema_cpp_test.cc', 'schema_xml_test.cc', 'version_test.cc', 'walk_test.cc'),
    'deps': [stored_dep, fulmar_dep],
}}
# The compiler of this build, without its launcher's cache: nothing is kept of these compilations.
test('sbe rules', find_program('python3'), args: [files('rules.py'), cxx.cmd_array(), '--', meson.project_source_root() / 'lib'],
    suite: 'unit', timeout: 120)
# A schema as C++, compiled, as a schema, as C++, compiled: both schemas are the same.
sbe_import_tool = executable('sbe_import_tool', 'import_tool.cc', dependencies: sbe_dep,
    override_options: lightly_optimized)
sbe_imported = meson.project_source_root() / 'tests/golden/sbe/every_construct.xml'
foreach round : ['1', '2']
    name = 'every_construct_' + round
    header = custom_target(name + '_h', input: sbe_imported, output: name + '.h',
        command: [sbe_import_tool, '@INPUT@'], capture: true)
    exporter = executable('sbe_export_' + round, 'export_tool.cc', header,
        cpp_args: '-DFULMAR_IMPORTED="' + name + '.h"', dependencies: sbe_dep,
        override_options: lightly_optimized)
    if round == '2'
        test('sbe import', exporter, args: sbe_imported, suite: ['unit', 'sanitized'], protocol: 'exitcode', timeout: 60)
    else
        sbe_imported = custom_target(name + '_xml', output: name + '.xml', command: exporter, capture: true)
    endif
endforeach
