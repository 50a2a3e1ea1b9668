// Fills in the templates of one message.
//
// Invariant: a template that fails costs only its own field. That gets its default, and the message says what has failed.
import { VedetteError } from '../../base/errors.ts';
import type { Millis } from '../../base/ids.ts';
import { limits } from '../../base/limits.ts';
import type { Json } from '../../base/text/loose-json.ts';
import { parseTemplate, type Template } from '../../features/templates/parse.ts';
import { renderTemplate } from '../../features/templates/render.ts';
import { type Struct, templateError } from '../../features/templates/values.ts';
import { defaultTemplates, ZONE_TEMPLATE } from './default-templates.ts';
import { ALERTMANAGER } from './dialect.ts';
import { mapTexts } from './hidden-settings.ts';

export interface Filler {
  /** @param preset the template for a setting that is missing, or fails. */
  text(field: string, preset?: string, isHtml?: boolean): string;
  /** Fills in every text of a list or a map. */
  nested(field: string): unknown;
  /** For a template that is no setting. */
  of(field: string, source: string): string;
  /** A sentence about the first template that has failed so far, or ''. */
  failure(): string;
  /** The texts so far that people see beside the main one. */
  headings(): string;
}

export interface Filling {
  readonly settings: Json;
  readonly data: Struct;
  readonly templates: ReadonlyMap<string, Template> | undefined;
  /** True if the service has refused what the templates gave. Then only defaults are used. */
  readonly isPlain: boolean;
  readonly nowMs: Millis;
}

const HEADINGS = ['title', 'pretext', 'message_text', 'content', 'fields'];

export function createFiller({ settings, data, templates = defaultTemplates(), isPlain, nowMs }: Filling): Filler {
  const [zone] = templates.get(ZONE_TEMPLATE) ?? [];
  const free = { nowMs, localZone: typeof zone === 'string' ? zone : 'UTC', query: () => [], spend() {} };
  let units = 0;
  let headings = '';
  let failure = isPlain ? 'The service has refused the text of the templates.' : '';

  function spend(more: number): void {
    units += more;
    if (units > limits.alerts.routes.messageUnitsMax) throw templateError('the templates take too long together');
  }

  function fill(field: string, source: string, known: ReadonlyMap<string, Template>, isHtml = false): string | null {
    try {
      const defined = new Map(known);
      const template = parseTemplate(source, ALERTMANAGER, defined);
      const surroundings = known === defaultTemplates() ? free : { ...free, spend };
      const text = renderTemplate(template, data, surroundings, { dialect: ALERTMANAGER, defined, isHtml });
      if (HEADINGS.includes(field)) headings += text;
      return text;
    } catch (error) {
      if (!(error instanceof VedetteError)) throw error;
      failure ||= `The template of ${field} has failed: ${error.message}.`;
      return null;
    }
  }

  const of = (field: string, source: string): string => fill(field, source, templates) ?? '';

  return {
    text(field, preset = '', isHtml = false) {
      const source = settings[field];
      const own = isPlain ? null : fill(field, typeof source === 'string' ? source : preset, templates, isHtml);
      return own ?? fill(field, preset, defaultTemplates(), isHtml) ?? '';
    },
    nested: (field) => (isPlain ? undefined : mapTexts(settings[field], field, (text) => of(field, text))),
    of,
    failure: () => failure,
    headings: () => headings,
  };
}
