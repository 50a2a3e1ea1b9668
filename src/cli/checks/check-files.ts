// Checks in YAML or JSON files:
//
//   checks:
//     home: https://example.com
//     shop: { url: https://shop.example.com/health, every: 10s, expect: { text: ok } }
//     backup: { heartbeat: 25h }
import { checkFields } from '../../core/alerts/fields.ts';
import { checkName } from '../../core/alerts/rule.ts';
import { parseCheck } from '../../core/checks/check.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';
import { isObject } from '../../core/is-object.ts';
import type { Path, YamlDocument } from '../alerts/yaml-documents.ts';
import { documentsIn } from '../common/yaml-files.ts';

export interface CheckFiles {
  /** The bodies for the HTTP API. */
  readonly checks: Map<string, unknown>;
  /** `FILE:LINE: what is wrong`. */
  readonly problems: string[];
}

/** The reader of YAML returns every value as it is written, so `true` is a text. */
function bodyOf(written: unknown): unknown {
  if (typeof written === 'string') return { url: written };
  const insecure = isObject(written) ? written['insecure'] : undefined;
  if (typeof insecure !== 'string' || !/^(?:true|false)$/i.test(insecure)) return written;
  return { ...(written as object), insecure: insecure.toLowerCase() === 'true' };
}

function addDocument({ checks, problems }: CheckFiles, file: string, { content, lineOf }: YamlDocument): void {
  function attempt(path: Path, prefix: string, read: () => void): void {
    try {
      read();
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      problems.push(`${file}:${lineOf([...path, ...(error.field ?? '').split('.')])}: ${prefix}${error.message}`);
    }
  }

  attempt([], '', () => {
    const entries = checkFields(content ?? {}, ['checks'], 'file of checks')['checks'] ?? {};
    if (!isObject(entries))
      throw invalidArgument('checks', 'checks must have an entry for each name, such as "shop: https://example.com"');
    for (const [name, written] of Object.entries(entries))
      attempt(['checks', name], `${name}: `, () => {
        if (checks.has(checkName(name)))
          throw invalidArgument('name', 'an earlier file or document has this name, too; rename one of them');
        const body = bodyOf(written);
        parseCheck(body);
        checks.set(name, body);
      });
  });
}

/** @throws VedetteError INVALID_ARGUMENT if a path does not exist, or a folder has no such file. */
export function readCheckFiles(paths: readonly string[], warn: (message: string) => void): CheckFiles {
  const files: CheckFiles = { checks: new Map(), problems: [] };
  for (const [path, document] of documentsIn(paths, files.problems, warn)) addDocument(files, path, document);
  return files;
}
