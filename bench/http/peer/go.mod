module skerry.dev/bench/peer

go 1.27
