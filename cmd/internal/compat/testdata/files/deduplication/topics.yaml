# Uses the keys of a topics file that need feature level 3.
topics:
  - name: orders
    partitions: 2
    deduplication: {window: 23m, max_keys: 5432}
  - name: defaults
    deduplication: {window: 1h}
