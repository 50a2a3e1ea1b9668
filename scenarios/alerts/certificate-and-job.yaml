# yaml-language-server: $schema=../schema.json
# A certificate is about to expire, and a job never calls.
name: a certificate expires, and a backup does not run
cluster: { brokers: 1, shards: 1, replicas: 1 }
workload: { hosts: 1, metrics: 1, every: 5s }
checks:
  mail: { url: "tls://mail.example.com:993", every: 5s }
  backup: { heartbeat: 15s }
for: 35s
steps:
  - { at: 10s, fault: service, check: mail, kind: expiring }
expect:
  - { alert-once: certificate-expires }
  - { alert-once: check-down }
