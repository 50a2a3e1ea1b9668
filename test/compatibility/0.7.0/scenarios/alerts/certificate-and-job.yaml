# yaml-language-server: $schema=../schema.json
# A certificate is about to expire, a job never calls, and no agent has the label that a check asks for.
name: a certificate expires, and a backup and a check do not run
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 5s }
checks:
  mail: { url: "tls://mail.example.com:993", every: 5s }
  backup: { heartbeat: 15s }
  intranet: { url: "https://intranet.example.com", from: { site: office } }
rules:
  check-not-run: { for: 10s }
for: 35s
steps:
  - { at: 10s, fault: service, check: mail, kind: expiring }
expect:
  - { alert-once: certificate-expires }
  - { alert-once: check-down }
  - { alert-once: check-not-run }
