unit_groups += {
    'raft' : {
        'files'
            : files('election_test.cc', 'follower_commit_test.cc', 'log_matching_test.cc', 'membership_test.cc', 'node_test.cc',
                'term_table_test.cc'),
              'deps' : [raft_dep],
    }
}
