// The names of the kinds of receivers. all.ts has the kind for each.

export type ReceiverKind =
  | 'webhook'
  | 'slack'
  | 'telegram'
  | 'discord'
  | 'teams'
  | 'dingtalk'
  | 'feishu'
  | 'wecom'
  | 'alertmanager'
  | 'email'
  | 'ntfy'
  | 'pagerduty'
  | 'heartbeat'
  | 'rotation';
