// Reads the body of a response up to a limit, and judges it. A body without a length may be a stream that never ends.
import type { IncomingMessage } from 'node:http';
import { type Expect, textProblem } from '../../../core/features/checks/expect.ts';
import { limits } from '../../../core/base/limits.ts';
import { sizeText } from '../../../core/base/text/units.ts';
import { decompress } from '../outgoing/decompress.ts';
import { pageEndOf, type PageState } from './page-end.ts';
import { TITLE_BYTES, titleClause } from './page-title.ts';
import { Down } from './reasons.ts';
import type { Run } from './run.ts';
import { createSearch, type TextSearch } from './text-search.ts';

const { bodyBytesMax, streamMs } = limits.checks;

/** The times of pieces are kept in steps of this length. */
const STEP_MS = 20;

/** A stream sends something in each third of its time. A page that hangs does not, even if it came in several parts. */
function isFlowing(steps: ReadonlySet<number>): boolean {
  const [first = 0] = steps;
  const length = performance.now() / STEP_MS - first;
  return new Set([...steps].map((step) => Math.min(2, Math.floor((3 * (step - first)) / length)))).size === 3;
}

/** In a page that cannot be read, a text that is not ASCII is neither there nor absent. */
function searchProblem({ found, isUnreadable }: TextSearch, expect: Expect): string {
  const isInDoubt = (text: string) => isUnreadable() && !found.has(text) && /\P{ASCII}/u.test(text);
  const problem = textProblem(expect, (text) => found.has(text) || (text === expect.text && isInDoubt(text)));
  if (problem !== '' || ![expect.text, expect.absent].some(isInDoubt)) return problem;
  return 'page is not UTF-8 and declares no charset, so only ASCII text can be searched';
}

/** @param mayQuote true if a reason may have the title of the page. */
export async function judgeBody(run: Run, response: IncomingMessage, expect: Expect, mayQuote: boolean): Promise<void> {
  const { 'content-length': length, 'content-encoding': encoding = '' } = response.headers;
  const texts = [expect.text, expect.absent].filter((text) => text !== '');
  if (texts.length > 0 && /zstd/i.test(encoding))
    throw new Down('body is compressed with zstd, which cannot be searched');
  const type = response.headersDistinct['content-type']?.join() ?? '';
  const search = createSearch(texts, type);
  // Servers send the head of a page before they build it, so the status alone says little.
  const pageEnd = pageEndOf(type);
  const steps = new Set<number>();
  // Some radios and cameras state a huge length.
  const mayBeEndless = length === undefined || Number(length) > bodyBytesMax;
  let [bytes, problem] = [0, ''];
  let cutBy: unknown;
  const head: Buffer[] = [];
  const down = (reason: string): Down => new Down(reason + titleClause(Buffer.concat(head), response));

  async function* received(): AsyncGenerator<Buffer> {
    try {
      yield* response;
    } catch (error) {
      cutBy = error;
    }
  }

  function take(piece: Buffer): void {
    search.take(piece.subarray(0, bodyBytesMax - bytes));
    if (mayQuote && texts.length > 0 && bytes < TITLE_BYTES) head.push(piece.subarray(0, TITLE_BYTES));
    bytes += piece.length;
    problem = searchProblem(search, expect);
    if (search.found.has(expect.absent)) throw down(problem);
    if (!mayBeEndless) return;
    if (piece.length > 0) steps.add(Math.floor(performance.now() / STEP_MS));
    const page: PageState = pageEnd?.(piece) ?? 'whole';
    const awaitsEnd = page === 'open' || (page === 'unknown' && expect.text === '');
    run.missing = () => (problem === '' && awaitsEnd && !isFlowing(steps) ? null : problem);
    // A forbidden text may come late, so its search takes all the time that there is.
    if (problem === '' && expect.absent === '' && !awaitsEnd) run.endWithin(streamMs);
  }

  take(Buffer.alloc(0));
  for await (const piece of decompress(received(), encoding, 'lenient')) {
    take(piece);
    if (bytes > bodyBytesMax) break;
  }
  const isLonger = bytes > bodyBytesMax;
  // Some servers state the length before compression.
  if (cutBy !== undefined && !isLonger && bytes !== Number(length)) throw cutBy;
  if (problem !== '') throw down(isLonger ? `${problem} in the first ${sizeText(bodyBytesMax)}` : problem);
}
