raft_sources = files('election.cc', 'follower.cc', 'follower_commit.cc', 'leader.cc', 'membership.cc', 'node.cc', 'term_table.cc')
raft_lib = static_library('fulmar_raft', raft_sources,
    include_directories: lib_inc,
    dependencies: base_dep)
raft_dep = declare_dependency(link_with: raft_lib, include_directories: lib_inc, dependencies: base_dep)
