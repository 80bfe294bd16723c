// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"log"
	"net"
	"runtime"

	"google.golang.org/grpc"
	"google.golang.org/grpc/health"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// As in bench/compute/crunch.h.
//
//go:noinline
func crunch(rounds uint64) uint64 {
	value := rounds
	for range rounds {
		value = (value ^ value>>29) * 0x2545f4914f6cdd1d
	}
	return value
}

func plain(_ any, _ context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	rounds := new(wrapperspb.UInt64Value)
	err := decode(rounds)
	return wrapperspb.UInt64(crunch(rounds.Value)), err
}

var cores = make(chan struct{}, runtime.NumCPU())

func pooled(_ any, call context.Context, decode func(any) error, _ grpc.UnaryServerInterceptor) (any, error) {
	select {
	case cores <- struct{}{}:
		defer func() { <-cores }()
		return plain(nil, call, decode, nil)
	case <-call.Done():
		return nil, call.Err()
	}
}

func serve(address string) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		log.Fatal(err)
	}
	server := grpc.NewServer()
	grpc_health_v1.RegisterHealthServer(server, health.NewServer())
	server.RegisterService(&grpc.ServiceDesc{
		ServiceName: "bench.Work",
		HandlerType: (*any)(nil),
		Methods: []grpc.MethodDesc{
			{MethodName: "Plain", Handler: plain},
			{MethodName: "Pooled", Handler: pooled},
			{MethodName: "Quick", Handler: plain},
		},
	}, nil)
	log.Fatal(server.Serve(listener))
}
