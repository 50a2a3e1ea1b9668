# The pager refuses a critical alert, which then joins the outage of a site. The message about the site does not name it.
name: a refused alert joins an outage
cluster: { brokers: 1, shards: 1, replicas: 1 }
simulation: { heartbeat: 1s }
workload: { hosts: 1, metrics: 1, every: 15s, untidy: [] }
receivers: { pager: { match: { severity: [critical] } } }
for: 9m
steps:
  - { at: 0s, fault: metric, target: agent:host-1, metric: "site.problem{site=shop,site.problem=failing}", value: 0 }
  - {
      at: 0s,
      fault: metric,
      target: agent:host-1,
      metric: "container.problem{container.name=worker,container.problem=restarting}",
      value: 0,
    }
  - { at: 60s, fault: refuse, receiver: pager }
  - {
      at: 60s,
      fault: metric,
      target: agent:host-1,
      metric: "container.problem{container.name=worker,container.problem=restarting}",
      value: 1,
      raises: container-restarting/host-1,
    }
  - {
      at: 90s,
      fault: metric,
      target: agent:host-1,
      metric: "site.problem{site=shop,site.problem=failing}",
      value: 0.5,
      raises: requests-failing/host-1,
    }
expect:
  - { alerts-told: true }
