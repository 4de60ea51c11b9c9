sequencer_state_sources = files('claim_records.cc', 'member_order.cc', 'order_records.cc')
