# One jar with the native libraries inside. It needs a JDK 17 or later, and is left out without one.
javac_exe = find_program('javac', version: '>=17', required: false)
java_strip = find_program('strip', required: false)
with_java = false
if javac_exe.found() and java_strip.found() and not is_part and get_option('b_sanitize') == 'none' and not get_option('fuzz')
    java_home = run_command('realpath', javac_exe.full_path(), check: true).stdout().strip().split('/bin/javac')[0]
    with_java = import('fs').exists(java_home / 'include/jni.h')
endif
if not with_java
    subdir_done()
endif
java_exe = find_program(java_home / 'bin/java')

# The glue is unpacked into a temporary folder, and must look for the C library only there. As a dependency, that
# library would add its folder in the build tree to the search path. The library's threads outlive a class loader,
# hence nodelete.
java_glue = shared_module('fulmar_jni', 'callbacks.cc', 'gateways.cc', 'glue.cc', 'records.cc', 'replicas.cc', 'streams.cc',
    'turns.cc',
    include_directories: [include_directories('../c'), root_inc],
    cpp_args: ['-isystem', java_home / 'include', '-isystem', java_home / 'include/linux'],
    link_args: [fulmar_c_lib.full_path(), '-Wl,-z,nodelete,-z,defs'], link_depends: fulmar_c_lib, build_rpath: '$ORIGIN',
    gnu_symbol_visibility: 'hidden', build_by_default: false)

java_sources = files('src/module-info.java')
foreach name : ['Application', 'Bench', 'BenchChild', 'Build', 'CheckingJvm', 'Connection', 'Fulmar', 'FulmarException', 'Gateway', 'Host',
        'Keeper', 'Libraries', 'Loan', 'Memory', 'Message', 'Native', 'NoAnswerException', 'OtherJvm', 'Records',
        'RefusedException', 'RunningHash', 'Signals', 'SnapshotWriter', 'SourceEvent', 'Traffic', 'Transcript', 'Turn',
        'Gap', 'Publication', 'PublisherChange', 'Subscription', 'TopicReader', 'TopicWriter', 'Transport', 'package-info']
    java_sources += files('src/fulmar' / name + '.java')
endforeach
java_dir = get_option('datadir') / 'java'
fulmar_pom = configure_file(input: 'fulmar.pom.in', output: 'fulmar.pom', configuration: {'VERSION': meson.project_version()},
    install_dir: java_dir)
fulmar_jar = custom_target('fulmar.jar', input: java_sources, output: 'fulmar.jar', install: true, install_dir: java_dir,
    command: [find_program('make_jar.py'), '--jdk', java_home, '--strip', java_strip, '--cpu', host_machine.cpu_family(),
        '--version', meson.project_version(), '--pom', fulmar_pom, '--license', fulmar_c_licenses,
        '--c-library', fulmar_c_lib, '--glue', java_glue, '--output', '@OUTPUT@', '@INPUT@'])
# An editor shows the comments from it.
custom_target('fulmar-sources.jar', input: java_sources, output: 'fulmar-sources.jar', install: true, install_dir: java_dir,
    command: [java_home / 'bin/jar', '--create', '--file', '@OUTPUT@', '-C', meson.current_source_dir() / 'src', '.'])
