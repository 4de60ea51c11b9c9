# Parties that own a port and a core, and drivers that know each other's names.
inline_teller_load = executable('inline_teller_load', link_args: main_is.format('teller_load'),
    kwargs: peer + {'dependencies': [peer['dependencies'], driver_runtime_dep]})
transport_peer = executable('transport_peer', 'transport_peer.cc', dependencies: [sequencer_runtime_dep, driver_runtime_dep],
    override_options: lightly_optimized, build_by_default: false)
system_env.set('INLINE_TELLER_LOAD', inline_teller_load.full_path())
system_env.set('TRANSPORT_PEER', transport_peer.full_path())
foreach name : ['addresses', 'captures', 'cores', 'driver_names', 'gateways', 'transports']
    test('system bypass ' + name.replace('_', ' '), system_python, args: files(name + '.py'), env: system_env,
        depends: [fulmard_exe, fulmar_exe, fulmar_node_exe, fulmar_archive_exe, bank_exes, stream_exes, teller_load,
            inline_teller_load, transport_peer],
        timeout: 300, kwargs: name == 'cores' ? alone : patient)  # Claims of cores hold for the whole machine.
endforeach
