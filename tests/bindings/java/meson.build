if not with_java
    subdir_done()
endif
java_cases = custom_target('java cases', output: 'cases.jar',
    input: ['BenchCases.java', 'Cases.java', 'GatewayCases.java', 'Probe.java', 'RawEcho.java', 'Script.java', 'TopicCases.java', 'Total.java'],
    command: ['sh', '-ec', '''bin=$1/bin fulmar=$2 classes=$3 output=$4; shift 4; rm -rf "$classes"
        "$bin/javac" -J-XX:TieredStopAtLevel=1 --release 17 -Xlint:all -cp "$fulmar" -d "$classes" "$@"
        "$bin/jar" --create --file "$output" -C "$classes" .''',
        'sh', java_home, fulmar_jar, '@PRIVATE_DIR@', '@OUTPUT@', '@INPUT@'])
java_env = system_env
java_env.set('JAVA', java_exe.full_path())
java_env.set('FULMAR_JAR', fulmar_jar.full_path())
java_env.set('JAVA_CASES', java_cases.full_path())
java_env.set('BANK', meson.project_build_root() / 'apps/examples/bank')
java_test = {'env': java_env, 'timeout': 900,
    'depends': [fulmar_jar, java_cases, fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe, bank_exes]}
foreach name, args : {
        'alone': [files('alone.py'), 'Alone'], 'gateways': [files('faults.py'), 'Quick'],
        'replicas': [files('faults.py'), 'Replicas'], 'manual': files('manual.py')}
    test('bindings java ' + name, system_python, args: args, kwargs: java_test + patient)
endforeach
test('bindings java traps', system_python, args: [files('alone.py'), 'Traps'], suite: 'long', kwargs: java_test)
test('bindings java pause', system_python, args: [files('faults.py'), 'Pause'], suite: 'long', kwargs: java_test)
