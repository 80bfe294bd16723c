# ./dev docs builds this site. hooks.py takes its navigation from docs/README.md.
site_name: Skerry
docs_dir: ..
site_dir: ../../build/docs/site
exclude_docs: /tools/
strict: true
hooks: [hooks.py]
plugins:
  - search:
      # The small words of a question are separators too. Each word of a query matches as a prefix, so "do" would find "domain".
      separator: '[\s\-,:!?=\[\]()"`/<>]+|\.(?!\d)|\b(?:[Hh]ow|[Ww]here|[Ww]hat|[Ww]hy|do|does|can|[Ii]|is|it|my|an?|the|to|in|on|of)\b'
      pipeline: [stopWordFilter]
  - offline
theme:
  name: material
  font: false
  features: [content.code.copy, navigation.footer, navigation.indexes, navigation.tabs, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default, primary: teal}
    - {media: "(prefers-color-scheme: dark)", scheme: slate, primary: teal}
extra:
  polyfills: [scripts/iframe-worker.js]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - {name: mermaid, class: mermaid, format: !!python/name:pymdownx.superfences.fence_code_format ""}
  - toc:
      permalink: true
      # The same anchors as on the repository's pages.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
