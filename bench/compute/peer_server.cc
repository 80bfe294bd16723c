// SPDX-License-Identifier: Apache-2.0
//
// peer_server ADDRESS: the same service on grpc++. Its synchronous API is the one whose handlers may compute.
#include <grpcpp/grpcpp.h>
#include <grpcpp/health_check_service_interface.h>
#include <semaphore.h>

#include <thread>

#include "bench/compute/crunch.h"
#include "work.grpc.pb.h"

namespace {

using bench::Rounds;

class Work final : public bench::Work::Service {
 public:
  Work() { ::sem_init(&cores_, 0, std::thread::hardware_concurrency()); }

  grpc::Status Plain(grpc::ServerContext*, const Rounds* in, Rounds* out) override {
    out->set_value(bench::crunch(in->value()));
    return grpc::Status::OK;
  }
  grpc::Status Pooled(grpc::ServerContext* call, const Rounds* in, Rounds* out) override {
    ::sem_wait(&cores_);
    grpc::Status status = call->IsCancelled() ? grpc::Status::CANCELLED : Plain(call, in, out);
    ::sem_post(&cores_);
    return status;
  }
  grpc::Status Quick(grpc::ServerContext*, const Rounds*, Rounds*) override { return grpc::Status::OK; }

 private:
  sem_t cores_{};
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  grpc::EnableDefaultHealthCheckService(true);
  Work work;
  const auto server = grpc::ServerBuilder()
                          .AddListeningPort(argv[1], grpc::InsecureServerCredentials())
                          .RegisterService(&work)
                          .BuildAndStart();
  if (!server) return 1;
  server->Wait();
}
