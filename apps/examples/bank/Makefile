# `make` builds the application and the gateway. `make check` runs the test.
CXXFLAGS ?= -O2 -g -Wall
# The tarball has its libraries beside the program `fulmar`.
PKG_CONFIG = PKG_CONFIG_PATH="$$PKG_CONFIG_PATH:$$(dirname "$$(readlink -f "$$(command -v fulmar)")")/../lib/pkgconfig" pkg-config
# The gateway has a driver of its own. With `make DRIVER=fulmar-driver` that has DPDK.
DRIVER ?= fulmar-socket-driver
FULMAR = $(shell $(PKG_CONFIG) --cflags --libs fulmar-sequencer $(if $(filter teller,$@),$(DRIVER)))
NO_FULMAR = pkg-config does not find Fulmar: install its libraries, or set PKG_CONFIG_PATH to the folder of fulmar-sequencer.pc

.PHONY: all check clean
all: bank teller

check: bank_test
	./bank_test

clean:
	rm -f bank teller bank_test .fulmar-*driver

%: %.cc $(wildcard *.h)
	$(CXX) $(CXXFLAGS) $< -o $@ $(or $(FULMAR),$(error $(NO_FULMAR)))

# This empty file makes a change of DRIVER link again.
.$(DRIVER):
	@rm -f .fulmar-*driver && touch $@
teller: .$(DRIVER)
