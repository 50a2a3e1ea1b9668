// Fills in the templates of one message.
//
// Invariant: a template that fails costs only its own field. That gets its default, and the message says what has failed.
import { VedetteError } from '../../errors.ts';
import type { Millis } from '../../ids.ts';
import { parseTemplate, type Template } from '../../templates/parse.ts';
import { renderTemplate } from '../../templates/render.ts';
import type { Struct } from '../../templates/values.ts';
import { defaultTemplates } from './default-templates.ts';
import { ALERTMANAGER } from './dialect.ts';
import type { Json } from './fields.ts';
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
}

export interface Filling {
  readonly settings: Json;
  readonly data: Struct;
  readonly templates: ReadonlyMap<string, Template> | undefined;
  /** True if the service has refused what the templates gave. Then only defaults are used. */
  readonly isPlain: boolean;
  readonly nowMs: Millis;
}

export function createFiller({ settings, data, templates = defaultTemplates(), isPlain, nowMs }: Filling): Filler {
  const surroundings = { nowMs, query: () => [], spend() {} };
  let failure = isPlain ? 'The service has refused the text of the templates.' : '';

  function fill(field: string, source: string, known: ReadonlyMap<string, Template>, isHtml = false): string | null {
    try {
      const defined = new Map(known);
      const template = parseTemplate(source, ALERTMANAGER, defined);
      return renderTemplate(template, data, surroundings, { dialect: ALERTMANAGER, defined, isHtml });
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
  };
}
