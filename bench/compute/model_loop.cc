// SPDX-License-Identifier: Apache-2.0
//
// model_loop FOLDER BATCH_SIZE SECONDS < TEXTS: calls the model in a loop on every core, and prints the texts a second.
#include <atomic>
#include <chrono>
#include <iostream>
#include <thread>

#include "examples/search/embed/model.h"

int main(int argc, char** argv) {
  if (argc != 4) return 2;
  const search::Model model = search::load_model(argv[1]);
  std::vector<std::string> texts;
  for (std::string line; std::getline(std::cin, line);) texts.push_back(line);
  std::atomic<std::size_t> next = 0;
  std::atomic<double> rate = 0;
  const auto loop = [&] {
    std::vector<std::string> batch(std::stoul(argv[2]), texts.at(0));
    model(batch, {});
    const auto start = std::chrono::steady_clock::now();
    std::chrono::duration<double> passed{};
    double done = 0;
    for (; passed.count() < std::stod(argv[3]); passed = std::chrono::steady_clock::now() - start) {
      for (std::string& text : batch) text = texts[next++ % texts.size()];
      done += static_cast<double>(model(batch, {}).size());
    }
    rate += done / passed.count();
  };
  std::vector<std::jthread> threads(std::thread::hardware_concurrency());
  for (std::jthread& thread : threads) thread = std::jthread(loop);
  threads.clear();
  std::cout << rate << '\n';
}
