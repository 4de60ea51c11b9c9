stand_in_dep = declare_dependency(
    link_with: static_library('stand_in', 'crypto.cc', 'tls.cc', include_directories: root_inc, dependencies: secure_dep),
    include_directories: root_inc, dependencies: secure_dep)
