fs = import('fs')
wire_sources = []
foreach source : ['frame.cc', 'ethernet.cc', 'arp.cc', 'ipv4.cc', 'udp.cc', 'icmp.cc', 'igmp.cc', 'resolution.cc']
    if fs.exists(source)
        wire_sources += source
    endif
endforeach
wire_lib = static_library('fulmar_wire', wire_sources,
    include_directories: lib_inc,
    dependencies: [base_dep])
wire_dep = declare_dependency(link_with: wire_lib, include_directories: lib_inc, dependencies: [base_dep])
