# yaml-language-server: $schema=../schema.json
# A host gets hot just before 09:00 in New York, on the Monday after summer time has ended. The fallback gets the alert, because the office
# is closed. When it opens, it gets the alert, too. The hours of the weekend stay quiet.
name: the fallback covers the night, and the office gets what still fires
cluster: { shards: 1 }
simulation: { start: 2027-11-08T13:59:30Z }
workload: { hosts: 1, metrics: 1, every: 2s }
rules:
  hot: { metric: test.heat, fn: last, window: 10s, threshold: 80, to: [office, weekend] }
receivers:
  office: { during: [{ days: [mon-fri], from: "09:00", to: "17:00", zone: America/New_York }] }
  weekend: { during: [{ days: [sat, sun], zone: America/New_York }] }
  night: { fallback: true }
for: 45s
steps:
  - { at: 1s, fault: metric, target: "agent:host-1", metric: test.heat, value: 95, as: the-heat }
expect:
  - { told: night, of: [hot/host-1] }
  - { told: office, of: [hot/host-1], not-before: 20s, after: the-heat }
  - { told: weekend, of: [] }
