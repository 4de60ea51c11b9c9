# The package `fulmar`. This folder of the build tree works as PYTHONPATH.
python_exe = find_program('python3', required: false)
with_python = false
if python_exe.found() and not is_part and get_option('b_sanitize') == 'none' and not get_option('fuzz')
    python_facts = run_command(python_exe, '-c',
        'import sys, sysconfig as s; print(sys.version_info >= (3, 11), s.get_path("include"), s.get_platform(), sep="\\n")',
        check: false).stdout().split('\n')
    with_python = python_facts[0] == 'True' and import('fs').exists(python_facts[1] / 'Python.h')
endif
summary('Python (needs python3-dev, 3.11 or later)', with_python, bool_yn: true)
if not with_python
    subdir_done()
endif

python_path = meson.current_build_dir()
python_sources = files('native/application.c', 'native/bench.c', 'native/connection.c', 'native/convert.c', 'native/hash.c',
    'native/message.c', 'native/module.c', 'native/replica.c', 'native/turn.c')
subdir('fulmar')
alias_target('python-package', python_package)

python_wheel_dir = get_option('datadir') / 'fulmar'
# The tag promises no range of distributions, because the libraries need the glibc of the machine that built them.
python_wheel = custom_target('wheel', input: [python_package, fulmar_c_licenses],
    output: 'fulmar_client-@0@-cp311-abi3-@1@.whl'.format(meson.project_version(), python_facts[2].underscorify()),
    command: [python_exe, '-B', files('wheel_build/pack.py'), meson.project_version(), '@OUTPUT@', '@INPUT@'],
    depend_files: files('pyproject.toml'), install: true, install_dir: python_wheel_dir)
alias_target('python-wheel', python_wheel)
meson.add_install_script(python_exe, '-B', files('wheel_build/unpack.py'), python_wheel)
