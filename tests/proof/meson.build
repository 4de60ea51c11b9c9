# It builds its own small programs. It fails where Rumur or z3 is missing, and scripts/test --all installs them.
test('proof quick', find_program('python3'), args: [files('check.py'), '--size', 'quick', '--work', meson.current_build_dir()],
    env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'proof', timeout: 900)
