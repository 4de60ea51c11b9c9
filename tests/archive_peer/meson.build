# Cases against a running archive, ours or a stock one: run by tests/interop and tests/system.
archive_peer_exe = executable('archive_peer',
    'merge_test.cc', 'persistent_test.cc', 'recording_test.cc', 'replay_test.cc', 'session_test.cc', 'storage_test.cc',
    include_directories: root_inc,
    dependencies: [unit_dep, archive_client_dep, client_runtime_dep])
# Cases with drivers of every role, against our archive: run by tests/system/archive_roles.py.
archive_roles_exe = executable('archive_roles', 'roles_test.cc', include_directories: root_inc,
    dependencies: [unit_dep, archive_client_dep, client_runtime_dep], override_options: 'optimization=0', build_by_default: false)
