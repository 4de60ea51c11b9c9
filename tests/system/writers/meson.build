# What the leader of a sequencer does about its writers.
