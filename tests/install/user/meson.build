project('user', 'cpp', default_options: 'cpp_std=c++20')
foreach program, library : {'client': 'fulmar', 'sequencer': 'fulmar-sequencer', 'driver': 'fulmar-driver',
        'socket_driver': 'fulmar-socket-driver'}
    executable(program, program + '.cc', dependencies: dependency(library), build_by_default: false)
endforeach
