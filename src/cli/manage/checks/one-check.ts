// The actions of `vedette checks` that take the name of one check.
import type { Json } from '../../../actors/base/api/table/json.ts';
import { invalidArgument, VedetteError } from '../../../core/base/errors.ts';
import { print } from '../../common/print/output.ts';
import { type AskBrokers, findBrokers } from '../../common/ask-brokers.ts';
import type { Values } from '../../common/flags.ts';
import { jsonLine, printable } from '../../common/print/printable.ts';
import { showHistory } from './history.ts';
import { urlToCall } from './jobs.ts';

type Words = readonly string[];
/** Returns the answer for --json, and for people a line, or a function that prints. */
type Act = (ask: AskBrokers, check: Json<'Check'>, values: Values) => Promise<readonly [object, string | (() => void)]>;

const withCheck =
  (act: Act) =>
  async (values: Values, [name, extra]: Words): Promise<number> => {
    // The error must not repeat a URL, which may have a password.
    if (name === undefined || extra !== undefined || !/^\w[\w.-]*$/.test(name))
      throw invalidArgument('words', `vedette checks ${values.words[0]} takes the name of one check`);
    const ask = await findBrokers(values);
    const [answer, shown] = await act(ask, await ask('GET /api/v1/checks/{name}', { params: { name } }), values);
    if (values.switch('json')) print(jsonLine(answer));
    else if (typeof shown === 'string') print(`${printable(shown)}\n`);
    else shown();
    return 0;
  };

const setPaused = (action: 'pause' | 'resume') =>
  withCheck(async (ask, { name }) => {
    const check = await ask(`POST /api/v1/checks/{name}/${action}`, { params: { name } });
    return [check, `${name} is ${action}d`];
  });

function setTitle(values: Values, [name, title, extra]: Words): Promise<number> {
  if (name === undefined || title === undefined || extra !== undefined)
    throw invalidArgument('words', 'write vedette checks title NAME "TEXT"; "" removes the title');
  return withCheck(async (ask) => {
    const check = await ask('PUT /api/v1/checks/{name}', { params: { name }, body: { title } });
    return [check, check.title === undefined ? `${name} has no title` : `${name} has the title "${check.title}"`];
  })(values, [name]);
}

function urlAnswer(name: string, brokerUrl: string, values: Values): [object, string] {
  const pingUrl = urlToCall(brokerUrl, values);
  return [{ name, pingUrl }, pingUrl];
}

export const oneCheckActions = {
  title: setTitle,
  history: withCheck(async (ask, { name }) => {
    const history = await ask('GET /api/v1/checks/{name}/history', { params: { name } });
    return [history, () => showHistory(history)];
  }),
  pause: setPaused('pause'),
  resume: setPaused('resume'),
  url: withCheck(async (_, { name, url, pingUrl }, values) => {
    if (pingUrl !== undefined) return urlAnswer(name, pingUrl, values);
    const why = url === '' ? 'only admins see it' : 'it is no scheduled job';
    throw new VedetteError('FAILED_PRECONDITION', `${name} shows no secret URL: ${why}`);
  }),
  'replace-url': withCheck(async (ask, { name }, values) => {
    const { pingUrl } = await ask('POST /api/v1/checks/{name}/ping-url', { params: { name } });
    return urlAnswer(name, pingUrl, values);
  }),
};
