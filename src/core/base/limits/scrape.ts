// Limits of an agent's scraper. Its queue has the limits of the agent's queue of rows, for itself.
import { KIB, MIB } from './units.ts';

export const scrape = {
  /** Samples of one page. The later ones are left out, with an alert. */
  samplesMax: 100_000,
  /** Characters of one page. The rest is left out, with an alert. 25,000 series of cAdvisor with 2,000 characters each take 48 MiB. */
  pageSizeMax: 128 * MIB,
  /** Bytes of a page in protobuf, which is in memory as a whole. With more, the request fails. Its samples and lines count as those of the same page in text. */
  protobufBytesMax: 64 * MIB,
  /** A target that has shown only classic histograms is asked for native ones at this interval, unless its scrape job says what it wants. */
  probeEveryMs: 5 * 60_000,
  /** Lines of one page, including empty ones and comments. With more, the scrape fails. */
  linesMax: 2_000_000,
  /** Characters of one line; a longer one is left out. 64 labels of 4,096 characters fit, even if all of them are escaped. */
  lineSizeMax: 1 * MIB,
  /** Characters of a page whose shape the agent keeps, so that it only has to read its numbers. A larger page costs more time and memory. */
  shapeSizeMax: 8 * MIB,
  /** The labels of one line; a line with more is left out. */
  lineLabelsMax: 1_000,
  /**
   * The labels of all series of one target, their characters, and their different names and values. Beyond this, lines
   * with new series are left out.
   */
  labelsMax: 6_000_000,
  labelsSizeMax: 256 * MIB,
  wordsMax: 1_000_000,
  /** The characters of the names in comments with a type. Beyond this, the earlier types are forgotten. */
  typesSizeMax: 16 * MIB,
  /** All files of --textfile together. One that does not fit is left out. */
  textfileBytesMax: 16 * MIB,
  /**
   * With --node-metrics, an agent reports cAdvisor's series for this many containers, and reads this many files for
   * each kind of sensor.
   */
  containersMax: 1_000,
  sensorFilesMax: 2_000,
  /** The interfaces, the disks, and the datasets of a ZFS pool that --node-metrics reports. Others are left out, with a line in the log. */
  devicesMax: 2_000,
  /** A scrape fails if the agent has waited this long for the service. The time in which the agent reads the page does not count. */
  waitMs: 10_000,
  redirectsMax: 20,
  /** The shortest `scrape_interval` and `refresh_interval` of --scrape-config. */
  intervalMinMs: 100,
  /** The connection to a target of --scrape-config stays open for two intervals after a scrape, but at most this long. */
  idleMaxMs: 5 * 60_000,
  /**
   * The targets of one scrape job, after relabelling, and the size of their labels. Beyond this, targets are left out,
   * with an alert. They are taken from the job's largest files or other sources.
   */
  jobTargetsMax: 10_000,
  jobSizeMax: 192 * MIB,
  /**
   * The size of all targets of one answer, file, static group or object of Kubernetes. A larger one counts as broken. The size of a target
   * is 256, plus the characters of its labels, plus 64 for each label.
   */
  foundSizeMax: 64 * MIB,
  /** The size of the labels that the rules of relabelling write for one target or series. */
  relabelSizeMax: 1 * MIB,
  /** A YAML file of targets is read in parts of whole groups, and a part may have this size. Parsing takes over a hundred times as much memory. */
  yamlPartSizeMax: 1 * MIB,
  /** The dropped targets of one scrape job that are shown, unless `keep_dropped_targets` is lower. */
  droppedShownMax: 1_000,
  /** A file of --scrape-config, or the answer of a source of targets. A larger one counts as broken. */
  configBytesMax: 16 * MIB,
  /** The interval at which these files are read. A change counts when the file has stayed the same for `settleMs`. */
  filesEveryMs: 5_000,
  settleMs: 250,
  /** The results that each rule of relabelling remembers. */
  matchesKept: 5_000,
  /** Samples of one request to a broker, and the characters of their labels. The agent compresses a request without a pause. */
  requestSeries: 2_000,
  requestLabelsSize: 512 * KIB,
  /** The requests of one scrape that are sent together. */
  requestsInFlight: 4,
  /** The scrapes that are sent together, and their compressed size. If an answer takes 300 ms, that allows 200 scrapes a second. */
  scrapesInFlight: 64,
  bytesInFlight: 2 * MIB,
  /** The requests of --scrape-config wait `waitMs` for others, and share calls of `bytesMax`. After a call that was not wholly stored, each is sent by itself for `restMs`. */
  joint: { waitMs: 150, bytesMax: 512 * KIB, restMs: 60_000 },
  /** After this time a request is sent again. A broker gives up earlier, after `protocols.acknowledgeMs`. */
  requestMs: 15_000,
  /** Backoff after a failed request. */
  retryBaseMs: 250,
  retryMaxMs: 5_000,
} as const;
