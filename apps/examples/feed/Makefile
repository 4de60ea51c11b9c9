# `make` builds the handler and the exchange. `make check` runs the test.
CXXFLAGS ?= -O2 -g -Wall
# The tarball has its libraries beside the program `fulmar`.
PKG_CONFIG = PKG_CONFIG_PATH="$$PKG_CONFIG_PATH:$$(dirname "$$(readlink -f "$$(command -v fulmar)")")/../lib/pkgconfig" pkg-config
# The first driver has DPDK, and the second only kernel sockets.
DRIVER ?= $(shell $(PKG_CONFIG) --exists fulmar-driver && echo fulmar-driver || echo fulmar-socket-driver)
FULMAR := $(shell $(PKG_CONFIG) --cflags --libs $(DRIVER))
NO_FULMAR = pkg-config does not find Fulmar: install its libraries, or set PKG_CONFIG_PATH to the folder of fulmar.pc

.PHONY: all check clean
all: handler exchange

check: feed_test
	./feed_test

clean:
	rm -f handler exchange feed_test .fulmar-*driver

%: %.cc $(wildcard *.h) .$(DRIVER)
	$(CXX) $(CXXFLAGS) $< -o $@ $(or $(FULMAR),$(error $(NO_FULMAR)))

# This empty file makes a change of DRIVER link again.
.$(DRIVER):
	@rm -f .fulmar-*driver && touch $@
