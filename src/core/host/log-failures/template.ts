// Finds out whether a log line tells of a failure, and of which kind. JSON and logfmt are read as text, so a line that is cut still counts.
//
// A template has only the first words of the message, and the words of failure. All others may be names, which would split a kind.

const anyOf = (flags: string, ...patterns: RegExp[]) =>
  new RegExp(patterns.map(({ source }) => source).join('|'), flags);

/** A word in lower case counts only where loggers put the level, because requests and names have it, too. */
const ERROR_MARKS = [
  /(?<![\w/=-])(?:ERROR|FATAL|CRITICAL|PANIC|SEVERE)\b|^(?:[\w.]*(?:Error|Exception)|error|fatal|panic)[: ]/,
  /\[(?:\w*:)?(?:error|crit|alert|emerg|fatal)\]|\b(?:level|lvl|severity)"?[=:] ?"?(?:error|fatal|critical|panic|50|60)\b/i,
];
/** Something that the program needs is missing, or says no. */
const SURE = anyOf(
  'i',
  /\brefused\b|no route to host|no space left|read-?only (?:file|database|replica|transaction)|quota exceeded|out of memory/,
  /too many (?:open files|connections|clients)|(?:permission|access) ?denied|password authentication failed|input\/output error/,
  /deferred[: ]+\(|deferred:|\bdefer \(|certificate (?:has expired|verify failed)|name or service not known|no such host|could not resolve/,
  /\bE(?:CONNREFUSED|TIMEDOUT|HOSTUNREACH|NOTFOUND|NOSPC|ROFS|MFILE|ACCES)\b|\btimeout (?:after|while|expired|exceeded)|i\/o timeout/,
);
const WORDS = anyOf(
  'gi',
  SURE,
  /(?:error|exception)\b|\b(?:err|fatal|panic(?:ked)?|traceback|fail(?:s|ed|ing|ure)?|cannot|can't|could(?: not|n't)|unable)\b/,
  /\b(?:denied|rejected|bounced|forbidden|unauthorized|unavailable|unreachable|timed out|deadline exceeded|giving up)\b/,
  /\b(?:status|code|http|returned|answered|responded|response)(?:_?code| with)?[":= ]{1,3}(?:5\d\d|40[13]|429)\b(?! ?(?:ms|bytes|rows))/,
);
const FAILURE_KEY =
  /\b\w{0,20}(?:err|exception|fatal|panic|fail|reject|bounce|denied|refused|forbidden|un(?:reachable|available|authorized))\w{0,20}["']?[=:] ?/;
const EMPTY_VALUE =
  /(?:["']?0(?:\.0+)?|null|<?nil|none|false|""|''|(?:map)?\[ ?\]|\{ ?(?:["']\w{1,20}["']: ?0,? ?){0,5}\})(?![\w.:])/;
/** Such as `0 failed`, `NOERROR`, `"error":null`, and the words in paths, addresses and names of hosts. */
const NO_FAILURE = anyOf(
  'gi',
  /(?<![\w:.=-])(?:0 |no[ _-]?|without )(?:err|fail|reject)\w*/,
  new RegExp(`${FAILURE_KEY.source}${EMPTY_VALUE.source}`),
  /(?<!input|\bi)[/@][^\s"',]*|(?<![\w.-])(?:[\w-]{1,63}\.){1,9}(?:com|org|net|io|example|test|local)\b/,
);
/** The program reports a success, or writes for its developers. */
const NO_COMPLAINT = anyOf(
  '',
  /^(?:(?!fail|error|not |no |last )[^]){0,200}\b[Ss]uccess(?:ful|fully)\b|(?<!not )\b(?:successfully|succeeded)\W{0,3}$/,
  /^.{0,60}?(?:\b(?:DEBUG|TRACE|DBG)\b|\[(?:debug|trace)\]|\blevel"?[=:] ?"?(?:debug|trace))/,
);
/** Anybody on the internet can cause these lines. So does a check of MySQL's port. */
export const OF_STRANGERS = anyOf(
  'i',
  /authentication failure;|\]: sasl \S+ authentication failed|\(auth failed|authenticator failed for|rejected rcpt|noqueue: reject/,
  /failed (?:password|login)|invalid user\b|'vedette-check'|" was not found in "|password mismatch|' denied$| resolving '/,
  /login attempt(?!.{0,200}(?:refused|timed? ?out|unreach|unavailable|ENOTFOUND))|query failed \([\w ]+\) for \S{1,255}\/IN\//,
  /tls handshake error|ssl_accept|handshaking, client|client denied|forbidden by|is forbidden, client|limiting requests/,
  /\b(?:AH00128:|\d\]) file does not exist|directory\), client|not found or unable to stat|script unknown|no route matches|http_host header/,
);
const FRAME = /^\s+(?:at|File|raise|throw|from|except) /;
const MESSAGE = /\b(?:msg|message|event)"?[=:]/;
const DATE_OR_LEVEL =
  /^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|[AP]M|UTC|[A-Z]{1,2}[SDE]T|INFO|WARN|WARNING)$/;
const EXCEPTION = /\b[A-Z][A-Za-z]+(?:Error|Exception)\b/;
const PLAIN_WORD = /(?<![^\s"[])[a-z]{2,}(?![^\s",:\]])/gi;

export const withoutHarmless = (text: string): string => text.replace(NO_FAILURE, '_');
export const hasErrorLevel = (text: string): boolean => ERROR_MARKS.some((mark) => mark.test(text));
export const isSure = (template: string): boolean => SURE.test(template);
/** False if only its level says so. */
export const namesFailure = (template: string): boolean => template.replace(/\berr(?:or)?\b/gi, '').search(WORDS) >= 0;

/** Returns null if the line tells of no failure. @param isUrgent true if its priority is `err` or worse. */
export function templateOf(text: string, isUrgent = false): string | null {
  const isError = isUrgent || hasErrorLevel(text);
  if ((!isError && (text.search(WORDS) < 0 || NO_COMPLAINT.test(text))) || FRAME.test(text)) return null;
  const rest = withoutHarmless(text);
  const words = new Set(rest.match(WORDS));
  if (!isError && words.size === 0) return null;
  const message = rest.slice(MESSAGE.exec(rest)?.index).replace(MESSAGE, '');
  const first = message.match(PLAIN_WORD)?.filter((word) => !DATE_OR_LEVEL.test(word) && !words.has(word)) ?? [];
  return [...first.slice(0, 2), ...words, EXCEPTION.exec(rest)].join(' ');
}
