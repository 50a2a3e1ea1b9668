// The field `problem` of an agent's call. Its first line is about the file of --scrape-config, and each further one about an object of
// Kubernetes.
import { limits } from '../../base/limits.ts';
import { secretsHider } from './shown-target.ts';
import { cutText } from '../../base/text/cut-text.ts';

const { objectProblemsMax, problemMax } = limits.targets;

export function joinProblems(ofFile: string, ofObjects: readonly string[]): string {
  const rest = `${ofObjects.length - objectProblemsMax + 1} more objects have a problem; the log names them`;
  const named = ofObjects.length > objectProblemsMax ? [...ofObjects.slice(0, objectProblemsMax - 1), rest] : ofObjects;
  const hide = secretsHider('');
  return [ofFile, ...named].map((text) => cutText(hide(text), problemMax).replaceAll('\n', ' ')).join('\n');
}

export function splitProblems(text: string): { problem: string; objectProblems: string[] } {
  const lines = text.split('\n', 1 + objectProblemsMax).map((line) => cutText(line, problemMax));
  return { problem: lines[0] ?? '', objectProblems: lines.slice(1) };
}
