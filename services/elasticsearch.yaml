title: Elasticsearch
tried: false
kind: database
programs: [java]
commandLine: 'org\.(?:elasticsearch\.bootstrap\.Elasticsearch|opensearch\.bootstrap\.OpenSearch)'
ports: [9200]
otherPorts: [9300, 9301, 9302]
exporter: { name: elasticsearch, port: 9114, lacksUp: true }
probes:
  # 401 is an answer, too. An audit log records it.
  - send: "HEAD / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
    expect: '^HTTP/1\.[01] '
    logs: true
prefix: elasticsearch_
up: elasticsearch_up
note: OpenSearch counts as Elasticsearch. A yellow cluster raises no alert, because a single node is yellow as soon as an index asks for a replica.
metrics:
  elasticsearch_cluster_health_number_of_nodes: nodes
  elasticsearch_cluster_health_unassigned_shards: unassigned shards
  elasticsearch_indices_search_query_total: searches
  elasticsearch_indices_indexing_index_total: indexed documents
gauges: ["elasticsearch_thread_pool_(active|largest|queue|threads)_count"]

rules:
  down:
    # Only the agent has the first metric. The exporter has the last one before its version 1.7.
    promql: >-
      elasticsearch_up or (max without (collector) (elasticsearch_scrape_success{collector="cluster-info"})
      or elasticsearch_node_stats_up) unless on (instance) elasticsearch_up
    # It needs longer to restart than most servers.
    for: 75s
    fires:
      - { elasticsearch_up: 1 0 }
      - { 'elasticsearch_scrape_success{collector="cluster-info"}': 1 0 }
      - { elasticsearch_node_stats_up: 1 0 }
    quiet: { elasticsearch_up: 1 0x3 1 }
  cluster-red:
    like: refuses
    promql: elasticsearch_cluster_health_status{color="red"} == 1
    for: 2m
    needsDisk: true
    words: A cluster of Elasticsearch lacks a primary shard
    message: "{service} cannot reach some of its data: the cluster {labels.cluster} is red"
    why: Searches miss documents, and writes to those shards fail. GET _cluster/allocation/explain has the reason.
    fires: { 'elasticsearch_cluster_health_status{cluster="shop",color="red"}': 1 }
    # A single node opens its shards after a restart.
    quiet:
      'elasticsearch_cluster_health_status{cluster="shop",color="red"}': 1x3 0
      'elasticsearch_cluster_health_status{cluster="shop",color="yellow"}': 0x3 1

charts:
  Requests:
    unit: /s
    lines:
      searches: sum(rate(elasticsearch_indices_search_query_total))
      indexed documents: sum(rate(elasticsearch_indices_indexing_index_total))
      rejected: sum(rate(elasticsearch_thread_pool_rejected_count))
    rules: [down]
  Shards:
    lines:
      { active: elasticsearch_cluster_health_active_shards, unassigned: elasticsearch_cluster_health_unassigned_shards }
    rules: [cluster-red]
  Heap:
    unit: By
    lines:
      used: sum(elasticsearch_jvm_memory_used_bytes{area="heap"})
      limit: sum(elasticsearch_jvm_memory_max_bytes{area="heap"})
