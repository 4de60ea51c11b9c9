term_sources = files('append.cc', 'clean.cc', 'copy.cc', 'gap.cc', 'rebuild.cc', 'scan.cc', 'unblock.cc')
term_lib = static_library('fulmar_term', term_sources,
    include_directories: lib_inc,
    dependencies: [wire_dep, layout_dep, base_dep])
term_dep = declare_dependency(
    link_with: term_lib,
    include_directories: lib_inc,
    dependencies: [wire_dep, layout_dep, base_dep])
