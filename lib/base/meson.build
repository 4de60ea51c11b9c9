base_lib = static_library('fulmar_base',
    'assert.cc', 'histogram.cc', 'text_encoding.cc', 'units.cc', 'utc_text.cc',
    include_directories: lib_inc,
    dependencies: [fulmar_dep])
base_dep = declare_dependency(link_with: base_lib, include_directories: lib_inc, dependencies: [fulmar_dep])
