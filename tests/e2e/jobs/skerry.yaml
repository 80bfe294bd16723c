# Two instances with recurring jobs, for jobs_test.py.
gateway:
  routes:
    - {path_prefix: /ticks, service: jobs}

services:
  - {name: jobs, program: e2e-jobs, instances: 2}
