# Typed messages, `fulmar new`, `fulmar dev` and deployment, for Python and Java.
start_env = system_env
start_programs = [fulmard_exe, fulmar_exe, fulmar_node_exe]
if with_python
    start_env.append('PYTHONPATH', python_path)
    test('bindings python sbe', system_python, args: files('sbe_schema.py'), env: start_env, depends: [fulmar_exe, python_package],
        timeout: 300, kwargs: patient)
    test('bindings python project', system_python, args: [files('projects.py'), 'Python'], env: start_env,
        depends: [start_programs, python_package], timeout: 600, kwargs: patient)
endif
if with_java
    start_env.set('FULMAR_JAR', fulmar_jar.full_path())
    test('bindings java project', system_python, args: [files('projects.py'), 'Java'], env: start_env,
        depends: [start_programs, fulmar_jar], timeout: 600, kwargs: patient)
endif
if with_python and with_java
    test('bindings on hosts', python_exe, args: files('../../readme/hosts.py'),
        env: {'FULMAR_BUILD': meson.project_build_root(), 'PYTHONPATH': harness_path},
        depends: [start_programs, python_package, fulmar_jar], suite: 'long', timeout: 1000)
endif
