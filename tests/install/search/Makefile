search: main.cc
	$(CXX) -std=c++23 -o $@ $< $(shell pkg-config --cflags --libs skerry xapian-core) $(LDFLAGS)
