module skerry/examples/async

go 1.27
