# The reference toolchain. ./dev installs what the tests and linters need when they first run.
FROM debian:12
COPY dev /tmp/skerry/
COPY cmake/packages.txt cmake/progress.sh /tmp/skerry/cmake/
COPY packaging/toolchain/choose.sh /tmp/skerry/packaging/toolchain/
RUN packages=$(/tmp/skerry/dev packages build) && apt-get update \
  && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends $packages clangd-22 gdb sudo \
  && rm -rf /tmp/skerry /var/lib/apt/lists/*
RUN useradd --create-home --uid 1000 --shell /bin/bash dev && echo 'dev ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/dev \
  && sudo -u dev mkdir -p /home/dev/.cache/ccache
