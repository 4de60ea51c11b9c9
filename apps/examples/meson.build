# Small programs against any driver; they land beside the tools so that a README can name them.
example_deps = [config_dep, secret_file_dep, flags_dep, client_runtime_dep]
foreach name : ['basic_publisher', 'basic_subscriber', 'ping', 'pong']
    executable(name, name + '.cc', dependencies: example_deps)
endforeach
foreach name : ['record_publisher', 'replay_subscriber']
    executable(name, name + '.cc', dependencies: [example_deps, archive_client_dep],
        override_options: lightly_optimized)
endforeach
foreach name : ['gateway', 'venue']
    executable('order_' + name, 'order_entry' / name + '.cc', dependencies: example_deps)
endforeach
counter_client_exe = executable('counter_client', 'cluster_counter/client.cc', dependencies: [example_deps, cluster_client_dep],
    override_options: lightly_optimized)
# What a cluster's member loads.
shared_module('counter_service', 'cluster_counter/service.cc', include_directories: lib_inc)
# `fulmar new` copies these. The tests run them, and build a copy as a user does.
bank_exes = []
foreach name, driver : {'bank': [], 'teller': driver_runtime_dep}
    bank_exes += executable(name, 'bank' / name + '.cc', dependencies: [sequencer_runtime_dep, driver],
        override_options: lightly_optimized)
endforeach
stream_exes = []
foreach name : ['publisher', 'subscriber']
    stream_exes += executable('stream_' + name, 'stream' / name + '.cc', dependencies: driver_runtime_dep, override_options: lightly_optimized)
endforeach
feed_exes = []
foreach name : ['handler', 'exchange']
    feed_exes += executable('feed_' + name, 'feed' / name + '.cc', dependencies: driver_runtime_dep, override_options: lightly_optimized)
endforeach
# The README shows it.
hello_exe = executable('hello', 'hello.cc', dependencies: socket_driver_dep, override_options: lightly_optimized)
subdir('exchange')
