// The limits that docs/reference/limits.md lists: those by which a user is refused or loses something. Tunings such as backoffs, batch sizes
// and caches stay out. A name brings along the other fields that its comment describes.

/** By heading, and then by the group in `limits`: the names of fields, with spaces between them. */
export const USER_LIMITS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  Cluster: {
    peers: 'brokersMax foundersMax',
    ingest: 'sessionsMax',
    control: 'documents.max waitingMax',
    log: 'bytesMax reserveBytes',
    history: 'oldSamplesShare',
    upkeep: 'afterBackupMs bucket.objectBytesMax',
    commands: 'answerMs',
  },
  Memory: { memory: 'tightBytes shortBytes' },
  Access: {
    access: 'logins.max loginsPerPerson loginMs linkMs tokenMaxMs audit.changes',
    signOn: 'attemptMs',
  },
  Agent: {
    agent: 'queueAgeMaxMs queueBytesMax queueMemoryBytesMax coresMax filesystemsMax programsMax',
    containers: 'followedMax',
    systemd: 'unitsMax',
    disks: 'max',
    services: 'listMax upstreamsMax statementMs',
    connections: 'socketsMax peersMax',
    sites: 'max',
    hostChanges: 'stored.max perHostMax',
  },
  Scripts: { scripts: 'max everyMinMs outputBytesMax labelsMax' },
  Logs: {
    logLines: 'linesMax perHostMax',
    logCounts: 'filesMax roundBytesMax',
    logSearch: 'hostsMax linesMax lineLengthMax hostBytesMax namesMax searchMs patternsMax',
  },
  Series: {
    frames: 'seriesPerHostMax seriesBytesMax labelsMax hostLabelsMax',
    series: 'labelBytesEach definitionBytesMax idleMs',
  },
  Scraping: {
    scrape: `samplesMax pageSizeMax protobufBytesMax linesMax lineSizeMax labelsMax textfileBytesMax containersMax devicesMax
      intervalMinMs jobTargetsMax foundSizeMax yamlPartSizeMax configBytesMax`,
    targets: 'peersMax targetSizeMax',
    names: 'stored.max localMax',
    kubernetes: 'objectsMax endpointsMax secretsMax',
  },
  'Remote write and OTLP': {
    protocols:
      'requestBytesMax seriesMax pointItemsMax histogramSamplesPerRequestMax histogramBytesMax waitingSamplesMax acknowledgeMs',
    deltas: 'bucketsMax raisedSamplesMax',
  },
  PromQL: {
    promql: `lengthMax stepsMax seriesMax valuesMax histogramValuesMax heldPartSamplesMax histogramSamplesMax labelsLengthMax answerValuesMax
      answerBytesMax samplesMax regexSizeMax depthMax deadlineMs atOnce`,
    history: 'samplesMax exactSamplesMax',
  },
  'Other queries': {
    queries: 'rowsMax valuesMax hostsMax patternsMax batchMax',
    compute: 'stepsMax labelsMax deadlineMs',
    explain: 'kMax rangeMaxMs deadlineMs',
    dashboard: 'answerValuesMax',
  },
  Subscriptions: {
    subscriptions: 'patternsMax bufferedBytesMax',
    dashboard: 'subscriptionsPerConnectionMax liveQueriesMax liveEveryMinMs liveResultBytesMax',
    webTransport: 'connectionsMax',
  },
  Alerts: {
    alerts: `activeMax prometheus.activeMax prometheus.queriesMax prometheus.textsLengthMax templates.depthMax windowMaxMs testMaxMs
      relatedMax textMax silences.stored.max silences.whyLengthMax matchers.max inhibitions.max acceptances.max acknowledgedMax`,
    promql: 'recordEveryMinMs',
  },
  Notifications: {
    alerts: 'routingMaxMs groupByMax onCall.windowsMax routes.fileLengthMax namedMax lineMax sendMs giveUpAfterMs',
  },
  Checks: {
    checks: `max lengthMax titleMax everyMaxMs timeoutMaxMs retriesMax dependsOnMax heartbeatMaxMs bodyBytesMax headerBytesMax
      redirectsMax runnersMax runsKept`,
  },
  'Status pages': { statusPages: 'max checksMax nameLengthMax notesMax noteLengthMax days outagesMax' },
  Dashboards: { dashboards: 'stored.max bytesMax panelsMax itemsMax nestedSectionsMax nameLengthMax windowMinMs' },
  Annotations: { annotations: 'stored.max ofToken.max textLengthMax aheadMaxMs' },
  MCP: { mcp: 'answerBytesMax textLengthMax pointsMax resultBytesMax' },
  'Requests and files': {
    http: 'requestHeadBytesMax responseHeadBytesMax serverIdleMs',
    requests: 'decodedBytesMax jsonBytesMax listItemsMax depthMax aliasBytesMax',
    userFile: 'bytesMax',
  },
};
