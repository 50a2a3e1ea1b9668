// The actions of `vedette alerts` that list and delete inhibitions. `apply` stores them.
import type { Json } from '../../../actors/base/api/table/json.ts';
import { inhibitionKind } from '../../../core/alerts/inhibitions/inhibition.ts';
import { invalidArgument } from '../../../core/base/errors.ts';
import { findBrokers } from '../../common/ask-brokers.ts';
import { printList } from '../../common/document-actions.ts';
import type { Values } from '../../common/flags.ts';
import { cell, table } from '../../common/print/table.ts';
import { print, printAnswer } from '../../common/print/output.ts';

export const inhibitions = (values: Values): Promise<number> =>
  printList<Json<'Inhibition'>>(values, inhibitionKind, (all) => {
    print(
      table(
        ['name', 'source', 'target', 'equal'],
        all.map(({ name, builtIn, source, target, equal }) => [
          cell(name, builtIn ? 'dim' : undefined),
          cell(source.join(', ')),
          cell(target.join(', ')),
          cell(equal.join(', ') || '–'),
        ]),
      ),
    );
  });

export async function uninhibit(values: Values, [name, extra]: readonly string[]): Promise<number> {
  if (name === undefined || extra !== undefined)
    throw invalidArgument(
      'words',
      'vedette alerts uninhibit takes the name of an inhibition; vedette alerts inhibitions lists them',
    );
  const ask = await findBrokers(values);
  const answer = await ask('DELETE /api/v1/alerts/inhibitions/{name}', { params: { name } });
  printAnswer(values, answer, `${name} is deleted\n`);
  return 0;
}
