// Limits of `agent --connections`, and of the explanations that follow its waits.

export const connections = {
  /** The time between two scans, and the shorter one while waits come and go. */
  scanEveryMs: 2_000,
  quickScanEveryMs: 1_000,
  /** Scans are at least this far apart for each socket. So the cost does not grow with the sockets. */
  pausePerSocketMs: 3,
  /** On a host with more sockets, the agent reports no connections, and says so in its log. */
  socketsMax: 100_000,
  /** A shorter wait is ordinary work. */
  waitLeastMs: 1_000,
  /**
   * The pairs of a program and the server that it connects to, each with its own series; further servers count as
   * `other`. `portsMax` is the number of listening ports that have a series for their waiting clients.
   */
  peersMax: 128,
  portsMax: 64,
  /** A pair keeps its series for this time after its last connection. One that has not waited in this time gives way to one that waits. */
  keptMs: 15 * 60_000,
  /** The control groups, and the open files of all processes, that one search for the owners of sockets looks at. Others go by their user. */
  cgroupsMax: 5_000,
  descriptorsMax: 20_000,
  /** An explanation follows so many waits between programs, through at most so many programs. With more, it names no cause. */
  hopsMax: 3,
  programsMax: 16,
  /** The time before an outage with which its waits are compared. An agent must have reported for `beforeLeastMs` of it. */
  beforeMs: 10 * 60_000,
  beforeLeastMs: 10_000,
  /** The time between two looks at the networks of the host and its containers, and their number. */
  slotMs: 10_000,
  networksMax: 128,
  /** So often, the agent reads the sockets of the host, and of one container in turn. A closed connection stays there for a minute. */
  turnMs: 60_000,
  /** The containers with signs of trouble whose sockets it reads in a slot. */
  urgentTablesMax: 4,
  /** The part of a table of TCP sockets, and of Unix sockets, that it reads. */
  tableBytesMax: 65_536,
  unixBytesMax: 1_048_576,
  /** With --certificates: the web servers of one kind in a network, and the pairs of listener and name of the host. */
  webServersMax: 8,
  namesMax: 2_000,
  /** The part of a web server's configuration that the agent reads. */
  configBytesMax: 4_194_304,
  /** If the main file is in a container's image, the agent looks for sites in so many levels of its volumes, and so many directories of each. */
  searchedLevels: 4,
  searchedMax: 64,
  /** The handshakes of a slot after a reload, their timeout, and the least time between two for one name otherwise. */
  handshakesMax: 25,
  handshakeMs: 3_000,
  askEveryMs: 45_000,
  /** The same for a healthy certificate of a server whose reloads the agent sees, or that is no web server. */
  askRarelyMs: 10 * 60_000,
} as const;
