# Only the simulation reads this file. Neither the programs nor the server exist.

platform: {database: postgres://db.example/name}

services:
  - {name: desk, program: clinic-desk, instances: 2}
  - {name: ward, program: clinic-ward, instances: 2}
  - {name: lab, program: clinic-lab, instances: 2}
  - {name: partner, program: clinic-partner, instances: 1}
