title: Postfix
tried: Postfix 3.7.11 with postfix_exporter 0.3.0
speaksFirst: true
programs: [master]
commandLine: "postfix/(s?bin/)?master"
ports: [25, 587]
otherPorts: [465]
exporter: { name: postfix, port: 9154 }
probes:
  # postscreen blocks a client that speaks before the last line of the greeting. 554 is about this client only.
  - expect: '(^|\n)(220|554) [^\n]*\n'
    refuses: { it greets them with the error 421: "^421[ -]" }
    goodbye: "QUIT\r\n"
    via: local
    logs: true
prefix: postfix_
up: postfix_up
note: The exporter must be able to read the socket `showq` and the mail log.
metrics:
  postfix_showq_message_age_seconds_count: queued mails
  postfix_cleanup_messages_processed_total: accepted mails
  postfix_smtpd_messages_rejected_total: rejected mails
  postfix_smtpd_connects_total: connections
counters: [postfix_smtp_status_deferred]
# The exporter makes these histograms anew from the queue at each scrape.
gauges: [postfix_showq_.*]
define:
  SERVER: on (instance, job, port)
  ALL: sum without (queue, le)
  QUEUED: postfix_showq_message_age_seconds_count
  YOUNGER: postfix_showq_message_age_seconds_bucket
  DONE: postfix_qmgr_messages_removed_total
  NEW: queue=~"maildrop|incoming"
  # Greylisting is over after 1,000 s. Mails to mistyped domains gather for days, so old ones do not count. Prometheus 3 writes 1000.0.
  LATE: (${ALL} (${YOUNGER}{queue="deferred", le=~"10000([.]0)?"}) - ${ALL} (${YOUNGER}{queue="deferred", le=~"1000([.]0)?"}))
  # Greylisting answers with 450, and spam gets 5xx.
  FAILED: postfix_smtpd_messages_rejected_total{code=~"451|452"}

rules:
  down:
    why: It has stopped or hangs, or its exporter cannot read the queue. Run `postfix status` and `postfix check`, and look at the mail log.
  turns-clients-away: { tried: false }
  refuses-mail:
    like: refuses
    promql: >-
      sum without (code) (increase(${FAILED}[5m]) and changes(${FAILED}[5m]) > 2)
      > increase(postfix_cleanup_messages_processed_total[5m])
    needsDisk: true
    words: Postfix refuses most mails with the error 451 or 452
    message: "{service} refuses most mails with a temporary error"
    why: Other servers try again, but applications may not. Search the mail log for NOQUEUE. Often a lookup table or a policy service fails.
    fires: { 'postfix_smtpd_messages_rejected_total{code="451"}': 0+2x8, postfix_cleanup_messages_processed_total: 30 }
    quiet:
      'postfix_smtpd_messages_rejected_total{code="450"}': 0+5x8
      'postfix_smtpd_messages_rejected_total{code="554"}': 0+20x8
      postfix_cleanup_messages_processed_total: 30
  queue-stuck:
    promql: >-
      ${ALL} (${QUEUED}{${NEW}}) - ${ALL} (${YOUNGER}{${NEW}, le=~"100([.]0)?"}) > 0
      unless ${SERVER} (increase(${DONE}[3m]) > 0 or delta(${QUEUED}{${NEW}}[3m]) < 0)
    for: 2m
    severity: critical
    means: stuck
    needsDisk: true
    holdsBack: [cannot-deliver, queue-grows]
    words: New mails wait in Postfix, and none leaves the queue
    message: "New mails are stuck in {service}"
    why: Postfix does not try to deliver them. Look in the mail log for errors of pickup, cleanup and qmgr, and for a filter that has stopped.
    fires:
      'postfix_showq_message_age_seconds_count{queue="maildrop"}': 3
      'postfix_showq_message_age_seconds_bucket{queue="maildrop",le="100"}': 0
      postfix_qmgr_messages_removed_total: 30
    # A newsletter is being sent.
    quiet:
      'postfix_showq_message_age_seconds_count{queue="incoming"}': 9000-100x14
      'postfix_showq_message_age_seconds_bucket{queue="incoming",le="100"}': 0
      postfix_qmgr_messages_removed_total: 0+100x14
  cannot-deliver:
    # The alert does not end merely because the mails have grown old.
    promql: >-
      ${ALL} (${QUEUED}{queue=~"deferred|active"}) > 0 and ${SERVER} (${LATE} >= 5 unless ${LATE} < increase(${DONE}[20m])
      or last_over_time(ALERTS{alertname="postfix-cannot-deliver", alertstate="firing"}[5m])
      unless ${SERVER} (increase(${DONE}[20m]) > 0 or delta(${QUEUED}{queue="deferred"}[20m]) < 0))
    for: 2m
    means: behind
    holdsBack: [queue-grows]
    words: At least 5 recent mails have been deferred for 17 min, and fewer have left the queue
    message: "{service} cannot deliver {value} mails"
    why: "`mailq` has the reason for each. Look at the relay and its password, at DNS, and at blocklists. `postqueue -f` tries again."
    fires:
      'postfix_showq_message_age_seconds_count{queue="deferred"}': 20
      'postfix_showq_message_age_seconds_bucket{queue="deferred",le="1000.0"}': 12
      'postfix_showq_message_age_seconds_bucket{queue="deferred",le="10000.0"}': 20
      postfix_qmgr_messages_removed_total: 30
    # 12 mails are greylisted, and 8 to mistyped domains have gathered over days.
    quiet:
      'postfix_showq_message_age_seconds_count{queue="deferred"}': 20
      'postfix_showq_message_age_seconds_bucket{queue="deferred",le="1000"}': 12
      'postfix_showq_message_age_seconds_bucket{queue="deferred",le="10000"}': 13
      postfix_qmgr_messages_removed_total: 30
  queue-grows:
    tried: false
    promql: ${ALL} (${QUEUED}{queue!="hold"}) > 1000 and ${ALL} (delta(${QUEUED}{queue!="hold"}[5m])) > 50
    for: 10m
    means: full
    words: More than 1,000 mails wait in Postfix, and their number keeps growing
    message: "The queue of {service} keeps growing: {value} mails wait"
    why: Mails arrive late. `qshape active deferred` shows their destinations. Look also for a loop, or an account that sends spam.
    fires: { 'postfix_showq_message_age_seconds_count{queue="active"}': 1000+50x46 }
    # A newsletter is being sent.
    quiet: { 'postfix_showq_message_age_seconds_count{queue="active"}': 0 18000-100x46 }

charts:
  Mails:
    unit: /s
    lines:
      accepted: rate(postfix_cleanup_messages_processed_total)
      left the queue: rate(${DONE})
      rejected: sum(rate(postfix_smtpd_messages_rejected_total))
    rules: [down, refuses-mail]
  Queues:
    lines: { "{{queue}}": "${QUEUED}" }
    rules: [queue-stuck, cannot-deliver, queue-grows]
  Mean age of queued mails:
    unit: s
    lines: { "{{queue}}": "postfix_showq_message_age_seconds_sum / clamp_min(${QUEUED}, 1)" }
  Connections:
    unit: /s
    lines:
      { new: rate(postfix_smtpd_connects_total), failed logins: rate(postfix_smtpd_sasl_authentication_failures_total) }
    rules: [turns-clients-away]
