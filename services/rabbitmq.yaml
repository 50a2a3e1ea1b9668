title: RabbitMQ
tried: RabbitMQ 3.10.8
kind: database
programs: [beam.smp]
commandLine: "-s.rabbit.boot"
ports: [5672, 5671]
# Erlang's own ports, the management pages, and the plugins for MQTT, STOMP and streams.
otherPorts: [25672, 4369, 15671, 15672, 15674, 15675, 15691, 15692, 1883, 8883, 61613, 61614, 5551, 5552]
page: { ports: [15692], setup: sudo rabbitmq-plugins enable rabbitmq_prometheus }
# It logs three lines for a client that sends anything, and none for a silent one.
probes: [{}]
prefix: rabbitmq_
up: rabbitmq_up
note: >-
  The figures come from the plugin `rabbitmq_prometheus`, which adds up the queues of a node. With `prometheus.return_per_object_metrics = true`,
  `rabbitmq-backlog-grows` watches each queue.
metrics:
  rabbitmq_connections: connections
  rabbitmq_consumers: consumers
  rabbitmq_queue_messages_ready: waiting messages
  rabbitmq_global_messages_received_total: published messages
  rabbitmq_process_resident_memory_bytes: memory
gauges: [rabbitmq_unreachable_cluster_peers_count]
define:
  SERVER: on (instance, job, port)
  READY: rabbitmq_queue_messages_ready
  # A delivery counts on the node of the consumer, which need not have the queue.
  CONSUMED_ELSEWHERE: (rabbitmq_queue_consumers > 0 and ${SERVER} rabbitmq_consumers == 0)

rules:
  down:
    # It needs longer to restart than most servers.
    for: 1m
    why: It has stopped or hangs, or has paused because it lost most of its cluster. Look at its log, and at `rabbitmq-diagnostics status`.
    quiet: { rabbitmq_up: 1 0 0 0 1 }
  turns-clients-away: { tried: false }
  blocks-publishers:
    like: refuses
    promql: >-
      label_replace(rabbitmq_alarms_free_disk_space_watermark == 1, "cause", "its free disk space is below the limit", "", "")
      or ${SERVER} label_replace(rabbitmq_alarms_memory_used_watermark == 1, "cause", "it has reached its limit of memory", "", "")
    holdsBack: [memory-full, delivers-nothing, backlog-grows]
    knowsCause: true
    needsDisk: true
    words: RabbitMQ has an alarm about memory or disk space
    message: "{service} takes no messages: {labels.cause}"
    why: Publishers hang on all nodes of the cluster. Free the disk, or work off the long queues. The limits are disk_free_limit and vm_memory_high_watermark.
    fires:
      - { rabbitmq_alarms_memory_used_watermark: 1, rabbitmq_alarms_free_disk_space_watermark: 0 }
      - { rabbitmq_alarms_memory_used_watermark: 0, rabbitmq_alarms_free_disk_space_watermark: 1 }
    # A garbage collection ends the alarm.
    quiet: { rabbitmq_alarms_memory_used_watermark: 0 1 0 }
  refuses-connections:
    tried: false
    like: refuses
    promql: rabbitmq_alarms_file_descriptor_limit == 1 or rabbitmq_process_open_fds / (rabbitmq_process_max_fds > 0) > 0.99
    holdsBack: [files-full]
    words: RabbitMQ has no open files left for new clients
    message: "{service} refuses connections: it has reached its limit of open files"
    why: New clients hang. `rabbitmqctl list_connections` shows who holds the connections. Raise LimitNOFILE of its unit.
    fires: { rabbitmq_alarms_file_descriptor_limit: 1 }
    quiet: { rabbitmq_alarms_file_descriptor_limit: 0, rabbitmq_process_open_fds: 850, rabbitmq_process_max_fds: 1024 }
  files-full:
    tried: false
    like: nearly-full
    promql: rabbitmq_process_open_fds / (rabbitmq_process_max_fds > 0)
    words: RabbitMQ uses more than {share} of its open files
    message: "{service} uses {value} of its open files"
    why: Near the limit it takes no new clients. Look for a client that leaks connections, or raise LimitNOFILE of its unit.
    fires: { rabbitmq_process_open_fds: 850, rabbitmq_process_max_fds: 1024 }
    quiet: { rabbitmq_process_open_fds: 430 850x4 430, rabbitmq_process_max_fds: 1024 }
  memory-full:
    like: nearly-full
    promql: rabbitmq_process_resident_memory_bytes / (rabbitmq_resident_memory_limit_bytes > 0)
    threshold: 0.9
    recover: 0.8
    words: RabbitMQ uses more than {share} of its memory
    message: "{service} uses {value} of its memory"
    why: At vm_memory_high_watermark it blocks all publishers. `rabbitmq-diagnostics memory_breakdown` shows what takes the memory.
    fires: { rabbitmq_process_resident_memory_bytes: 95e7, rabbitmq_resident_memory_limit_bytes: 1e9 }
    # The memory of quorum queues grows until their log is flushed.
    quiet: { rabbitmq_process_resident_memory_bytes: 8e8+3e7x5 4e8, rabbitmq_resident_memory_limit_bytes: 1e9 }
  delivers-nothing:
    # Dead letters may lie for months. So the alert begins only with messages that came after the last delivery, and lasts until the next one.
    promql: >-
      sum without (vhost, queue) (${READY} unless ${CONSUMED_ELSEWHERE}) > 0
      and ${SERVER} (${READY} - min_over_time(${READY}[4m]) >= 10
      or last_over_time(ALERTS{alertname="rabbitmq-delivers-nothing", alertstate="firing"}[5m]))
      and ${SERVER} sum without (protocol, queue_type) (increase(rabbitmq_global_messages_delivered_total[3m])) == 0
    for: 2m
    means: stuck
    holdsBack: [backlog-grows]
    words: Messages pile up in RabbitMQ, and no consumer takes any
    message: "Messages pile up in {service}: no consumer takes them"
    why: The consumers have stopped, or hang. `rabbitmqctl list_queues name messages_ready messages_unacknowledged consumers` names the queue.
    fires:
      rabbitmq_queue_messages_ready: 0+20x12
      'rabbitmq_global_messages_delivered_total{protocol="amqp091",queue_type="rabbit_classic_queue"}': 500
    quiet:
      # A consumer rejects a batch, which stays in a queue for dead letters.
      - rabbitmq_queue_messages_ready: 300 340x22
        'rabbitmq_global_messages_delivered_total{protocol="amqp091",queue_type="rabbit_classic_queue"}': 500 540
      # Consumers on another node work off a batch.
      - rabbitmq_queue_messages_ready: 0 900-20x12
        rabbitmq_queue_consumers: 2
        rabbitmq_consumers: 0
        'rabbitmq_global_messages_delivered_total{protocol="amqp091",queue_type="rabbit_classic_queue"}': 0
  backlog-grows:
    tried: false
    # A stream reports all that it retains as ready, also what its consumers have read.
    promql: >-
      ${READY} > 1000 and delta(${READY}[5m]) > 100
      unless ${SERVER} (sum by (instance, job, port) (delta(${READY}[5m]) > 0) <= 100
      + 1.1 * sum by (instance, job, port) (increase(rabbitmq_global_messages_delivered_total{queue_type="rabbit_stream_queue"}[5m])))
    for: 10m
    means: behind
    words: More than 1,000 messages wait in RabbitMQ, and their number keeps growing
    message: "The consumers of {service} fall behind: {value} messages wait in the queue {labels.queue}"
    why: Messages arrive faster than they are taken. `rabbitmqctl list_queues name messages_ready consumers` names the queue. Repair its consumers, or add some.
    fires:
      - { 'rabbitmq_queue_messages_ready{vhost="/",queue="jobs"}': 1000+100x46 }
      # A queue grows beside a stream.
      - rabbitmq_queue_messages_ready: 1000+100x46
        'rabbitmq_global_messages_delivered_total{protocol="stream",queue_type="rabbit_stream_queue"}': 0+15x46
    quiet:
      # A batch is being worked off.
      - { rabbitmq_queue_messages_ready: 0 90000-500x46 }
      - rabbitmq_queue_messages_ready: 5000+15x60
        'rabbitmq_global_messages_delivered_total{protocol="stream",queue_type="rabbit_stream_queue"}': 5000+15x60

charts:
  Messages:
    unit: /s
    lines:
      published: sum(rate(rabbitmq_global_messages_received_total))
      delivered: sum(rate(rabbitmq_global_messages_delivered_total))
    rules: [down, blocks-publishers]
  Queued messages:
    lines:
      waiting: sum(${READY})
      unacknowledged: sum(rabbitmq_queue_messages_unacked)
    rules: [delivers-nothing, backlog-grows]
  Clients:
    lines: { connections: rabbitmq_connections, channels: rabbitmq_channels, consumers: rabbitmq_consumers }
    rules: [files-full, refuses-connections]
  Memory:
    unit: By
    lines: { used: rabbitmq_process_resident_memory_bytes, limit: rabbitmq_resident_memory_limit_bytes }
    rules: [memory-full]
  Disk space:
    unit: By
    lines: { free: rabbitmq_disk_space_available_bytes, limit: rabbitmq_disk_space_available_limit_bytes }
