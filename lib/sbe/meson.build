sbe_lib = static_library('fulmar_sbe',
    'cpp_text.cc', 'cpp_types.cc', 'cpp_writer.cc', 'ir.cc', 'resolver_messages.cc', 'resolver_types.cc',
    'schema_text.cc', 'walk.cc', 'xml_attributes.cc', 'xml_reader.cc', 'xml_source.cc', 'xml_types.cc', 'xml_writer.cc',
    include_directories: lib_inc,
    dependencies: [base_dep, pugixml_dep],
    override_options: lightly_optimized)
sbe_dep = declare_dependency(
    link_with: sbe_lib,
    include_directories: lib_inc,
    dependencies: [base_dep, pugixml_dep.partial_dependency(links: true, link_args: true)])
