// Reads the rules of --remote-write-filter: `write_relabel_configs`, alone in a file or in an item of `remote_write` of a prometheus.yml.
//
// Invariant: a file without rules for this receiver is an error. Without a filter, the receiver would get all series.
import type { WriteFilter } from '../../data/protocols/encode-write-request.ts';
import { parseUrl } from '../../base/net/url.ts';
import { type ConfigDocument, type Fields, type Finding, readFields } from './config-fields.ts';
import { readExternalLabels } from './config.ts';
import { type Dialect, readRelabelling } from './relabel.ts';
import type { SourceContext } from './source-settings.ts';

const RULES = 'write_relabel_configs';

type FilterContext = Dialect & Pick<SourceContext, 'environment'> & { readonly findings: Finding[] };

/** The other fields are the business of `vedette prometheus check`. */
function leniently(fields: Fields): Fields {
  fields.accept(...Object.keys(fields.values));
  return fields;
}

/** Logins and parameters may differ. */
function receiverOf(text: string): string {
  const url = parseUrl(text);
  return url === null ? '' : `${url.host}${url.pathname}`;
}

function holderOfRules(top: Fields, url: string): Fields | null {
  if (!top.has('remote_write')) return top;
  const receiver = receiverOf(url);
  const items = top.list('remote_write').map(leniently);
  const [item, other] = items.filter((one) => receiverOf(one.text('url')) === receiver);
  if (item !== undefined && other === undefined) return item;
  const count = item === undefined ? 'no item' : 'more than one item';
  top.report(
    'error',
    'remote_write',
    `${count} of remote_write has the url of ${receiver}; put its ${RULES} into a file of their own`,
  );
  return null;
}

/** Use the result only if no finding is an error. @param url the value of --remote-write. */
export function readWriteFilter(
  file: string,
  document: ConfigDocument,
  url: string,
  context: FilterContext,
): WriteFilter {
  return readFields(file, document, context.findings, (top) => {
    const external = Object.entries(readExternalLabels(leniently(leniently(top).map('global')), context));
    const holder = holderOfRules(top, url);
    if (holder === null) return () => false;
    if (!holder.has(RULES)) holder.report('error', '', `${RULES} is missing; "${RULES}: []" sends all series`);
    const relabel = readRelabelling(holder, RULES, context);
    return (labels) => {
      // As in Prometheus, the rules see the external labels, and the receiver gets them.
      for (const [name, value] of external) if (value !== '' && !labels.has(name)) labels.set(name, value);
      return relabel(labels);
    };
  });
}
