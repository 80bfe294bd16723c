module skerry/bench/async

go 1.27
