# Members that lose their disks or cannot read their snapshots, services as shared objects, and clients beside a member.
system_env.set('COUNTER_CLIENT', meson.project_build_root() / 'apps/examples/counter_client')
system_env.set('CLUSTER_PEER', cluster_peer_exe.full_path())
# One service by today's headers, by those of the release, and one of a version that is yet to come.
service_source = files('../../../apps/examples/cluster_counter/service.cc')
cluster_test_services = {
    'TODAY_SERVICE': shared_module('today_service', service_source, include_directories: lib_inc),
    'RELEASE_SERVICE': shared_module('release_service', service_source,
        include_directories: include_directories('../../golden/release/include')),
    'LATER_SERVICE': shared_module('later_service', '../later_service.cc'),
}
cluster_test_programs = [fulmar_node_exe, fulmar_exe, cluster_load_exe, cluster_peer_exe, counter_client_exe]
foreach name, service : cluster_test_services
    system_env.set(name, service.full_path())
    cluster_test_programs += service
endforeach
foreach name : ['beside', 'recovery', 'services', 'unreadable']
    test('system cluster ' + name, system_python,
        args: files('../cluster_' + name + '.py'), env: system_env, depends: cluster_test_programs,
        timeout: 600, kwargs: side_by_side)
endforeach
# Queries and snapshots that fail, and clocks that are wrong.
faulty_service = shared_module('faulty_service', 'faulty_service.cc', include_directories: lib_inc, build_by_default: false)
time_probe = executable('time_probe', link_args: main_is.format('time_probe'), kwargs: peer)
system_env.set('FAULTY_SERVICE', faulty_service.full_path())
system_env.set('TIME_PROBE', time_probe.full_path())
foreach name : ['clocks', 'failures']
    test('system cluster ' + name, system_python, args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_node_exe, fulmar_exe, faulty_service, time_probe, clock_shift],
        timeout: 300, kwargs: name == 'clocks' ? alone : side_by_side)
endforeach
# A service in a stand-in for Aeron's Java container.
foreach cases : ['Life', 'State', 'SmallDisks', 'Outages', 'Mistakes']
    test('system cluster container ' + cases.to_lower(), system_python, args: [files('container.py'), cases], env: system_env,
        depends: [fulmard_exe, fulmar_node_exe, fulmar_exe, tally_exe], timeout: 300, kwargs: side_by_side)
endforeach
test('system cluster moving in', system_python, args: files('moving_in.py'), env: system_env,
    depends: [fulmard_exe, fulmar_node_exe, fulmar_exe, tally_exe], timeout: 300, kwargs: side_by_side)
