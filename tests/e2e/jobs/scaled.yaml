# Two services that may sleep, of which one has recurring jobs, for jobs_test.py.
services:
  - {name: jobs, program: e2e-jobs, scale: {min: 0, idle_timeout: 1s}}
  - {name: hello, program: hello, scale: {min: 0, idle_timeout: 1s}}
