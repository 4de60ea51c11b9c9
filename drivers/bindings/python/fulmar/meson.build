python_package = []
foreach file : ['__init__.py', '_application.py', '_async_gateway.py', '_bench.py', '_blocking.py', '_connection.py', '_errors.py',
        '_gateway.py', '_hash.py', '_native.pyi', '_pending.py', '_replica.py', '_sbe_code.py', '_sbe_fields.py', '_session.py', '_streams.py',
        'py.typed', 'sbe.py']
    python_package += import('fs').copyfile(file)
endforeach

python_library = custom_target('library', input: fulmar_c_lib, output: 'libfulmar_c.so.1', command: ['cp', '@INPUT@', '@OUTPUT@'])
# The library is named by its file, so that Meson adds no folder of the build tree to the search path.
python_package += [python_library, shared_module('_native', python_sources, name_prefix: '', name_suffix: 'abi3.so',
    include_directories: include_directories('../../c'),
    # The tables of a type hold functions as void*, which only POSIX allows.
    c_args: ['-isystem', python_facts[1], '-Wno-pedantic', '-Wshadow', '-Wconversion'],
    link_args: python_library.full_path(), link_depends: python_library, build_rpath: '$ORIGIN',
    gnu_symbol_visibility: 'hidden', override_options: ['c_std=c2x'])]
