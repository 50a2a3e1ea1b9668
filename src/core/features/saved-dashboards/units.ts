// The units and reducers that a panel can name (docs/dashboards.md). Besides our own, these are the ids of Grafana.

export interface Unit {
  /**
   * How a value is written:
   * - `plain` with all digits (1234567), `count` shortened (1.23 M req/s), `si` and `binary` with a prefix (1.23 MW, 1.2 MiB);
   * - `time` in one unit (1.5 h), `duration` in two (1 h 30 min), `date` as a date, and `since` as the time from then until now;
   * - `bool` as one of the two words in `symbol`.
   */
  readonly form: 'plain' | 'count' | 'si' | 'binary' | 'time' | 'duration' | 'date' | 'since' | 'bool' | 'hex' | 'sci';
  readonly symbol: string;
  /** Converts a value to the unit of `symbol`, or to seconds. */
  readonly factor: number;
  /** Stands before the number, such as a currency. */
  readonly prefix?: string;
}

const [KI, MI, GI, TI, PI] = [2 ** 10, 2 ** 20, 2 ** 30, 2 ** 40, 2 ** 50];

/** A line has a form, a symbol, and the ids with their factors. */
const SCALED: readonly (readonly [Unit['form'], string, Readonly<Record<string, number>>])[] = [
  ['plain', '', { plain: 1, locale: 1, string: 1 }],
  ['count', '', { none: 1, short: 1, sishort: 1 }],
  ['plain', '%', { '1': 100, percentunit: 100, '%': 1, percent: 1 }],
  ['binary', 'B', { By: 1, bytes: 1, kbytes: KI, mbytes: MI, gbytes: GI, tbytes: TI, pbytes: PI }],
  ['binary', 'B/s', { 'By/s': 1, binBps: 1, KiBs: KI, MiBs: MI, GiBs: GI, TiBs: TI, PiBs: PI }],
  ['binary', 'b', { bits: 1 }],
  ['binary', 'b/s', { binbps: 1, Kibits: KI, Mibits: MI, Gibits: GI, Tibits: TI, Pibits: PI }],
  ['si', 'B', { decbytes: 1, deckbytes: 1e3, decmbytes: 1e6, decgbytes: 1e9, dectbytes: 1e12, decpbytes: 1e15 }],
  ['si', 'B/s', { Bps: 1, KBs: 1e3, MBs: 1e6, GBs: 1e9, TBs: 1e12, PBs: 1e15 }],
  ['si', 'b', { decbits: 1 }],
  ['si', 'b/s', { bps: 1, Kbits: 1e3, Mbits: 1e6, Gbits: 1e9, Tbits: 1e12, Pbits: 1e15 }],
  ['si', 'Hz', { hertz: 1, rothz: 1, rotkhz: 1e3, rotmhz: 1e6, rotghz: 1e9 }],
  ['si', 'W', { mwatt: 1e-3, watt: 1, kwatt: 1e3, megwatt: 1e6, gwatt: 1e9 }],
  ['si', 'Wh', { watth: 1, kwatth: 1e3, mwatth: 1e6 }],
  ['si', 'V', { mvolt: 1e-3, volt: 1, kvolt: 1e3 }],
  ['si', 'A', { mamp: 1e-3, amp: 1, kamp: 1e3 }],
  ['si', 'Ah', { mamph: 1e-3, amph: 1, kamph: 1e3 }],
  ['si', 'VA', { voltamp: 1, kvoltamp: 1e3 }],
  ['si', 'VAr', { voltampreact: 1, kvoltampreact: 1e3 }],
  ['si', 'J', { joule: 1 }],
  ['si', 'Ω', { mohm: 1e-3, ohm: 1, kohm: 1e3, Mohm: 1e6 }],
  ['si', 'm', { lengthmm: 1e-3, lengthm: 1, lengthkm: 1e3 }],
  ['si', 'g', { massmg: 1e-3, massg: 1, masskg: 1e3 }],
  ['si', 'L', { mlitre: 1e-3, litre: 1 }],
  ['si', 'bar', { pressurembar: 1e-3, pressurebar: 1, pressurekbar: 1e3 }],
  ['si', 'Pa', { pressurepa: 1, pressurekpa: 1e3 }],
  ['si', 'H/s', { Hs: 1, KHs: 1e3, MHs: 1e6, GHs: 1e9, THs: 1e12, PHs: 1e15 }],
  ['si', 'FLOPS', { flops: 1, mflops: 1e6, gflops: 1e9, tflops: 1e12, pflops: 1e15 }],
  ['time', '', { ns: 1e-9, µs: 1e-6, ms: 1e-3, timeticks: 0.01, s: 1, m: 60, h: 3600, d: 86_400 }],
  ['duration', '', { dtdurationms: 1e-3, clockms: 1e-3, dtdurations: 1, clocks: 1, dthms: 1, dtdhms: 1 }],
  ['date', '', { date: 1, dateTimeAsIso: 1e-3, dateTimeAsUS: 1e-3, dateTimeAsLocal: 1e-3, dateTimeAsSystem: 1e-3 }],
  ['date', '', { dateTimeAsIsoNoDateIfToday: 1e-3, dateTimeAsUSNoDateIfToday: 1e-3 }],
  ['date', '', { dateTimeAsLocalNoDateIfToday: 1e-3 }],
  ['since', '', { dateTimeFromNow: 1e-3 }],
  ['hex', '0x', { hex0x: 1 }],
  ['hex', '', { hex: 1 }],
  ['sci', '', { sci: 1 }],
];

/** Pairs of an id and its symbol. */
const SYMBOLS = {
  count: `/s=/s pps=p/s cps=c/s ops=ops/s reqps=req/s rps=rd/s wps=wr/s iops=io/s eps=evt/s mps=msg/s recps=rec/s rowsps=rows/s
    cpm=c/min opm=ops/min reqpm=req/min rpm=rd/min wpm=wr/min epm=evt/min mpm=msg/min recpm=rec/min rowspm=rows/min`,
  plain: `celsius=°C fahrenheit=°F farenheit=°F kelvin=K humidity=%H dB=dB dBm=dBm pixel=px degree=° radian=rad rotrpm=rpm ppm=ppm
    conppb=ppb conμgm3=μg/m³ conmgm3=mg/m³ congm3=g/m³ lux=lux lumens=lm Wm2=W/m² pressurehpa=hPa pressurepsi=psi pressurehg=inHg
    velocityms=m/s velocitykmh=km/h velocitymph=mph velocityknot=kn lengthin=in lengthft=ft lengthmi=mi masslb=lb masst=t
    areaM2=m² m3=m³ gallons=gal litreh=L/h flowlpm=L/min flowcms=m³/s flowcfm=cfm flowgpm=gpm accMS2=m/s²`,
  bool: 'bool=False/True bool_yes_no=No/Yes bool_on_off=Off/On',
} as const;

const UNITS = new Map<string, Unit>([
  ...SCALED.flatMap(([form, symbol, ids]) =>
    Object.entries(ids).map(([id, factor]) => [id, { form, symbol, factor }] as const),
  ),
  ...(['count', 'plain', 'bool'] as const).flatMap((form) =>
    SYMBOLS[form].split(/\s+/).map((pair) => {
      const [id = '', symbol = ''] = pair.split('=');
      return [id, { form, symbol, factor: 1 }] as const;
    }),
  ),
]);

/** The prefixes of `si`, in steps of 1,000. */
export const SI_PREFIXES = ['f', 'p', 'n', 'µ', 'm', '', 'k', 'M', 'G', 'T', 'P', 'E'];
const CURRENCIES: Readonly<Record<string, string>> = { USD: '$', EUR: '€', GBP: '£', JPY: '¥', INR: '₹' };

/** Also reads `suffix:TEXT`, `prefix:TEXT`, `count:TEXT`, `si:mV`, `currency:TEXT` and `time:FORMAT`. */
export function unitOf(id: string): Unit | undefined {
  const [, kind, text = ''] = /^(suffix|prefix|count|si|currency|time):(.*)$/.exec(id) ?? [];
  const code = /^currency([A-Z]{3})$/.exec(id)?.[1];
  if (code !== undefined) return { form: 'count', symbol: '', factor: 1, prefix: CURRENCIES[code] ?? `${code} ` };
  if (kind === 'suffix' || kind === 'count')
    return { form: kind === 'count' ? kind : 'plain', symbol: text.trim(), factor: 1 };
  if (kind === 'prefix' || kind === 'currency')
    return { form: kind === 'prefix' ? 'plain' : 'count', symbol: '', factor: 1, prefix: text };
  if (kind === 'time') return UNITS.get('dateTimeAsIso');
  if (kind !== 'si') return UNITS.get(id);
  const at = text.length > 1 ? SI_PREFIXES.indexOf(text.charAt(0).replace('μ', 'µ')) : -1;
  return { form: 'si', symbol: at < 0 ? text : text.slice(1), factor: at < 0 ? 1 : 1000 ** (at - 5) };
}

export const isKnownUnit = (unit: string): boolean => unitOf(unit) !== undefined;

/** Grafana's rare units become a suffix, which every release reads. */
const SUFFIXES = new Map(
  `candela=cd accFS2=f/sec² accG=g areaF2=ft² areaMI2=mi² acres=ac hectares=ha eflops=EFLOPS zflops=ZFLOPS yflops=YFLOPS conngm3=ng/m³
    conngNm3=ng/Nm³ conμgNm3=μg/Nm³ conmgNm3=mg/Nm³ congNm3=g/Nm³ conmgdL=mg/dL conmmolL=mmol/L currencymBTC=mBTC currencyμBTC=μBTC
    watthperkg=Wh/kg kwattm=kW-Min ev=eV farad=F µfarad=µF nfarad=nF pfarad=pF ffarad=fF henry=H mhenry=mH µhenry=µH flowcfs=cfs
    flowmlpm=mL/min forceNm=Nm forcekNm=kNm forceN=N forcekN=kN EHs=EH/s lengthcm=cm radbq=Bq radci=Ci radgy=Gy radrad=rad radsv=Sv
    radmsv=mSv radusv=µSv radrem=rem radexpckg=C/kg radr=R radsvh=Sv/h radmsvh=mSv/h radusvh=µSv/h rotrads=rad/s rotdegs=°/s Nm3=Nm³ dm3=dm³`
    .split(/\s+/)
    .map((pair) => pair.split('=') as [string, string]),
);

/** The unit that shows values as this one of Grafana does. There, `none` keeps all digits, and an unknown id follows the number as text. */
export function unitFromGrafana(id = ''): string {
  if (id === '' || id === 'none') return 'plain';
  return isKnownUnit(id) && !['1', 'By', 'By/s', 'date', 'plain'].includes(id)
    ? id
    : `suffix:${SUFFIXES.get(id) ?? id}`;
}

/** The ways to turn the values of a series or a column into one figure. They have the names and the meaning that they have in Grafana. */
export const REDUCERS = [
  'lastNotNull',
  'last',
  'firstNotNull',
  'first',
  'min',
  'max',
  'mean',
  'median',
  'sum',
  'count',
  'range',
  'diff',
  'delta',
  'changeCount',
  'distinctCount',
] as const;

export type Reducer = (typeof REDUCERS)[number];
