project('search', 'cpp')
executable('search', 'main.cc', cpp_args: '-std=c++23', dependencies: [dependency('skerry'), dependency('xapian-core')])
